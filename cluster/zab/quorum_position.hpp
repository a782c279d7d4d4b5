#pragma once
/// How far a quorum has come, in zxids or in rounds of pings.

#include <algorithm>
#include <functional>
#include <vector>

#include "schema/ids.hpp"

namespace troupe::zab {

template <class Position>
struct voter_position {
  Position position;
  node_id id;
};

/// The highest position that all voters of some quorum have reached; 0 if the voters are not a quorum.
template <class Position, class IsQuorum>
Position quorum_position(std::vector<voter_position<Position>> voters, IsQuorum is_quorum) {
  std::ranges::sort(voters, std::greater{}, &voter_position<Position>::position);
  std::vector<node_id> ids;
  ids.reserve(voters.size());
  for (const auto& voter : voters) {
    ids.push_back(voter.id);
    if (is_quorum(ids)) return voter.position;
  }
  return 0;
}

}  // namespace troupe::zab
