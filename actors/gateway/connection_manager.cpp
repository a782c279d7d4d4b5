#include "actors/gateway/connection_manager.hpp"

#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

#include "actors/gateway/client_origin.hpp"
#include "base/work.hpp"

namespace troupe::gateway {

namespace {

using phase = connection::phase;

/// The work (base/work.hpp) of ending TLS and shutting a socket down, or of closing it.
constexpr std::uint64_t work_of_closing = 100;

/// For `troupe why`.
void record_disconnect(const connection& conn, recent_events& events) {
  constexpr std::size_t notable_bytes = 64 << 10;  // less may be a last reply in flight
  const char* default_reason =
      conn.stats.last_op == zk::op::close_session ? "its client closed the session" : "closed by the node";
  auto text =
      fmt::format("lost its connection from {}: {}", origin_of(conn), conn.end.empty() ? default_reason : conn.end);
  const bool did_not_read = conn.unsent() >= notable_bytes;
  if (did_not_read) text += fmt::format("; its client had not read {} KiB of replies", conn.unsent() >> 10);
  const auto kind = did_not_read || conn.refused ? recent_event::kind::mishap : recent_event::kind::session;
  events.add(kind, conn.session, std::move(text));
}

}  // namespace

connection_manager::connection_manager(port_context& port, connection_owner& owner, gateway_group& group,
                                       flow_control& flow, request_batcher& batcher)
    : port_(port),
      owner_(owner),
      group_(group),
      flow_(flow),
      batcher_(batcher),
      limits_(port.opts, port.stats),
      handshakes_{port.opts.handshake_timeout_ms},
      closings_{port.opts.close_timeout_ms},
      lingerings_{port.opts.linger_ms} {}

// ---- Admission

connection* connection_manager::admit(unique_fd fd, io::peer_name peer, std::string certificate) {
  // The other gateways get only connections that the first one has counted.
  const auto refusal = group_.is_first() ? limits_.refusal(peer.address) : std::string();
  if (!refusal.empty() && !limits_.has_room_for_word()) {
    record_rejection(peer, refusal);
    return nullptr;
  }
  io::no_delay(fd.get());
  io::keep_alive(fd.get());  // nothing else notices a vanished client whose session lives on at another node
  const auto& opts = port_.opts;
  const bool is_actor_port = opts.spoken == protocol::actors;
  const auto id = table_.next_id(port_.thread) | (is_actor_port ? actor_port_bit : 0);
  auto conn = std::make_unique<connection>(owner_, id, std::move(fd), std::move(peer));
  conn->only_word = !refusal.empty();
  conn->certificate = std::move(certificate);
  if (is_actor_port)
    conn->translator =
        std::make_unique<actor_translator>(actor_translator::limits{opts.max_frame, opts.max_first_frame});
  using namespace std::chrono;
  conn->established_ms = duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
  conn->events = EPOLLIN;
  conn->heard_ms = port_.loop.now_ms();
  if (!port_.loop.try_watch(conn->fd.get(), conn->events, conn.get())) {
    const std::string error = std::strerror(errno);
    record_rejection(conn->peer, "cannot add the connection to epoll (" + error + "; see fs.epoll.max_user_watches)");
    return nullptr;
  }
  if (group_.is_first()) limits_.add(conn->peer.address, conn->only_word);
  enter_phase(*conn, phase::fresh);
  return &table_.insert(std::move(conn));
}

bool connection_manager::admit_fully(connection& conn) {
  if (const auto refusal = limits_.refusal(conn.peer.address); !refusal.empty()) {
    record_rejection(conn.peer, refusal);
    drop(conn);
    return false;
  }
  limits_.remove(conn.peer.address, conn.only_word);
  conn.only_word = false;
  limits_.add(conn.peer.address, conn.only_word);
  return true;
}

void connection_manager::record_rejection(const io::peer_name& peer, const std::string& reason) {
  ++port_.stats.connections_refused;
  if (port_.may_log_refusal())
    spdlog::warn(fmt::format("{}: refused a connection from {}: {}", port_.opts.port_name(), peer.address, reason));
}

bool connection_manager::hand_over(connection& conn, std::string_view received) {
  const auto thread = group_.choose_thread(limits_.count());
  if (thread == 0) return false;
  adopted moved{{}, conn.peer, conn.certificate, std::string(received), std::move(conn.secured)};
  moved.fd = release(conn);
  group_.hand_over(thread, std::move(moved));
  return true;
}

void connection_manager::on_departed(const departed& gone) {
  group_.on_departed(gone.thread);
  limits_.remove(gone.address, false);
}

// ---- While open

void connection_manager::update_events(connection& conn) {
  const bool read = conn.state == phase::lingering || (conn.state <= phase::open && !conn.paused);
  // A socket with room is writable at once. That makes the next turn read a TLS end that the socket does not show.
  const bool write = conn.unsent() != 0 || (read && conn.has_unread_end());
  const std::uint32_t events = (read ? +EPOLLIN : 0) | (write ? +EPOLLOUT : 0);
  if (events == conn.events) return;
  port_.loop.modify(conn.fd.get(), events);
  conn.events = events;
}

void connection_manager::enter_phase(connection& conn, phase next) {
  conn.state = next;
  if (next == phase::open) return;  // the session's timeout applies
  auto& queue = next == phase::fresh ? handshakes_ : next == phase::lingering ? lingerings_ : closings_;
  queue.entries.push_back({port_.loop.now_ms() + queue.timeout_ms, conn.id, next});
}

// ---- Closing

void connection_manager::close_after_flush(connection& conn) {
  detach_from_session(conn);
  enter_phase(conn, phase::closing);
  std::string().swap(conn.in);
  schedule_flush(conn);
}

/// Closing a socket with unread input sends RST, which may destroy the last reply in flight: a client with pipelined
/// requests would not learn that its session has expired. So the node shuts down its side and reads on for a while.
void connection_manager::linger(connection& conn) {
  count_work(work_of_closing);
  conn.end_tls();
  ::shutdown(conn.fd.get(), SHUT_WR);
  enter_phase(conn, phase::lingering);
  update_events(conn);
}

void connection_manager::drop(connection& conn) {
  count_work(work_of_closing);
  detach_from_session(conn);
  conn.end_tls();
  if (group_.is_first()) {
    limits_.remove(conn.peer.address, conn.only_word);
  } else {
    group_.report_departure(conn.peer.address);
  }
  release(conn);
}

void connection_manager::refuse(connection& conn, const std::string& reason) {
  record_refusal(conn, reason);
  drop(conn);
}

void connection_manager::refuse_with_reply(connection& conn, const std::string& reason) {
  if (!conn.translator->understood()) return refuse(conn, reason);
  record_refusal(conn, reason);
  actor_translator::write_refused(conn.out.tail(), reason);
  close_after_flush(conn);
}

void connection_manager::refuse_wrong_port(connection& conn) {
  record_refusal(conn, "it speaks the actor protocol; give that client the actor-port");
  actor_translator::write_wrong_port(conn.out.tail());
  close_after_flush(conn);
}

void connection_manager::record_refusal(connection& conn, const std::string& reason) {
  ++port_.stats.connections_dropped;
  conn.end = reason;
  conn.refused = true;
  if (port_.may_log_refusal())
    spdlog::warn(fmt::format("{}: closed {} (session {:#x}): {}", port_.opts.port_name(), origin_of(conn), conn.session,
                             reason));
}

/// After this the commit actor gets nothing more from the connection, and its outstanding requests no longer count.
void connection_manager::detach_from_session(connection& conn) {
  flow_.forget(conn);
  conn.requests = {};
  if (!conn.opened) return;
  conn.opened = false;
  if (conn.session != 0) record_disconnect(conn, port_.stats.events);
  batcher_.add_event(conn.id, request_batch::kind::closed);
}

/// Destroys the connection, except for its socket.
unique_fd connection_manager::release(connection& conn) {
  flow_.forget(conn);
  port_.loop.unwatch(conn.fd.get());
  auto fd = std::move(conn.fd);
  table_.erase(conn.id);
  return fd;
}

void connection_manager::close_all() {
  table_.for_each([&](connection& conn) { port_.loop.unwatch(conn.fd.get()); });
  table_.clear();
  limits_.clear();
}

// ---- At each tick

void connection_manager::expire(std::int64_t now_ms) {
  for (auto* queue : {&handshakes_, &closings_, &lingerings_}) expire(*queue, now_ms);
}

void connection_manager::expire(deadline_queue& queue, std::int64_t now_ms) {
  while (!queue.entries.empty() && queue.entries.front().due_ms <= now_ms) {
    const auto due = queue.entries.front();
    queue.entries.pop_front();
    auto* conn = find(due.conn);
    if (!conn || conn->state != due.state) continue;
    const bool in_handshake = due.state == phase::fresh;
    // The client is not at fault if the node has paused the connection, or if output still arrives over a slow link.
    const bool is_excused = in_handshake ? conn->paused : conn->poll_output_progress() && !conn->all_output_taken();
    if (is_excused) {
      queue.entries.push_back({now_ms + queue.timeout_ms, due.conn, due.state});
    } else if (!in_handshake) {
      drop(*conn);
    } else if (conn->translator) {
      refuse_with_reply(*conn, "did not send a complete Hello in time");
    } else {
      ++port_.stats.handshake_timeouts;
      refuse(*conn, "did not send a complete ConnectRequest in time");
    }
  }
}

/// Tens of thousands of connections may each have had one large request or reply, and little to do since.
void connection_manager::release_idle_buffers() {
  constexpr std::size_t slots_per_tick = 1'000;
  constexpr std::size_t max_idle_capacity = 16 << 10;
  table_.sweep(slots_per_tick, [](connection& conn) {
    conn.out.release_capacity_above(max_idle_capacity);
    if (conn.in.empty() && conn.in.capacity() > max_idle_capacity) std::string().swap(conn.in);
    conn.requests.give_back();
  });
}

}  // namespace troupe::gateway
