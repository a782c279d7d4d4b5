#pragma once
/// The share of a node's free memory that each queue and buffer may take. The tree may fill nine tenths of `memory`, so a
/// fixed limit on anything that clients can make grow is either too low for an empty node or too high for a full one.

#include <algorithm>
#include <cstddef>

namespace troupe::memory_shares {

inline constexpr std::size_t mib = std::size_t{1} << 20;

struct share {
  std::size_t divisor;
  std::size_t least_bytes;  ///< what a node without free memory needs to make progress

  /// `held_bytes`: what the buffer has now, which would be free without it.
  constexpr std::size_t limit(std::size_t most_bytes, std::size_t free_bytes, std::size_t held_bytes = 0) const {
    return std::min(most_bytes, std::max(free_bytes / divisor + held_bytes / divisor, least_bytes));
  }
  constexpr share with_least(std::size_t bytes) const { return {divisor, std::max(least_bytes, bytes)}; }
  constexpr share with_more(std::size_t bytes) const { return {divisor, least_bytes + bytes}; }
};

// ---- Gateways
/// Each connection that waits for its turn to send a large frame holds the beginning of that frame.
inline constexpr share unfinished_requests{3, 4 * mib};
/// An output buffer takes up to three times its unsent bytes: it grows by doubling, and is copied to drop what was sent.
inline constexpr share unread_replies{5, 0};
/// Of one connection. A client that reads its replies must stay far from the limit on the unread ones.
inline constexpr share expected_replies{48, mib};
/// A write exists in about five copies on its way, and the leader has the writes of all nodes.
inline constexpr share outstanding_requests{16, mib};

// ---- Commit actor
/// One list of children, multiRead or state of a subscription. It is copied twice on its way to the socket.
inline constexpr share one_reply{4, 2 * mib};
/// One connection may have half of this, which must be more than the work budget lets a step answer.
inline constexpr share replies_of_step{4, 6 * mib};
/// Names that are kept for the next page of a list, once for reads and once for the leader's pending writes.
inline constexpr share listed_names{8, mib};
inline constexpr share unapplied_transactions{4, 8 * mib};

// ---- Watch notifier
inline constexpr share recent_transactions{8, mib};
inline constexpr share held_replies{3, 4 * mib};
inline constexpr share events_of_step{8, 2 * mib};
inline constexpr share event_backlog{4, 8 * mib};
inline constexpr share unread_events{3, 8 * mib};

// ---- Broadcast actor
/// A healthy disk can lag by the leader's write window.
inline constexpr share unsynced_transactions{3, 8 * mib};

}  // namespace troupe::memory_shares
