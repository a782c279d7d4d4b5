#include "cluster/flow/flow_control.hpp"

#include <algorithm>
#include <utility>

namespace troupe::flow {

namespace {

std::size_t sent_reply_bytes(const connection& conn) {
  return conn.reply_bytes - std::min(conn.reply_bytes, conn.unsent());
}

/// A client leaves a node that is silent for two thirds of the session timeout, so a node that delays replies on purpose
/// sends ping replies unasked. Other delays get none: a client should leave a node that is stuck.
/// Rust's zookeeper-client takes an unasked reply for an error, so none is sent before that client would leave anyway.
bool needs_keep_alive(const connection& conn, std::int64_t now_ms) {
  if (!conn.is_delayed() && conn.held == 0 && conn.wanted_bytes == 0) return false;
  // An idle client pings by itself. Some do so only while they receive nothing, and would lose their session.
  if (!conn.paused && conn.heard_ms <= conn.answered_ms) return false;
  const auto longest_silence_ms = conn.timeout_ms / 5 * 2;
  return conn.timeout_ms > 0 && conn.unsent() == 0 && now_ms - conn.answered_ms >= longest_silence_ms;
}

}  // namespace

void flow_control::on_pool(const memory_pool& pool, std::size_t request_bytes, std::size_t voters_free_bytes) {
  pool_ = pool;
  request_limit_ = pool.request_limit();
  pause_output_ = pool.is_short() ? pool.sizes.reserve_bytes : limits_.pause_output;
  knows_frame_limit_ = request_bytes != 0;
  if (knows_frame_limit_) frame_limit_ = std::min(limits_.max_frame, request_bytes);
  // Replication copies the writes in progress as often as one request of their size.
  const auto replicated_bytes = max_request_bytes(voters_free_bytes, 3);
  outstanding_limit_ = std::min(limits_.max_outstanding_bytes_total, replicated_bytes);
  own_outstanding_limit_ = std::min(limits_.max_outstanding_bytes, replicated_bytes / 2);
}

// ---- Unfinished frames

/// The beginnings of frames that wait must not fill the room that they wait for.
std::size_t flow_control::counted_input(const connection& conn) const {
  if (conn.wanted_bytes != 0 || conn.input_bytes < pool_.sizes.reserve_bytes) return 0;
  return std::max(conn.input_bytes, conn.reserved_bytes);
}

void flow_control::set_input(connection& conn, std::size_t bytes) {
  input_bytes_ -= counted_input(conn);
  if (bytes < conn.input_bytes) conn.reserved_bytes = 0;
  // A byte now and then is not progress.
  const auto step_bytes = pool_.sizes.reserve_bytes;
  if (bytes / step_bytes > conn.input_bytes / step_bytes) conn.input_moved_ms = conn.heard_ms;
  conn.input_bytes = bytes;
  input_bytes_ += counted_input(conn);
}

void flow_control::set_frame(connection& conn, std::size_t wanted_bytes, std::size_t reserved_bytes,
                             std::int64_t now_ms) {
  input_bytes_ -= counted_input(conn);
  conn.wanted_bytes = wanted_bytes;
  conn.reserved_bytes = reserved_bytes;
  conn.input_moved_ms = now_ms;
  input_bytes_ += counted_input(conn);
  watch(conn, now_ms);
}

/// The frame of an actor client is a little larger than its request.
bool flow_control::is_too_large(std::size_t frame_bytes) const {
  return frame_limit_ < limits_.max_frame && frame_bytes > frame_limit_ + mib / 2;
}

flow_control::verdict flow_control::reserve_frame(connection& conn, std::size_t frame_bytes, std::int64_t now_ms) {
  if (conn.reserved_bytes != 0 || conn.input_bytes < pool_.sizes.reserve_bytes) return verdict::go_on;
  if (is_too_large(frame_bytes) && knows_frame_limit_) return verdict::refuse;
  set_frame(conn, frame_bytes, 0, now_ms);
  if (is_too_large(frame_bytes) || !has_room_for_input()) {
    waiting_frames_.push_back(conn.id);
    return verdict::wait;
  }
  set_frame(conn, 0, frame_bytes, now_ms);
  return verdict::go_on;
}

// ---- Pausing and resuming

void flow_control::set_delayed(connection& conn, bool for_memory, bool is_delayed, std::int64_t now_ms) {
  const auto count = conn.outstanding;
  const auto bytes = conn.outstanding_bytes;
  remove_requests(conn, count, bytes);
  (for_memory ? conn.awaits_memory : conn.throttled) = is_delayed;
  add_requests(conn, count, bytes);
  conn.input_moved_ms = now_ms;
  watch(conn, now_ms);
  on_flushed(conn, now_ms);
}

/// Whether the connection would be at one of its limits with `factor` times its load.
bool flow_control::exceeds_own_limits(const connection& conn, std::size_t factor) const {
  const auto cost_bytes = cost_of(conn.outstanding, conn.outstanding_bytes);
  if (cost_bytes * factor >= pool_.sizes.reserve_bytes && !has_room_for_input()) return true;
  if (may_be_blocked(conn)) return cost_bytes + conn.unsent() >= limits_.max_output;
  const bool is_delayed = conn.is_delayed();
  return conn.unanswered() * factor >= (conn.throttled ? limits_.max_delayed : limits_.max_outstanding) ||
         conn.outstanding_bytes * factor >= (is_delayed ? limits_.max_delayed_bytes : own_outstanding_limit_) ||
         conn.unsent() * factor >= pause_output_;
}

/// A client with one thread, such as kazoo, reads no replies while it is blocked in a write. Waiting for it would be a
/// deadlock, so it is read on with memory that nobody else needs.
bool flow_control::may_be_blocked(const connection& conn) const {
  if (!conn.ignores_output || conn.throttled) return false;
  return request_bytes() < request_limit_ / 2 && std::max(pool_.used(), event_bytes_) < pool_.capacity / 2;
}

/// A part of the limits over all connections is reserved for connections with few requests, so that these are still
/// read while busy ones have taken the rest. A busy connection that waits for room may keep one request going.
bool flow_control::may_use_reserve(const connection& conn) const {
  constexpr std::size_t few_requests = 16;
  return limits_.max_outstanding_total >= reserve_divisor && conn.outstanding < (conn.waiting ? 1 : few_requests) &&
         conn.outstanding_bytes < large_frame_bytes && !conn.has_large_frame;
}

/// The last frame may pass the limit by its whole size, which must not use up the reserve.
request_load flow_control::with_reserve() const {
  return {limits_.max_outstanding_total,
          std::min(limits_.max_outstanding_bytes_total, outstanding_limit_ + frame_limit_ + mib)};
}

void flow_control::pause(connection& conn, std::int64_t now_ms) {
  conn.paused = true;
  watch(conn, now_ms);
  if (is_full_for(conn)) wait_for_room(conn);
}

bool flow_control::try_unpause(connection& conn, std::int64_t now_ms) {
  if (conn.wanted_bytes != 0 || exceeds_own_limits(conn, 2)) return false;
  conn.paused = is_full_for(conn);
  if (conn.paused) wait_for_room(conn);
  conn.input_moved_ms = now_ms;
  return !conn.paused;
}

void flow_control::wait_for_room(connection& conn) {
  if (conn.waiting) return;
  (may_use_reserve(conn) ? waiting_for_reserve_ : waiting_).push_back(conn.id);
  conn.waiting = true;
}

/// A connection that fills the room again goes to the end of the queue.
void flow_control::resume_first_come(std::deque<conn_id>& queue) {
  for (auto left = queue.size(); left > 0; --left) {
    auto* conn = transport_.find_open(queue.front());
    if (conn && is_full_for(*conn)) return;
    queue.pop_front();
    if (!conn) continue;
    conn->waiting = false;
    transport_.read_on(*conn);
  }
}

void flow_control::resume_waiting(std::int64_t now_ms) {
  while (!waiting_frames_.empty()) {
    auto* conn = transport_.find_open(waiting_frames_.front());
    const bool fits = conn && !is_too_large(conn->wanted_bytes);
    if (conn && (fits ? request_bytes() >= request_limit_ : !knows_frame_limit_)) break;
    waiting_frames_.pop_front();
    if (!conn) continue;
    set_frame(*conn, 0, fits ? conn->wanted_bytes : 0, now_ms);  // Without a reservation it asks again, and is refused.
    transport_.read_on(*conn);
  }
  resume_first_come(waiting_for_reserve_);
  resume_first_come(waiting_);
}

// ---- Output

void flow_control::on_flushed(connection& conn, std::int64_t now_ms) {
  // The commit actor counts only replies to reads, and keeps those within the window.
  const auto own_bytes = conn.out.own_bytes();
  const auto events = std::max(std::min(own_bytes, conn.unsent() - std::min(conn.unsent(), conn.reply_bytes)),
                               own_bytes - std::min(own_bytes, pool_.sizes.window_bytes));
  event_bytes_ += events - std::exchange(conn.event_bytes, events);
  if (conn.unsent() != 0) watch(conn, now_ms);
  if (conn.unsent() == 0) conn.ignores_output = false;
  // Small replies are reported in bulk. Until then, they count in the connection's reserve.
  constexpr std::size_t many_connections = 64;
  const auto sent = sent_reply_bytes(conn);
  const bool is_urgent = conn.awaits_memory || conn.has_shared_reply || sent >= pool_.sizes.window_bytes / 32;
  if (sent == 0 || (!is_urgent && sent < pool_.sizes.reserve_bytes / 2)) return;
  if (!std::exchange(conn.is_report_due, true)) unreported_.push_back(conn.id);
  if (is_urgent || unreported_.size() >= many_connections || pool_.is_short()) is_report_urgent_ = true;
}

void flow_control::report_sent() {
  if (!std::exchange(is_report_urgent_, false)) return;
  for (const auto id : unreported_) {
    auto* conn = transport_.find_open(id);
    if (!conn) continue;
    const auto sent = sent_reply_bytes(*conn);
    conn->reply_bytes -= sent;
    conn->is_report_due = false;
    if (conn->reply_bytes == 0) conn->has_shared_reply = false;
    transport_.report_sent(*conn, sent);
  }
  unreported_.clear();
}

void flow_control::forget(connection& conn) {
  remove_requests(conn, conn.outstanding, conn.outstanding_bytes);
  set_input(conn, 0);
  event_bytes_ -= std::exchange(conn.event_bytes, 0);
  conn.reply_bytes = 0;
  conn.held = 0;
}

// ---- Ticks

void flow_control::watch(connection& conn, std::int64_t now_ms) {
  if (std::exchange(conn.is_watched, true)) return;
  conn.output_moved_ms = now_ms;
  watched_.push_back(conn.id);
}

void flow_control::on_tick(std::int64_t now_ms) {
  is_report_urgent_ = true;
  waiting_for_memory_ = 0;
  for (const auto id : std::exchange(watched_, {})) {
    auto* conn = transport_.find_open(id);
    if (!conn) continue;
    conn->is_watched = conn->paused || conn->is_delayed() || conn->held + conn->reserved_bytes + conn->unsent() != 0;
    if (!conn->is_watched) continue;
    watched_.push_back(id);
    if (conn->awaits_memory || conn->wanted_bytes != 0) ++waiting_for_memory_;
    look_after(*conn, now_ms);
  }
}

void flow_control::look_after(connection& conn, std::int64_t now_ms) {
  // The pings of a paused connection stay unread, and some clients send none while they receive a large reply. So
  // taking its output is the client's sign of life.
  const bool takes_output = transport_.takes_output(conn);
  if (takes_output && (conn.paused || conn.unsent() >= pause_output_)) transport_.report_alive(conn);
  conn.ignores_output = !takes_output && conn.unsent() != 0;
  if (!conn.ignores_output) conn.output_moved_ms = now_ms;
  const auto stalled_before_ms = now_ms - pool_.sizes.stall_ms;
  const bool holds_output = conn.unsent() > pool_.sizes.reserve_bytes || conn.has_shared_reply;
  if (holds_output && pool_.is_short() && conn.output_moved_ms < stalled_before_ms)
    return transport_.close_stalled(conn, stall::output);
  if (!waiting_frames_.empty() && conn.input_moved_ms < stalled_before_ms) {
    if (conn.reserved_bytes != 0 && !conn.paused) return transport_.close_stalled(conn, stall::input);
    // Requests may also wait for hours behind unread replies, or for a tenant's rate.
    const bool holds_input = conn.outstanding_bytes + counted_input(conn) > limits_.max_delayed_bytes;
    if (holds_input && conn.output_moved_ms < stalled_before_ms) return transport_.close_stalled(conn, stall::output);
    if (holds_input && conn.throttled) return transport_.close_stalled(conn, stall::tenant);
  }
  if (conn.paused && may_be_blocked(conn)) return transport_.read_on(conn);
  if (!needs_keep_alive(conn, now_ms)) return;
  conn.answered_ms = now_ms;
  transport_.send_keep_alive(conn);
}

}  // namespace troupe::flow
