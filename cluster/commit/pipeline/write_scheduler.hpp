#pragma once
/// Shares the leader's write pipeline between sessions. Only a window of transactions is in flight. The writes beyond it
/// wait here, and leave by start-time fair queueing on their size. The writes of one session keep their order.
///
/// A write waits for at most one window of other sessions' transactions, so a small window gives low latency and a large
/// one high throughput. While an interactive session writes beside a flood, the window limits the delay that the flood adds
/// (delay_window.hpp). Otherwise it is wide. An interactive session makes small writes, one at a time.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <queue>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "cluster/commit/pipeline/delay_window.hpp"
#include "cluster/commit/preparation.hpp"

namespace troupe::commit {

class write_scheduler {
 public:
  static constexpr std::size_t wide_window_factor = 32;
  static constexpr std::int64_t narrow_for_ms = 5'000;  ///< after the last write of an interactive session

  struct queued_write {
    node_id origin = 0;
    forwarded_request request;
  };

  /// `max_queued_bytes`: beyond it, new sessions wait behind the longest queue. The gateways limit what each connection
  /// has outstanding, but a client could leave its writes here and come back with a new session.
  write_scheduler(std::size_t min_window_bytes, std::size_t max_queued_bytes)
      : min_window_(min_window_bytes), max_queued_bytes_(max_queued_bytes) {}

  /// While this holds, a write may be prepared without any further call.
  bool is_quiet(const pipeline_load& load) const { return !tracks_sessions_ && load.cost() < min_window_; }

  void push(queued_write, const pipeline_load&);
  /// Like `push` and `pop`, but without a copy, for a write that need not wait. False: call `push`.
  bool try_pass(const request_view&, const pipeline_load&);
  /// The next write, if the window has room.
  std::optional<queued_write> pop(const pipeline_load&);
  /// Must follow each successful `try_pass` and `pop`, with the loads before and after the write was prepared.
  void on_prepared(const pipeline_load& before, const pipeline_load& after);
  void on_applied(const pipeline_load& load) { delay_.on_applied(load); }

  void on_tick(std::int64_t uptime_ms, const pipeline_load&);
  void clear();
  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }

 private:
  struct flow {
    std::list<queued_write> queue;
    std::size_t queued_bytes = 0;
    std::uint64_t virtual_finish = 0;    ///< of its last write
    std::uint64_t last_transaction = 0;  ///< is in flight until so many are applied
    std::size_t last_write_bytes = 0;    ///< 0: it has not written since the last tick
    bool is_bulk = false;                ///< since the last tick, it has pipelined writes or made a large one
    bool was_bulk = false;               ///< in the tick before
    bool has_waited = false;             ///< for one write before it sent the next

    bool is_idle(const pipeline_load& load) const { return queue.empty() && last_transaction <= load.applied; }
  };
  /// A session whose writes stand in another flow, because they must not overtake that flow's.
  struct guest {
    flow* host = nullptr;
    std::size_t writes = 0;
  };
  using turn = std::tuple<std::uint64_t, std::uint64_t, flow*>;  ///< virtual start, serial number, flow

  bool may_probe(std::string_view body) const;
  bool admits(std::string_view body, const pipeline_load&) const;
  flow& record_arrival(const request_view&, const pipeline_load&);
  flow* host_for(const request_view&, const flow& own);
  void schedule(flow&);

  const std::size_t min_window_;
  const std::size_t max_queued_bytes_;
  delay_window delay_;
  bool is_narrow_ = false;
  std::size_t interactive_bytes_ = 0;
  std::int64_t narrow_until_ms_ = 0;

  bool tracks_sessions_ = false;
  bool tracked_whole_tick_ = false;
  bool was_contended_ = false;  ///< since the last tick

  std::unordered_map<session_id, flow> flows_;
  std::unordered_map<session_id, guest> guests_;
  std::priority_queue<turn, std::vector<turn>, std::greater<>> turns_;  ///< one for each flow with a queue
  flow* longest_ = nullptr;
  flow* in_service_ = nullptr;
  std::size_t in_service_bytes_ = 0;
  bool in_service_may_probe_ = false;
  std::uint64_t virtual_time_ = 0;
  std::uint64_t serial_ = 0;
  std::size_t size_ = 0;
  std::size_t queued_bytes_ = 0;
};

}  // namespace troupe::commit
