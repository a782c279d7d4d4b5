#pragma once
/// Finds the access that was withdrawn at a node, and that ZooKeeper's own files still grant. It reads the files that both name.

#include <string>
#include <vector>

#include "server/config/configuration.hpp"

namespace troupe::migration {

/// In the words of `dropped_demands`, such as "another login than that of the removed user bob".
std::vector<std::string> withdrawn_access(const node_config& node, const node_config& zookeeper);

}  // namespace troupe::migration
