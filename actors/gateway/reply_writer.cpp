#include "actors/gateway/reply_writer.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <cerrno>
#include <utility>

#include "cluster/commit/reply.hpp"

namespace troupe::gateway {

namespace {

using phase = connection::phase;

constexpr std::size_t kept_output = 256 << 10;  ///< an empty buffer with more capacity than this is released
constexpr std::int64_t stalled_after_ms = 2'000;

const char* reason_to_close(delivery_batch::limit exceeded) {
  if (exceeded == delivery_batch::limit::watches)
    return "the node has no memory for the watches that it restores; raise `memory`";
  if (exceeded == delivery_batch::limit::unread_events)
    return "unread watch events exceed the node's limit, and this client lags most; check the client, or raise "
           "`memory`";
  return "too many replies wait for the replay of its missed events; the client can reconnect and continue";
}

}  // namespace

void reply_writer::deliver(const std::string& bytes, const items& delivered) {
  if (port_.opts.spoken == protocol::actors) {
    deliver_to_actor_clients(bytes, delivered);
  } else {
    deliver_to_zookeeper_clients(bytes, delivered);
  }
  flow_.publish_outstanding();
}

void reply_writer::on_throttled(conn_id id) {
  if (port_.opts.spoken == protocol::zookeeper) keep_alives_.on_delayed(id);
}

void reply_writer::send_keep_alives() {
  const auto due = keep_alives_.take_due(connections_, port_.loop.now_ms());
  if (due.empty()) return;
  std::string reply;
  commit::append_frame(reply, [](jute::writer& out) {
    commit::write_reply_header(out, zk::xid_ping, commit::zxid_of_overtaking_ping, zk::err::ok);
  });
  items pings;
  pings.reserve(due.size());
  for (const auto id : due) pings.push_back({.conn = id, .size = static_cast<std::uint32_t>(reply.size())});
  deliver(reply, pings);
}

inline void reply_writer::on_output_added(connection& conn, std::size_t bytes) {
  conn.largest = std::max(conn.largest, bytes);
  flow_.add_output(bytes);
  connections_.schedule_flush(conn);
}

inline void reply_writer::count_sent(connection& conn) {
  port_.counters.packets_sent = port_.counters.packets_sent + 1;
  ++conn.stats.sent;
}

void reply_writer::deliver_to_zookeeper_clients(const std::string& bytes, const items& delivered) {
  const auto now_us = io::io_thread::clock_us();
  for (const auto& item : delivered) {
    auto* conn = connections_.find(item.conn);
    if (!conn || conn->state != phase::open) continue;  // closed meanwhile
    if (item.held) {
      tracker_.on_reply_held(*conn, now_us);
      if (conn->held == 1) keep_alives_.on_delayed(item.conn);
      continue;
    }
    const std::string_view frame{bytes.data() + item.at, item.size};
    const auto size_before = conn->out.size();
    if (conn->keeper) {
      conn->keeper->append(frame, conn->out);
    } else {
      conn->out.append(frame);
    }
    on_output_added(*conn, conn->out.size() - size_before);
    if (!frame.empty()) count_sent(*conn);
    if (item.is_reply) tracker_.on_reply(*conn, frame, now_us);
    if (item.paced) conn->is_paced = true;
    if (item.close) {
      close(*conn, item.exceeded);
    } else if (flow_.exceeds_output_limit(*conn)) {
      enforce_output_limits(item.conn);
    }
  }
}

/// What the delivery has for one actor client leaves in as few frames as possible.
void reply_writer::deliver_to_actor_clients(const std::string& bytes, const items& delivered) {
  const auto now_us = io::io_thread::clock_us();
  for (const auto& item : delivered) {
    auto* conn = connections_.find(item.conn);
    if (!conn || conn->state != phase::open) continue;  // closed meanwhile
    if (item.held) {
      tracker_.on_reply_held(*conn, now_us);
      continue;
    }
    const std::string_view frame{bytes.data() + item.at, item.size};
    if (!frame.empty()) {
      if (!conn->translator->anything()) collecting_.push_back(conn->id);
      conn->translator->collect(frame);
      count_sent(*conn);
    }
    if (item.is_reply) tracker_.on_reply(*conn, frame, now_us);
    if (item.paced) conn->is_paced = true;
    if (!item.close) continue;
    write_collected_frames(*conn);
    conn = connections_.find(item.conn);
    if (conn && conn->state == phase::open) close(*conn, item.exceeded);
  }
  for (const auto id : collecting_) {
    if (auto* conn = connections_.find(id)) write_collected_frames(*conn);
  }
  collecting_.clear();
}

void reply_writer::close(connection& conn, delivery_batch::limit exceeded) {
  if (exceeded != delivery_batch::limit::none) connections_.record_refusal(conn, reason_to_close(exceeded));
  connections_.close_after_flush(conn);
}

void reply_writer::write_collected_frames(connection& conn) {
  const auto id = conn.id;
  while (conn.state == phase::open && conn.translator->anything()) {
    const auto size_before = conn.out.size();
    conn.translator->write_frame(conn.out);
    on_output_added(conn, conn.out.size() - size_before);
    if (!flow_.exceeds_output_limit(conn)) continue;
    enforce_output_limits(id);
    if (!connections_.find(id)) return;
  }
  conn.translator->forget_collected();  // those are views into a delivery that is about to be freed
}

/// The connection whose output has grown past the limit over all connections is often not the cause.
void reply_writer::enforce_output_limits(conn_id grown) {
  flush_scheduled();  // the sockets may have room
  auto* conn = connections_.find(grown);
  if (!conn || conn->state != phase::open || !flow_.exceeds_output_limit(*conn)) return;
  if (flow_.exceeds_own_output_limit(*conn))
    return connections_.refuse(
        *conn, fmt::format("the client does not read its replies: {} KiB are unread, and the limit is {} KiB",
                           conn->unsent() >> 10, port_.opts.max_output >> 10));
  if (!flow_.has_most_output()) return close_for_total_output(*conn);
  const auto exempt_bytes = flow_control::largest_unsent_reply(*conn);
  for (const auto id : backlogs_.worst_first(connections_.table(), port_.loop.now_ms())) {
    if (id == grown || flow_.has_room_for_output(exempt_bytes)) break;
    close_for_total_output(*connections_.find(id));
  }
  if (flow_.exceeds_output_limit(*conn)) close_for_total_output(*conn);
}

void reply_writer::close_stalled_readers() {
  backlogs_.forget_closed(connections_.table());
  if (!flow_.exceeds_total_output_limit(0)) return;
  const auto now_ms = port_.loop.now_ms();
  for (const auto id : backlogs_.worst_first(connections_.table(), now_ms)) {
    if (backlogs_.stalled_for_ms(id, now_ms) < stalled_after_ms) continue;
    auto* conn = connections_.find(id);
    if (!conn || flow_.has_room_for_output(flow_control::largest_unsent_reply(*conn))) continue;
    flush(*conn);  // on a slow link, the socket has room long before epoll reports it
    conn = connections_.find(id);
    if (conn && backlogs_.stalled_for_ms(id, now_ms) >= stalled_after_ms) close_for_total_output(*conn);
  }
}

void reply_writer::close_for_total_output(connection& conn) {
  connections_.refuse(conn,
                      fmt::format("the client does not read its replies: {} KiB are unread, and the memory for all "
                                  "unread replies is full; check the client, or raise `memory`",
                                  conn.unsent() >> 10));
}

void reply_writer::flush_scheduled() {
  connections_.take_scheduled_flushes(flushing_);
  for (const auto id : flushing_) {
    auto* conn = connections_.find(id);
    if (!conn) continue;
    conn->dirty = false;
    flush(*conn);
  }
  flushing_.clear();
}

void reply_writer::flush(connection& conn) {
  const auto unsent_before = conn.unsent();
  const bool is_memory_short = flow_.is_memory_short();
  if (is_memory_short) conn.shrink_send_buffer();
  while (conn.unsent() != 0) {
    const auto sent = conn.send_some();
    if (sent < 0) {
      if (errno == EINTR) continue;
      if (errno == EAGAIN || errno == EWOULDBLOCK) break;
      conn.end = conn.why_broken();
      return connections_.drop(conn);
    }
    flow_.remove_output(static_cast<std::size_t>(sent));
    port_.counters.bytes_sent = port_.counters.bytes_sent + static_cast<std::uint64_t>(sent);
  }
  backlogs_.on_flushed(conn, conn.unsent() != unsent_before, port_.loop.now_ms());
  if (conn.unsent() == 0) {
    conn.out.clear();
    conn.out_at = 0;
    conn.largest = 0;
    if (conn.out.capacity() > (is_memory_short ? kept_if_short : kept_output)) std::string().swap(conn.out);
    if (conn.state == phase::closing) return connections_.linger(conn);
  } else if (conn.out_at >= kept_output && conn.out_at >= conn.unsent()) {  // never moves more than was sent
    const auto erased = conn.out_at / 8 * 8;  // frames for actor clients are built in place, and must stay aligned
    // A new buffer, because the limits count only unsent bytes: a client that stops reading must not keep the old one.
    conn.out.substr(erased).swap(conn.out);
    conn.out_at -= erased;
  }
  if (conn.unsent() <= port_.opts.pause_output / 16 && std::exchange(conn.is_paced, false))
    port_.notifier.send(msg::drained{conn.id});
  connections_.update_events(conn);
  if (conn.paused) reader_.resume(conn);
}

}  // namespace troupe::gateway
