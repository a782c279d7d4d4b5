#pragma once
/// What `srvr` and `conf` show of a server that gives no status yet, or is ZooKeeper.

#include "cluster/status/node_report.hpp"
#include "tools/operations/status/node_access.hpp"

namespace troupe::operations {

/// Nothing unless the node serves. `conf` must have its data directory, because another node may have taken the port.
std::optional<status::node_role> serving_role(node_access&, const endpoint&, const std::string& data_dir);

/// Whether this answer to `srvr` names another version than Troupe's, which ZooKeeper does only while it serves.
bool is_of_zookeeper(const std::string& srvr);

}  // namespace troupe::operations
