#pragma once
/// Lets only a few large frames arrive at once on a node that is short of memory. Without turns, many clients with one large write
/// each would fill the memory for unfinished requests, and be closed. It touches no socket.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "schema/ids.hpp"

namespace troupe::gateway {

class large_frame_turns {
 public:
  /// A client that sends more slowly goes on without a turn, so that it cannot hold up the others.
  static constexpr std::int64_t turn_ms = 1'000;

  bool has_waiting() const { return !waiting_.empty(); }
  void enqueue(conn_id id) { waiting_.push_back(id); }
  void end_turn(conn_id id) {
    std::erase_if(turns_, [&](const turn& one) { return one.id == id; });
  }

  /// The next connection that may go on. `is_paused(id)`: the node, not the client, delays the rest of that frame.
  template <class IsPaused>
  std::optional<conn_id> begin_turn(std::size_t max_turns, std::int64_t now_ms, IsPaused is_paused) {
    if (waiting_.empty()) return std::nullopt;
    for (auto& one : turns_)
      if (is_paused(one.id)) one.ends_ms = now_ms + turn_ms;
    std::erase_if(turns_, [&](const turn& one) { return one.ends_ms <= now_ms; });
    if (turns_.size() >= max_turns) return std::nullopt;
    turns_.push_back({waiting_.front(), now_ms + turn_ms});
    waiting_.pop_front();
    return turns_.back().id;
  }

 private:
  struct turn {
    conn_id id;
    std::int64_t ends_ms;
  };

  std::vector<turn> turns_;
  std::deque<conn_id> waiting_;
};

}  // namespace troupe::gateway
