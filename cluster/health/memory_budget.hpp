#pragma once
/// Divides a node's memory: from what each part uses now, how far the tree and the watches may grow.
///
/// The results are sizes and not flags, so that whoever admits a write or a watch can check it exactly, however old the last
/// measurement is.
///
/// What no part counts is overhead: checkpoints in progress, and the allocator's fragmentation. It is the resident memory beyond
/// the counts, so the total is never less than what the kernel charges.

#include <cstdint>

#include "cluster/health/node_health.hpp"

namespace troupe::health {

/// In bytes. All but `resident` are counts that the parts keep.
struct memory_use {
  std::uint64_t tree = 0;             ///< znodes, ACLs and sessions
  std::uint64_t watches = 0;          ///< of this node's clients
  std::uint64_t events = 0;           ///< kept for subscriptions and persistent watches
  std::uint64_t buffers = 0;          ///< transactions on their way to the disk and to other nodes
  std::uint64_t resident = 0;         ///< of the whole process, according to the kernel; 0: unknown
  std::uint64_t oversized_value = 0;  ///< tree::database::oversized_value_bytes
  // The parts of flow::memory_pool.
  std::uint64_t requests = 0;
  std::uint64_t replies = 0;
  std::uint64_t unsent_events = 0;

  std::uint64_t pooled() const { return requests + replies + unsent_events; }
  std::uint64_t counted() const { return tree + watches + events + buffers + pooled(); }
};

struct memory_allowance {
  state level = state::ok;
  std::uint64_t overhead_bytes = 0;
  std::uint64_t reserve_bytes = 0;  ///< free, but set aside for reading the largest value
  std::uint64_t used_bytes = 0;     ///< the counts and the overhead
  std::uint64_t tree_bytes = unlimited;
  std::uint64_t watch_bytes = unlimited;           ///< up to which clients may set new watches
  std::uint64_t restored_watch_bytes = unlimited;  ///< up to which clients that reconnect may bring theirs
  std::uint64_t pool_bytes = unlimited;
};

class memory_budget {
 public:
  /// Code, stacks and fixed buffers of an idle node.
  static constexpr std::uint64_t least_overhead_bytes = std::uint64_t{16} << 20;
  /// The remaining tenth is for what grows between two measurements.
  static constexpr std::uint64_t limit_percent = 90;
  static constexpr std::uint64_t warning_percent = 75;

  /// `memory_bytes` 0: there is no limit.
  explicit memory_budget(std::uint64_t memory_bytes) : memory_bytes_(memory_bytes) {}

  memory_allowance update(const memory_use&);
  state level_of(std::uint64_t used_bytes) const;

 private:
  std::uint64_t share(std::uint64_t percent) const { return memory_bytes_ * percent / 100; }

  std::uint64_t memory_bytes_;
  state level_ = state::ok;
  std::uint64_t peak_bytes_ = 0;  ///< of the counts, less what has gone back to the kernel since
};

/// Below the limit on growth.
std::uint64_t room_to_grow(std::uint64_t memory_bytes, std::uint64_t used_bytes);

/// A learner that is fed from the transaction log or from a checkpoint has less than this in flight.
inline constexpr std::uint64_t least_send_queue_bytes = std::uint64_t{8} << 20;

/// The longest send queue that a leader keeps for a learner. Uncommitted proposals always fit, so the leader never drops a
/// learner that the quorum waits for.
std::uint64_t max_send_queue_bytes(const node_health& leader, std::uint64_t uncommitted_bytes);

}  // namespace troupe::health
