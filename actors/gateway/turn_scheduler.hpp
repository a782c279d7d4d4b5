#pragma once
/// Shares each turn of the I/O thread between connections, by deficit round robin on the cost of their requests. It touches
/// no socket.
///
/// Large batches are the most efficient, but a request waits for the whole batch that it is in. So turns are kept short
/// only while an interactive client is active beside a flood. An interactive client sends small requests, one at a time.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>

#include "schema/ids.hpp"

namespace troupe::gateway {

/// The scheduler's state for one connection.
struct turn_share {
  std::int64_t credit = 0;
  std::size_t mean_reply_bytes = 0;
  std::uint8_t lone_requests = 0;  ///< in a row
  bool is_queued = false;

  void on_reply(std::size_t bytes) { mean_reply_bytes = (3 * mean_reply_bytes + bytes) / 4; }
};

class turn_scheduler {
 public:
  // Costs are in bytes.
  static constexpr std::int64_t request_cost = 1 << 10;    ///< of any request, in addition to its bytes and its reply's
  static constexpr std::int64_t arrival_credit = 8 << 10;  ///< for what a connection has just sent, without queueing
  static constexpr std::int64_t quantum = 64 << 10;
  static constexpr std::int64_t turn_budget = 128 << 10;  ///< for all queued connections together
  static constexpr std::int64_t short_turns_for_ms = 5'000;

  bool keeps_turns_short() const { return is_active_; }
  bool must_yield(const turn_share& share) const { return is_active_ && share.credit <= 0; }

  /// The connection's socket had input.
  static void on_arrival(turn_share& share) { share.credit = std::min(share.credit + arrival_credit, arrival_credit); }

  /// Returns the cost.
  std::int64_t charge(turn_share& share, std::size_t requests, std::size_t bytes) {
    constexpr std::size_t max_reply_cost = 1 << 20;
    const auto each = static_cast<std::size_t>(request_cost) + std::min(share.mean_reply_bytes, max_reply_cost);
    const auto cost = static_cast<std::int64_t>(requests * each + bytes);
    if (!is_active_) return cost;
    share.credit -= cost;
    spent_ += cost;
    return cost;
  }

  /// The connection has added requests of this cost to the batch. `is_lone`: it is one request, and no other is outstanding.
  void classify(turn_share& share, std::int64_t cost, bool is_lone, std::int64_t now_ms) {
    constexpr std::uint8_t interactive_after = 3;
    constexpr std::int64_t flood_lasts_ms = 100;
    if (cost >= quantum) flood_until_ms_ = now_ms + flood_lasts_ms;
    if (!is_lone || cost > arrival_credit) {
      share.lone_requests = 0;
    } else if (share.lone_requests < interactive_after) {
      ++share.lone_requests;
    }
    if (share.lone_requests == interactive_after && (now_ms < flood_until_ms_ || has_queued()))
      active_until_ms_ = now_ms + short_turns_for_ms;
  }

  void enqueue(conn_id id, turn_share& share) {
    if (share.is_queued) return;
    share.is_queued = true;
    queue_.push_back(id);
  }
  bool has_queued() const { return !queue_.empty(); }

  /// Once a turn. `share_of(id)` returns a pointer to the connection's share, or null if the connection is gone.
  /// `read(id)` continues with the connection's input, and may enqueue the connection again.
  template <class ShareOf, class Read>
  void serve(std::int64_t now_ms, ShareOf share_of, Read read) {
    is_active_ = now_ms < active_until_ms_;
    for (spent_ = 0; has_queued() && spent_ < turn_budget;) {
      const auto id = queue_.front();
      queue_.pop_front();
      turn_share* share = share_of(id);
      if (!share) continue;
      share->credit = std::min(share->credit + quantum, quantum);
      if (must_yield(*share)) {
        queue_.push_back(id);
        continue;
      }
      share->is_queued = false;
      read(id);
    }
  }

 private:
  std::deque<conn_id> queue_;
  bool is_active_ = false;
  std::int64_t active_until_ms_ = 0;
  std::int64_t flood_until_ms_ = 0;
  std::int64_t spent_ = 0;
};

}  // namespace troupe::gateway
