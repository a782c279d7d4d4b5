#pragma once
/// The state of the connection between any two nodes, from the reports of its ends, and which nodes can serve together.

#include <string>
#include <vector>

#include "cluster/status/ensemble_status.hpp"

namespace troupe::status {

/// From the best to the worst.
enum class link_state : std::uint8_t {
  unknown,  ///< both ends run releases that report no connections
  up,
  interrupted,  ///< closed or silent for a short time, or beyond the viewing node's sight
  slow,
  lossy,
  down
};

const char* name_of(link_state);
link_state state_of(const link_report&);
link_state state_of_link(const ensemble_view&, node_id, node_id);

/// Whether these voters can commit on their own, over connections no worse than `worst`. If the leader is one of them, only its
/// connections matter. Otherwise an election needs a quorum in which every node is connected to every other.
bool can_serve(const ensemble_view&, const std::vector<node_id>& voters, link_state worst);

/// "nodes 1 and 2, and between nodes 1 and 3": the pairs among `nodes` whose state is in that range. Empty if there is none.
std::string pairs_text(const ensemble_view&, const std::vector<node_id>& nodes, link_state best, link_state worst);

}  // namespace troupe::status
