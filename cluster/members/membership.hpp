#pragma once
/// Who belongs to the ensemble, and what a quorum of it is.

#include <cstdint>
#include <vector>

#include "schema/endpoint.hpp"
#include "schema/ids.hpp"

namespace troupe::zab {

struct member {
  node_id id = 0;
  bool observer = false;     ///< learns, never votes
  std::uint32_t weight = 1;  ///< of its vote; a voter of weight 0 never wins an election and adds nothing to a quorum
  /// ZooKeeper's hierarchical quorums: a majority of the groups, in each of them by a majority of its weight. 0: there are none.
  std::uint32_t group = 0;
  endpoint address{};    ///< for the other nodes
  endpoint clients{};    ///< for clients; port 0: nobody has said
  bool leaving = false;  ///< belongs only until the change that is under way has ended

  bool operator==(const member&) const = default;
};

struct membership {
  std::vector<member> members;
  /// As long as a change is under way: those before it. A quorum is then one of both.
  std::vector<member> former{};
  /// Grows with each change; 0: there was none, and the nodes' configurations say who belongs.
  std::int64_t version = 0;

  /// Those who voted before the last change, until that is certainly committed: one of them may be the only one who has it, and has
  /// to lead until the others do.
  std::vector<node_id> may_still_lead{};

  const member* find(node_id) const;
  bool may_lead(node_id) const;
  bool votes(node_id) const;  ///< a voter with weight above 0
  /// True if the voters in `ids` hold more than half of all weight. Ids that do not vote add nothing.
  bool quorum(const std::vector<node_id>& ids) const;
  std::size_t voters() const;
};

/// From `before` to `after`, until the change has ended.
membership between(const membership& before, const std::vector<member>& after);

}  // namespace troupe::zab
