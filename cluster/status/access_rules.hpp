#pragma once
/// Compares whom the nodes admit.

#include <map>
#include <string>

#include "cluster/status/ensemble_status.hpp"

namespace troupe::status {

/// What `strict` demands of its clients and `id` does not. Empty if that is nothing, or if either node has not reported its demands.
std::string shortfall_text(const ensemble_view&, node_id id, node_id strict);

/// Why each connected node that is not a member may not become one: it demands less of its clients than `leader` does.
std::map<node_id, std::string> refused_newcomers(const ensemble_view&, node_id leader);

}  // namespace troupe::status
