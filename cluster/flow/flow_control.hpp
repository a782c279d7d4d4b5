#pragma once
/// Counts what clients make one gateway hold, and decides which connection waits, goes on or is closed.

#include <deque>
#include <vector>

#include "cluster/flow/connection.hpp"

namespace troupe::flow {

enum class stall : std::uint8_t { output, input, tenant };

/// The gateway's sockets, or the simulator's links.
class transport {
 public:
  /// Null if the connection is closed or closing.
  virtual connection* find_open(conn_id) = 0;
  /// Whether the client has taken some of its output since the last call, or has all of it.
  virtual bool takes_output(connection&) = 0;
  // These go to the commit actor.
  virtual void report_alive(connection&) = 0;
  virtual void report_sent(connection&, std::size_t reply_bytes) = 0;
  // These may destroy the connection.
  virtual void read_on(connection&) = 0;
  virtual void send_keep_alive(connection&) = 0;
  virtual void close_stalled(connection&, stall) = 0;

 protected:
  ~transport() = default;
};

/// Outstanding requests. Those of delayed connections do not count, because they would stop all others for as long.
struct request_load {
  std::size_t requests = 0;
  std::size_t bytes = 0;
  bool waits = false;  ///< a limit over all connections has paused a connection
};

class flow_control {
 public:
  static constexpr std::size_t large_frame_bytes = 64 << 10;

  /// `threads`: the number of gateways of the port.
  flow_control(const limits& given, transport& connections, std::size_t threads = 1)
      : limits_(given), transport_(connections), threads_(threads) {}

  /// `request_bytes`: the largest request that fits; 0: unknown. `voters_free_bytes`: of the voter that has least.
  void on_pool(const memory_pool&, std::size_t request_bytes, std::size_t voters_free_bytes);
  void on_other_threads(request_load load) { others_ = load; }
  /// At the end of each turn: resumes the connections that have room now.
  void resume_waiting(std::int64_t now_ms);
  /// Likewise: reports the replies that have left, if that is urgent or worth a message.
  void report_sent();
  void on_tick(std::int64_t now_ms);

  // ---- Input
  void add_requests(connection& conn, std::size_t count, std::size_t bytes) {
    conn.outstanding += count;
    conn.outstanding_bytes += bytes;
    load_of(conn).requests += count;
    load_of(conn).bytes += bytes;
  }
  void remove_requests(connection& conn, std::size_t count, std::size_t bytes) {
    conn.outstanding -= count;
    conn.outstanding_bytes -= bytes;
    load_of(conn).requests -= count;
    load_of(conn).bytes -= bytes;
  }
  /// The size of the input buffer. When that shrinks, the reservation for its first frame ends.
  void set_input(connection&, std::size_t bytes);
  enum class verdict : std::uint8_t { go_on, wait, refuse };
  /// The input buffer holds the beginning of one frame. All of it is reserved, so that unfinished frames cannot block each other.
  verdict reserve_frame(connection&, std::size_t frame_bytes, std::int64_t now_ms);
  /// Whether a complete frame has to wait for room among the outstanding requests.
  bool holds_back(connection& conn, std::size_t frame_bytes) const {
    if (frame_bytes < large_frame_bytes) return false;
    conn.has_large_frame = is_full(without_reserve());
    return conn.has_large_frame;
  }
  void set_delayed(connection&, bool for_memory, bool is_delayed, std::int64_t now_ms);

  /// Whether a limit over all connections keeps this one from adding requests.
  bool is_full_for(const connection& conn) const {
    return is_full(without_reserve()) && (!may_use_reserve(conn) || is_full(with_reserve()));
  }
  bool must_pause(const connection& conn) const { return exceeds_own_limits(conn, 1) || is_full_for(conn); }
  void pause(connection&, std::int64_t now_ms);
  /// Ends the pause, unless a limit still applies.
  bool try_unpause(connection&, std::int64_t now_ms);

  // ---- Output
  static void on_reply(connection& conn, std::size_t frame_bytes, const shared_body& body, std::int64_t now_ms) {
    conn.reply_bytes += frame_bytes + (body ? body->size() : 0);
    if (body) conn.has_shared_reply = true;
    conn.answered_ms = now_ms;
    if (conn.throttled) conn.input_moved_ms = now_ms;
  }
  void on_reply_held(connection& conn, std::int64_t now_ms) {
    ++conn.held;
    watch(conn, now_ms);
  }
  /// The transport has taken as much of the output as it can.
  void on_flushed(connection&, std::int64_t now_ms);
  bool exceeds_event_limit(const connection& conn) const {
    return conn.unsent() > conn.reply_bytes + limits_.max_output;
  }
  /// Whether the watch notifier may send the next paced events.
  bool has_drained(const connection& conn) const { return conn.unsent() <= limits_.pause_output / 16; }
  /// Nothing of the connection counts any more.
  void forget(connection&);

  // ---- Totals
  const memory_pool& pool() const { return pool_; }
  std::size_t frame_limit() const { return frame_limit_; }
  std::size_t outstanding() const { return own_.requests + delayed_.requests; }
  std::size_t request_bytes() const { return input_bytes_ + cost_of(outstanding(), own_.bytes + delayed_.bytes); }
  std::size_t event_bytes() const { return event_bytes_; }
  bool has_room_for_input() const { return request_bytes() < request_limit_ && waiting_frames_.empty(); }
  bool has_room_at_port() const { return !port_is_full(without_reserve()); }
  request_load load() const { return {own_.requests, own_.bytes, !waiting_.empty() || !waiting_for_reserve_.empty()}; }
  /// Connections, as of the last tick.
  std::size_t waiting_for_memory() const { return waiting_for_memory_; }

 private:
  static constexpr std::size_t reserve_divisor = 16;
  static constexpr std::size_t request_overhead_bytes = 128;
  static std::size_t cost_of(std::size_t requests, std::size_t bytes) {
    return requests * request_overhead_bytes + bytes;
  }

  request_load& load_of(const connection& conn) { return conn.is_delayed() ? delayed_ : own_; }
  bool exceeds_own_limits(const connection&, std::size_t factor) const;
  bool may_be_blocked(const connection&) const;
  bool may_use_reserve(const connection&) const;
  request_load with_reserve() const;
  request_load without_reserve() const {
    const auto requests = limits_.max_outstanding_total;
    return {requests - requests / reserve_divisor, outstanding_limit_ - outstanding_limit_ / reserve_divisor};
  }
  bool port_is_full(request_load limit) const {
    return own_.requests + others_.requests >= limit.requests || own_.bytes + others_.bytes >= limit.bytes;
  }
  /// While connections of another thread wait, this thread gets only its share: a busy client would otherwise fill the
  /// room again before the other thread wakes up.
  bool is_full(request_load limit) const {
    return port_is_full(limit) ||
           (others_.waits && (own_.requests * threads_ >= limit.requests || own_.bytes * threads_ >= limit.bytes));
  }
  bool is_too_large(std::size_t frame_bytes) const;
  std::size_t counted_input(const connection&) const;
  void set_frame(connection&, std::size_t wanted_bytes, std::size_t reserved_bytes, std::int64_t now_ms);
  void wait_for_room(connection&);
  void resume_first_come(std::deque<conn_id>&);
  void watch(connection&, std::int64_t now_ms);
  void look_after(connection&, std::int64_t now_ms);

  const limits& limits_;
  transport& transport_;
  const std::size_t threads_;
  memory_pool pool_;
  std::size_t request_limit_ = pool_.request_limit();
  std::size_t pause_output_ = limits_.pause_output;
  std::size_t frame_limit_ = std::min(limits_.max_frame, always_fitting_request_bytes);
  bool knows_frame_limit_ = false;
  std::size_t outstanding_limit_ = limits_.max_outstanding_bytes_total;
  std::size_t own_outstanding_limit_ = limits_.max_outstanding_bytes;
  request_load own_;
  request_load delayed_;
  request_load others_;
  std::size_t input_bytes_ = 0;
  std::size_t event_bytes_ = 0;
  std::size_t waiting_for_memory_ = 0;
  std::deque<conn_id> waiting_;              ///< paused by a limit over all connections, oldest first
  std::deque<conn_id> waiting_for_reserve_;  ///< the same, with few requests
  std::deque<conn_id> waiting_frames_;
  std::vector<conn_id> watched_;
  std::vector<conn_id> unreported_;
  bool is_report_urgent_ = false;
};

}  // namespace troupe::flow
