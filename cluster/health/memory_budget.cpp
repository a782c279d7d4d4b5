#include "cluster/health/memory_budget.hpp"

#include <algorithm>

namespace troupe::health {

namespace {

/// A level ends only this far below where it began, so that the server log does not repeat it.
constexpr std::uint64_t hysteresis_percent = 2;

/// Growth stops short of the limit by up to one write, and a znode can have this size.
constexpr std::uint64_t large_write_bytes = std::uint64_t{1} << 20;

/// Watches may always have this share. Beyond it they stop at the warning level, so that the watches of one node do not
/// make the whole ensemble refuse writes.
constexpr std::uint64_t watches_percent = 25;

/// Watches may grow this far beyond the tree's limit, so that a full tree fails no read.
constexpr std::uint64_t watch_margin_percent = 2;

/// A few deletes free no page, but must make room for a few creates. Freed memory that is still resident may be of the wrong
/// size for new znodes, so only this share of it counts as room.
constexpr std::uint64_t reusable_percent = 2;

/// A value must stay readable, for clients and for a node that catches up, however far the tree grows after it was written.
constexpr std::uint64_t copies_of_read_value = 8;
constexpr std::uint64_t most_reserve_percent = 40;

/// A full node takes its pool from the tenth that the tree cannot use.
constexpr std::uint64_t least_pool_percent = 3;

/// Small changes of the buffers are no news for the leader.
constexpr std::uint64_t tree_limit_step_bytes = 1024;

std::uint64_t left_of(std::uint64_t limit, std::uint64_t used) { return limit > used ? limit - used : 0; }

}  // namespace

state memory_budget::level_of(std::uint64_t used_bytes) const {
  if (memory_bytes_ == 0) return state::ok;
  if (used_bytes + large_write_bytes >= share(limit_percent)) return state::critical;
  return used_bytes >= share(warning_percent) ? state::warning : state::ok;
}

memory_allowance memory_budget::update(const memory_use& use) {
  const auto counted = use.counted();
  peak_bytes_ = std::max(counted, std::min(peak_bytes_, left_of(use.resident, least_overhead_bytes)));
  memory_allowance allowed;
  allowed.overhead_bytes = std::max(least_overhead_bytes, left_of(use.resident, counted));
  allowed.used_bytes = counted + allowed.overhead_bytes;
  if (memory_bytes_ == 0) return allowed;
  const auto reserve_bytes =
      std::min(copies_of_read_value * left_of(use.oversized_value, large_write_bytes), share(most_reserve_percent));
  // The reserve is for replies, so the pool uses it first. Counting both would let readers stop the growth of the tree.
  allowed.reserve_bytes = left_of(reserve_bytes, use.pooled());
  const auto taken = allowed.used_bytes + allowed.reserve_bytes;
  level_ = std::clamp(level_, level_of(taken), level_of(taken + share(hysteresis_percent)));
  const auto total = taken - std::min(peak_bytes_ - counted, share(reusable_percent));
  const auto without_watches = total - use.watches;
  allowed.tree_bytes = left_of(share(limit_percent), total - use.tree) / tree_limit_step_bytes * tree_limit_step_bytes;
  allowed.watch_bytes = std::min(left_of(share(limit_percent + watch_margin_percent), without_watches),
                                 std::max(left_of(share(warning_percent), without_watches), share(watches_percent)));
  // Watches stop just short of the warning level, but the status must not be healthy while they are refused.
  if (use.watches + large_write_bytes >= allowed.watch_bytes) level_ = std::max(level_, state::warning);
  allowed.level = level_;
  allowed.restored_watch_bytes = left_of(memory_bytes_, allowed.used_bytes - use.watches);
  // The other half is for replication and checkpoints, and lets the tree grow while the pool is full.
  allowed.pool_bytes =
      std::max(room_to_grow(memory_bytes_, allowed.used_bytes - use.pooled()) / 2, share(least_pool_percent));
  return allowed;
}

std::uint64_t room_to_grow(std::uint64_t memory_bytes, std::uint64_t used_bytes) {
  return left_of(memory_bytes * memory_budget::limit_percent / 100, used_bytes);
}

std::uint64_t max_send_queue_bytes(const node_health& leader, std::uint64_t uncommitted_bytes) {
  if (leader.memory_limit_bytes == 0) return unlimited;
  // The queue is part of the used memory, so it reaches its limit while there is still room for the clients.
  const auto room =
      leader.memory == state::critical ? 0 : room_to_grow(leader.memory_limit_bytes, leader.memory_used_bytes);
  return least_send_queue_bytes + uncommitted_bytes + std::min(room / 2, leader.memory_limit_bytes / 8);
}

}  // namespace troupe::health
