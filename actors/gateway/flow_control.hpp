#pragma once
/// Counts what clients make a gateway hold, and decides when a connection must pause, may resume, or has to be closed.
/// It touches no socket. The limits over all connections include the other gateways of the port (port_load.hpp).

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "actors/admin/client_numbers.hpp"
#include "actors/gateway/connection.hpp"
#include "actors/gateway/options.hpp"
#include "actors/gateway/port_load.hpp"
#include "actors/messages.hpp"
#include "cluster/health/request_size_limit.hpp"
#include "cluster/memory_shares.hpp"

namespace troupe::gateway {

class flow_control {
 public:
  /// A request of this size never takes the reserve.
  static constexpr std::size_t large_frame_bytes = 64 << 10;

  /// `load` is null if one thread serves the port.
  flow_control(const options& opts, client_numbers& counters, std::size_t thread, std::shared_ptr<port_load> load)
      : opts_(opts), counters_(counters), thread_(thread), load_(std::move(load)) {}

  // ---- Accounting

  void add_requests(connection& conn, std::size_t count, std::size_t bytes) {
    conn.outstanding += count;
    conn.outstanding_bytes += bytes;
    own_.outstanding += count;
    if (conn.throttled) own_.throttled += count;
    request_bytes_of(conn) += bytes;
  }
  void remove_requests(connection& conn, std::size_t count, std::size_t bytes) {
    conn.outstanding -= count;
    conn.outstanding_bytes -= bytes;
    own_.outstanding -= count;
    if (conn.throttled) own_.throttled -= count;
    request_bytes_of(conn) -= bytes;
  }
  void set_throttled(connection& conn, bool throttled) {
    if (conn.throttled) own_.throttled -= conn.outstanding;
    request_bytes_of(conn) -= conn.outstanding_bytes;
    conn.throttled = throttled;
    request_bytes_of(conn) += conn.outstanding_bytes;
    if (conn.throttled) own_.throttled += conn.outstanding;
  }
  void add_input(std::size_t bytes) { own_.partial += bytes; }
  void remove_input(std::size_t bytes) { own_.partial -= bytes; }
  void add_output(std::size_t bytes) { own_.unsent += bytes; }
  void remove_output(std::size_t bytes) { own_.unsent -= bytes; }

  /// Updates the metric outstanding_requests by a difference, because the thread may serve another port too.
  void publish_outstanding() {
    counters_.outstanding = counters_.outstanding + own_.outstanding - published_outstanding_;
    published_outstanding_ = own_.outstanding;
  }
  /// The memory that the connections take.
  std::size_t buffered_bytes() const { return input_bytes() + own_.outstanding_bytes + own_.unsent; }
  void clear() {
    own_ = {};
    throttled_bytes_ = 0;
    publish_outstanding();
  }

  // ---- The other gateways of the port

  void read_other_threads() {
    if (load_) others_ = load_->of_others(thread_);
  }
  /// `waits`: a connection of this gateway is paused by a limit over all connections.
  void notify_other_threads(bool waits) {
    if (!load_) return;
    own_.waits = waits;
    auto told = own_;
    told.partial = input_bytes();
    load_->tell(thread_, told);
    if (others_.waits && !port_is_full(without_reserve())) load_->wake_waiting(thread_);
  }

  // ---- The node's memory

  /// Every voter holds the writes of all nodes, so requests in progress must also fit into its memory.
  void fit_to_free_memory(const msg::free_memory& free) {
    using namespace memory_shares;
    const std::size_t free_bytes = free.bytes;
    knows_frame_limit_ = free.knows_request_limit;
    if (knows_frame_limit_) frame_limit_ = std::min(opts_.max_frame, free.request_bytes);
    const auto two_frames = 2 * frame_limit_;
    input_limit_ = unfinished_requests.with_more(two_frames).limit(opts_.max_partial_total, free_bytes, total_input());
    output_limit_ = unread_replies.with_least(two_frames).limit(opts_.max_output_total, free_bytes, total_output());
    is_memory_short_ = free_bytes < opts_.max_output_total / 2 * 3;
    expected_output_limit_ = expected_replies.limit(opts_.max_expected_output, free_bytes, total_output());
    const auto for_requests = outstanding_requests.limit(SIZE_MAX, std::min(free_bytes, free.voters_bytes));
    outstanding_limit_ = std::min(opts_.max_outstanding_bytes_total, for_requests);
    own_outstanding_limit_ = std::min(opts_.max_outstanding_bytes, for_requests / 2);
  }
  bool is_memory_short() const { return is_memory_short_; }
  /// How many large frames may arrive at once while memory is short. They take a quarter of the limit on input.
  std::size_t max_large_frames() const {
    const auto threads = load_ ? load_->threads() : 1;
    return std::max<std::size_t>(input_limit_ / 4 / threads / frame_limit_, 1);
  }

  // ---- Decisions

  /// A part of the limits over all connections is reserved for connections with few requests, so that these are still
  /// read while busy ones have taken the rest. A busy connection that waits for room may keep one request going.
  bool may_use_reserve(const connection& conn) const {
    constexpr std::size_t few_requests = 16;
    return opts_.max_outstanding_total >= reserve_divisor && conn.outstanding < (conn.waiting ? 1 : few_requests) &&
           conn.outstanding_bytes < large_frame_bytes && !conn.has_large_frame;
  }

  /// Whether a limit over all connections keeps this one from adding requests.
  bool is_full_for(const connection& conn) const {
    return is_full(without_reserve()) && (!may_use_reserve(conn) || is_full(with_reserve()));
  }

  bool must_pause(const connection& conn) const {
    const auto own = limit_of(conn);
    return conn.unanswered() >= own.requests || conn.outstanding_bytes >= own.bytes ||
           conn.unsent() >= opts_.pause_output || conn.expected_output() >= expected_output_limit_ || is_full_for(conn);
  }

  /// Whether the connection is down to half of each of its own limits.
  bool has_drained(const connection& conn) const {
    const auto own = limit_of(conn);
    return conn.unanswered() <= own.requests / 2 && conn.outstanding_bytes <= own.bytes / 2 &&
           conn.unsent() <= opts_.pause_output / 2 && conn.expected_output() <= expected_output_limit_ / 2;
  }

  /// The input buffer holds one unfinished frame, and what the last read has brought of the next ones.
  bool exceeds_frame_limit(const connection& conn) const {
    return frame_limit_ < opts_.max_frame && conn.in.size() > frame_limit_ + 2 * scratch_size;
  }
  std::size_t frame_limit() const { return frame_limit_; }
  /// False after a start, until the leader has reported the free memory of the voters.
  bool knows_frame_limit() const { return knows_frame_limit_; }

  bool exceeds_input_limit() const { return total_input() > input_limit_; }
  bool nears_input_limit() const { return total_input() > input_limit_ / 4; }

  /// Whether the other threads hold less unfinished input than this one does, on average.
  bool has_most_input() const { return !load_ || input_bytes() * (load_->threads() - 1) >= others_.partial; }

  /// At the limit on input, the connection with the largest share is closed. If most of the input waits for tenants'
  /// rates, the others have no share: one large request of theirs is not the cause.
  std::size_t share_of_input(const connection& conn) const {
    if (conn.throttled) return conn.in.size() + conn.outstanding_bytes;
    return throttled_bytes_ > own_.partial ? 0 : conn.in.size();
  }

  /// The limits on output do not count one reply, which may have any size.
  static std::size_t largest_unsent_reply(const connection& conn) { return std::min(conn.largest, conn.unsent()); }

  bool exceeds_own_output_limit(const connection& conn) const {
    return conn.unsent() - largest_unsent_reply(conn) > opts_.max_output;
  }

  bool exceeds_total_output_limit(std::size_t exempt_bytes) const {
    return total_output() > output_limit_ + exempt_bytes;
  }

  /// Whether this connection or others have to be closed, now that its output has grown.
  bool exceeds_output_limit(const connection& conn) const {
    if (exceeds_own_output_limit(conn)) return true;
    const auto one_reply = largest_unsent_reply(conn);
    if (!exceeds_total_output_limit(one_reply)) return false;
    // Thousands of connections may each keep one large reply and stay below pause_output.
    const bool is_far_past = exceeds_total_output_limit(one_reply + output_limit_ / 2);
    return conn.unsent() > (is_far_past ? negligible_output() : opts_.pause_output);
  }

  /// Connections are closed until the output is a little below its limit, so that the next reply does not pass it again.
  bool has_room_for_output(std::size_t exempt_bytes) const {
    return total_output() + output_limit_ / reserve_divisor <= output_limit_ + exempt_bytes;
  }

  /// Whether the other threads hold less output than this one does, on average.
  bool has_most_output() const { return !load_ || own_.unsent * (load_->threads() - 1) >= others_.unsent; }

  /// A connection with no more output than this is never closed for the limit over all connections.
  std::size_t negligible_output() const { return opts_.pause_output / 16; }

 private:
  static constexpr std::size_t reserve_divisor = 16;
  struct request_limit {
    std::size_t requests;
    std::size_t bytes;
  };

  /// Requests may wait for a tenant's rate for hours. As outstanding bytes they would stop all other connections for that
  /// long, so they count as input.
  std::size_t& request_bytes_of(const connection& conn) {
    return conn.throttled ? throttled_bytes_ : own_.outstanding_bytes;
  }
  std::size_t input_bytes() const { return own_.partial + throttled_bytes_; }
  std::size_t total_input() const { return input_bytes() + others_.partial; }
  std::size_t total_output() const { return own_.unsent + others_.unsent; }

  request_limit limit_of(const connection& conn) const {
    if (conn.throttled) return {opts_.max_throttled, opts_.max_throttled_bytes};
    return {opts_.max_outstanding, own_outstanding_limit_};
  }
  /// The last frame may pass the limit by its whole size, which must not use up the small reserve of a full node.
  request_limit with_reserve() const {
    const auto bytes = outstanding_limit_ + frame_limit_ + memory_shares::outstanding_requests.least_bytes;
    return {opts_.max_outstanding_total, std::min(opts_.max_outstanding_bytes_total, bytes)};
  }
  request_limit without_reserve() const {
    const auto requests = opts_.max_outstanding_total;
    return {requests - requests / reserve_divisor, outstanding_limit_ - outstanding_limit_ / reserve_divisor};
  }

  bool port_is_full(request_limit limit) const {
    return own_.unthrottled() + others_.unthrottled() >= limit.requests ||
           own_.outstanding_bytes + others_.outstanding_bytes >= limit.bytes;
  }

  /// While connections of another thread wait, this thread gets only its share: a busy client would otherwise fill the
  /// room again before the other thread wakes up.
  bool is_full(request_limit limit) const {
    if (port_is_full(limit)) return true;
    if (!others_.waits) return false;
    const auto threads = load_->threads();
    return own_.unthrottled() >= std::max<std::size_t>(limit.requests / threads, 1) ||
           own_.outstanding_bytes >= std::max<std::size_t>(limit.bytes / threads, 1);
  }

  const options& opts_;
  client_numbers& counters_;
  const std::size_t thread_;
  const std::shared_ptr<port_load> load_;
  std::size_t frame_limit_ = std::min(opts_.max_frame, health::request_size_limit::least_bytes);
  bool knows_frame_limit_ = false;
  std::size_t input_limit_ = opts_.max_partial_total;
  std::size_t output_limit_ = opts_.max_output_total;
  std::size_t expected_output_limit_ = opts_.max_expected_output;
  std::size_t outstanding_limit_ = opts_.max_outstanding_bytes_total;
  std::size_t own_outstanding_limit_ = opts_.max_outstanding_bytes;
  bool is_memory_short_ = false;
  held_for_clients own_;
  held_for_clients others_;  ///< as they last reported
  std::size_t throttled_bytes_ = 0;
  std::size_t published_outstanding_ = 0;
};

}  // namespace troupe::gateway
