#pragma once
/// The parts of the plan of `troupe migrate in` that compare the node with the running server.

#include "tools/commands/data/service_setup.hpp"

namespace troupe::tools {

/// The ports and Java agents of the server that the node will not have.
void print_unmatched_ports(const zookeeper_server&, const node_config&);
/// Without the service, the operator must give the node what the server has from its unit.
void print_advice_for_own_start(const zookeeper_server&, const node_source& given, const node_config&);
/// The line that migrates this machine, with the options of the dry run.
void print_migration_line(const zookeeper_server&, const setup_request&);

}  // namespace troupe::tools
