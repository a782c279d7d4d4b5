#pragma once
/// The memory that the tree and the watches leave for clients. The resource actor adds up what the holders report, and sends
/// this value to all of them. A holder takes more only while there is room, so the last request or reply may overshoot.

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace troupe::flow {

inline constexpr std::size_t mib = std::size_t{1} << 20;

/// The simulator scales these down.
struct pool_sizes {
  std::size_t max_bytes = 1024 * mib;
  std::size_t reserve_bytes = 16 << 10;  ///< each connection has this outside the pool, in each direction
  std::size_t shared_bytes = 32 << 10;   ///< a reply or event of this size is not copied for each connection
  std::size_t window_bytes = 2 * mib;    ///< of the unsent replies of one connection
  std::int64_t stall_ms = 5'000;         ///< a connection that holds scarce memory must make progress in this time
  bool operator==(const pool_sizes&) const = default;
};

struct memory_pool {
  pool_sizes sizes{};
  std::size_t capacity = sizes.max_bytes;
  std::size_t requests = 0;  ///< from their first byte to their reply
  std::size_t replies = 0;   ///< until their socket has taken them
  std::size_t events = 0;    ///< likewise, with all other output that cannot wait to be built
  std::size_t gateways = 1;
  bool operator==(const memory_pool&) const = default;

  std::size_t used() const { return requests + replies + events; }
  /// Of one gateway.
  std::size_t request_limit() const { return left_by(replies + events) / gateways; }
  std::size_t output_limit() const { return left_by(requests); }
  /// Not only at the limit, because the use of a full pool dips with each reply that leaves.
  bool is_short() const { return replies + events >= output_limit() / 4 * 3; }

 private:
  /// Requests wait behind replies, so neither direction may leave the other with nothing.
  std::size_t left_by(std::size_t other) const { return std::max(capacity - std::min(capacity, other), capacity / 8); }
};

/// The default of max-request-size.
inline constexpr std::size_t always_fitting_request_bytes = mib;

// What can never fit is refused. `left_bytes` is what the tree and the watches leave, so no load changes these limits.

/// The leader holds one request of every member twice, beside its own buffers, its log and its checkpoint.
constexpr std::size_t max_request_bytes(std::size_t left_bytes, std::size_t members) {
  return std::max(always_fitting_request_bytes, left_bytes / (10 + 2 * members));
}
constexpr std::size_t max_reply_bytes(std::size_t left_bytes) { return std::max(2 * mib, left_bytes / 4); }

// The node's own buffers are outside the pool, so that replication never waits for a client.

constexpr std::size_t max_queue_bytes(std::size_t free_bytes) { return std::max(8 * mib, free_bytes / 4); }
constexpr std::size_t max_cache_bytes(std::size_t free_bytes) { return std::max(2 * mib, free_bytes / 8); }

}  // namespace troupe::flow
