#include "actors/gateway/reply_writer.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <cerrno>
#include <utility>

#include "base/work.hpp"
#include "cluster/commit/reply.hpp"

namespace troupe::gateway {

namespace {

using phase = connection::phase;

constexpr std::size_t kept_output = 256 << 10;  ///< an empty buffer with more capacity than this is released

/// A turn has three budgets of this size (base/work.hpp). The first is for any output. When it is spent, only connections with a
/// reply may use the second. The third is for postponed flushes, so that new output cannot starve them.
constexpr std::uint64_t flush_budget = 20'000;
/// The work of one write to a socket, without its bytes.
constexpr std::uint64_t work_of_send = 60;
constexpr std::uint64_t work_of_tls_send = 100;

const char* reason_to_close(delivery_batch::limit exceeded) {
  if (exceeded == delivery_batch::limit::watches)
    return "the node has no memory for the watches that it restores; raise `memory`";
  if (exceeded == delivery_batch::limit::unread_events)
    return "unread watch events exceed the node's limit, and this client lags most; check the client, or raise "
           "`memory`";
  return "too many replies wait for the replay of its missed events; the client can reconnect and continue";
}

void append_keeper_header(keeper_framing& keeper, std::string_view header, std::size_t body_bytes, std::string& out) {
  std::string without_body(header);
  commit::set_frame_size(without_body, 0, header.size());
  const auto at = out.size();
  keeper.append(without_body, out);
  commit::set_frame_size(out, at, out.size() - at + body_bytes);
}

}  // namespace

void reply_writer::deliver(const std::string& bytes, const items& delivered, const bodies& shared) {
  if (port_.opts.spoken == protocol::actors) {
    deliver_to_actor_clients(bytes, delivered, shared);
  } else {
    deliver_to_zookeeper_clients(bytes, delivered, shared);
  }
  port_.publish_outstanding(flow_.outstanding());
}

void reply_writer::send_keep_alive(conn_id id) {
  std::string reply;
  commit::append_frame(reply, [](jute::writer& out) {
    commit::write_reply_header(out, zk::xid_ping, commit::zxid_of_overtaking_ping, zk::err::ok);
  });
  deliver(reply, {{.conn = id, .size = static_cast<std::uint32_t>(reply.size())}}, {});
}

inline void reply_writer::count_sent(connection& conn) {
  port_.counters.packets_sent = port_.counters.packets_sent + 1;
  ++conn.stats.sent;
}

void reply_writer::deliver_to_zookeeper_clients(const std::string& bytes, const items& delivered,
                                                const bodies& shared) {
  const auto now_us = io::io_thread::clock_us();
  for (const auto& item : delivered) {
    auto* conn = connections_.find(item.conn);
    if (!conn || conn->state != phase::open) continue;  // closed meanwhile
    if (item.held) {
      tracker_.on_reply_held(*conn, now_us);
      continue;
    }
    const std::string_view frame{bytes.data() + item.at, item.size};
    const auto body = body_in(shared, item.body);
    auto& out = conn->out.tail();
    if (!conn->keeper) {
      out.append(frame);
    } else if (body) {
      append_keeper_header(*conn->keeper, frame, body->size(), out);
    } else {
      conn->keeper->append(frame, out);
    }
    if (body) conn->out.append(body);
    connections_.schedule_flush(*conn);
    if (!frame.empty()) count_sent(*conn);
    if (item.is_reply) tracker_.on_reply(*conn, frame, body, now_us);
    if (item.is_reply) conn->has_unflushed_reply = true;
    if (item.paced) conn->is_paced = true;
    if (item.close) close(*conn, item.exceeded);
  }
}

/// What the delivery has for one actor client leaves in as few frames as possible.
void reply_writer::deliver_to_actor_clients(const std::string& bytes, const items& delivered, const bodies& shared) {
  const auto now_us = io::io_thread::clock_us();
  for (const auto& item : delivered) {
    auto* conn = connections_.find(item.conn);
    if (!conn || conn->state != phase::open) continue;  // closed meanwhile
    if (item.held) {
      tracker_.on_reply_held(*conn, now_us);
      continue;
    }
    const std::string_view frame{bytes.data() + item.at, item.size};
    const auto body = body_in(shared, item.body);
    if (body) {
      write_collected_frames(*conn);
      conn->translator->write_shared(frame, body, conn->out);
      count_sent(*conn);
    } else if (!frame.empty()) {
      if (!conn->translator->anything()) collecting_.push_back(conn->id);
      conn->translator->collect(frame);
      count_sent(*conn);
    }
    if (item.is_reply) tracker_.on_reply(*conn, frame, body, now_us);
    if (item.is_reply) conn->has_unflushed_reply = true;
    if (item.paced) conn->is_paced = true;
    if (!item.close) continue;
    write_collected_frames(*conn);
    close(*conn, item.exceeded);
  }
  for (const auto id : collecting_) {
    if (auto* conn = connections_.find(id)) write_collected_frames(*conn);
  }
  collecting_.clear();
}

void reply_writer::close(connection& conn, delivery_batch::limit exceeded) {
  if (exceeded != delivery_batch::limit::none) connections_.record_refusal(conn, reason_to_close(exceeded));
  if (exceeded == delivery_batch::limit::unread_events || exceeded == delivery_batch::limit::held_replies)
    ++port_.stats.connections_stalled;
  connections_.close_after_flush(conn);
}

void reply_writer::write_collected_frames(connection& conn) {
  while (conn.translator->anything()) conn.translator->write_frame(conn.out.tail());
  connections_.schedule_flush(conn);
}

void reply_writer::flush_scheduled() {
  connections_.take_scheduled_flushes(flushing_);
  for (const auto id : flushing_) {
    auto* conn = connections_.find(id);
    if (!conn) continue;
    conn->dirty = false;
    flush_or_postpone(*conn);
  }
  flushing_.clear();
  flush_postponed();
  flush_work_in_turn_ = 0;
}

/// A client waits for its reply, so a reply should not queue behind the events of thousands of other connections.
void reply_writer::flush_or_postpone(connection& conn) {
  if (flush_work_in_turn_ < (conn.has_unflushed_reply ? 2 * flush_budget : flush_budget)) {
    const auto work_before = work_done();
    flush(conn);
    flush_work_in_turn_ += work_done() - work_before;
    return;
  }
  if (!std::exchange(conn.is_flush_postponed, true)) postponed_.push_back(conn.id);
  // Output beyond the connection's reserve must count in the memory pool while it waits.
  if (conn.unsent() > flow_.pool().sizes.reserve_bytes) flow_.on_flushed(conn, port_.loop.now_ms());
}

void reply_writer::flush_postponed() {
  work_budget budget;
  budget.begin_step(flush_budget);
  while (!postponed_.empty() && !budget.is_spent()) {
    auto* conn = connections_.find(postponed_.front());
    postponed_.pop_front();
    if (!conn) continue;
    conn->is_flush_postponed = false;
    flush(*conn);
  }
}

void reply_writer::flush(connection& conn) {
  count_work(1);
  conn.has_unflushed_reply = false;
  conn.shrink_send_buffer();
  while (conn.unsent() != 0) {
    count_work(conn.secured ? work_of_tls_send : work_of_send);
    const auto sent = conn.send_some();
    if (sent < 0) {
      if (errno == EINTR) continue;
      if (errno == EAGAIN || errno == EWOULDBLOCK) break;
      conn.end = conn.why_broken();
      return connections_.drop(conn);
    }
    port_.counters.bytes_sent = port_.counters.bytes_sent + static_cast<std::uint64_t>(sent);
    count_work(work_of_bytes(static_cast<std::size_t>(sent)));
  }
  if (conn.state == phase::open && flow_.exceeds_event_limit(conn)) {
    ++port_.stats.connections_stalled;
    return connections_.refuse(
        conn,
        fmt::format("the client does not read its events: {} KiB are unread, and the limit is {} KiB; check the client",
                    conn.unsent() >> 10, port_.opts.max_output >> 10));
  }
  flow_.on_flushed(conn, port_.loop.now_ms());
  conn.out.release_capacity_above(kept_capacity(flow_, kept_output));
  if (conn.unsent() == 0 && conn.state == phase::closing) return connections_.linger(conn);
  if (flow_.has_drained(conn) && std::exchange(conn.is_paced, false)) port_.notifier.send(msg::drained{conn.id});
  connections_.update_events(conn);
  if (conn.paused) reader_.resume(conn);
}

}  // namespace troupe::gateway
