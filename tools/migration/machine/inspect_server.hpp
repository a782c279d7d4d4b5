#pragma once
/// Finds out how the ZooKeeper server of this machine runs, beyond what its zoo.cfg says.

#include "tools/migration/plan/machine_facts.hpp"

namespace troupe::migration {

/// Fills all fields after `directories`, except for the dependencies. The values come from the running process and from systemd.
/// For a stopped server, they come from the record.
void inspect_server(zookeeper_server&, bool has_service);

/// Returns when the server's process has ended. Throws std::runtime_error after a minute.
void await_server_exit(const zookeeper_server&);

/// A node never listens at a member's election port, so a listener there is ZooKeeper.
bool runs_zookeeper(const member_config&);

std::map<node_id, voter_state> probe_other_voters(const zookeeper_server&);

}  // namespace troupe::migration
