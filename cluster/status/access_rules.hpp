#pragma once
/// Compares whom the nodes admit.

#include <map>
#include <string>

#include "cluster/status/ensemble_status.hpp"

namespace troupe::status {

/// Why each connected node that is not a member may not become one: it demands less of its clients than `leader` does.
std::map<node_id, std::string> refused_newcomers(const ensemble_view&, node_id leader);

}  // namespace troupe::status
