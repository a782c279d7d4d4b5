#pragma once
/// The key `memory` of every member, as it last reported it. A member that is down must hold the whole tree when it returns, and
/// must receive every write that it has missed, so its memory limits the ensemble just as it did while it ran.

#include <cstdint>
#include <vector>

#include "cluster/health/node_health.hpp"
#include "cluster/members/membership.hpp"

namespace troupe::health {

/// The health of a node that has no clients, and holds this tree.
node_health estimate_health(std::uint64_t memory_bytes, const tree_size&);

struct member_estimate {
  node_id id = 0;
  node_health health{};
};

struct member_memories {
  std::vector<member_memory> list{};  ///< sorted by node

  /// Takes over `news`, and keeps the other figures only for members. Returns whether the list has changed.
  bool update(std::vector<member_memory> news, const zab::membership&);

  /// The nodes with less memory than `own`, if they held its tree. For the others, `own` itself is the stricter measure.
  std::vector<member_estimate> smaller_than(const node_health& own) const;

  /// An observer must not be able to stop the ensemble, so one that has clearly less memory than every voter stops itself at the
  /// point where a voter would have writes refused.
  bool is_outgrown(const member_memory&, const tree_size&, const zab::membership&) const;

  /// Of `smaller_than`, the node with the least free memory that still receives the writes. Id 0: there is none.
  member_estimate tightest(const node_health& own, const zab::membership&) const;
};

}  // namespace troupe::health
