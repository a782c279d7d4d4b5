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
/// The same for the tree of a running node, assuming no more working memory than that node needs. A higher guess would let the mere
/// stop of a voter lower the limit on the tree.
node_health estimate_health_like(std::uint64_t memory_bytes, const node_health& running);

/// The largest tree that the reserve for ephemeral znodes may cause on this voter. Each leader begins with a full reserve, so
/// this is what limits the growth over many elections.
std::uint64_t tree_ceiling_bytes(const node_health&);

/// The tree leaves a node with this `memory` too little room to load it and to serve.
bool cannot_hold(std::uint64_t memory_bytes, const tree_size&);

/// Equal machines differ a little in the memory that they report. The tenth above the limit on growth covers that.
constexpr bool is_clearly_less(std::uint64_t memory_bytes, std::uint64_t other_bytes) {
  return memory_bytes != 0 && memory_bytes < other_bytes / 100 * 95;
}

/// Such a node must catch up in small steps: the usual buffers would not fit beside the tree.
bool has_little_room(std::uint64_t memory_bytes, const tree_size&);

struct member_estimate {
  node_id id = 0;
  node_health health{};
};

struct member_memories {
  std::vector<member_memory> list{};  ///< sorted by node

  /// The figure comes from the node itself, when the log ends at `last`. Returns whether the list has changed, as the next two do.
  bool report(node_id, std::uint64_t bytes, zxid_t last);
  /// Takes the figures of another node that are newer.
  bool merge(const std::vector<member_memory>&);
  bool forget_strangers(const zab::membership&, const std::vector<node_id>& connected);
  /// 0: unknown.
  std::uint64_t of(node_id) const;
  /// The node has had its present memory for all transactions after this one.
  bool is_unchanged_since(node_id, zxid_t) const;

  /// The node has clearly less memory than the voters, and cannot hold this tree. It stops, and limits nothing. An observer gets
  /// there when the tree grows. A voter limits that growth, so it gets there only if it starts with less memory than before.
  bool is_outgrown(node_id, const tree_size&, const zab::membership&) const;

  /// The nodes with less memory than `own`, if they held its tree, without the outgrown ones. For all others, `own` itself is the
  /// stricter measure.
  std::vector<member_estimate> smaller_than(const node_health& own, const zab::membership&) const;
  /// The first of those to run out of memory. Id 0: there is none.
  member_estimate tightest(const node_health& own, const zab::membership&) const;
};

}  // namespace troupe::health
