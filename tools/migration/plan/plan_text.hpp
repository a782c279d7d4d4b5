#pragma once
/// The words of `troupe migrate in`: the plan as it is printed, its notes about the running server, and the lines to run next. Pure.

#include <string>
#include <vector>

#include "tools/migration/plan/migration_plan.hpp"

namespace troupe::migration {

std::string plan_text(const migration_plan&);
const char* question_for(plan_kind);

/// The ports and Java agents of the server that the node will not have.
std::vector<std::string> unmatched_ports(const zookeeper_server&, const node_config&);
/// Without the service, the operator must give the node what the server has from its unit.
std::vector<std::string> advice_for_own_start(const plan_input&, const node_config&);

/// How a dry run ends: the line that migrates this machine, with the options of the dry run.
std::string migration_line_text(const plan_input&);
/// The same for a server that the command cannot stop.
std::string manual_stop_text(const plan_input&);
/// The text after an error, once the command has begun to stop ZooKeeper. `needs_cancel`: ZooKeeper's folder may have been renamed.
std::string recovery_text(const plan_input&, bool needs_cancel);

}  // namespace troupe::migration
