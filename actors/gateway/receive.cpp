/// From bytes to frames, and the bounds on requests that wait.

#include <spdlog/spdlog.h>
#include <sys/epoll.h>

#include <algorithm>
#include <cerrno>
#include <limits>

#include "actors/admin/four_letter_words.hpp"
#include "actors/gateway/gateway.hpp"

namespace troupe::gateway {

namespace {

constexpr std::size_t kept_input = 64 << 10;  ///< an empty buffer with more capacity than this is given back

/// Behind the xid.
zk::op operation_of(std::string_view request) {
  jute::reader r(request);
  r.i32();
  return static_cast<zk::op>(r.i32());
}

/// Of a ConnectRequest: protocolVersion, lastZxidSeen, timeOut, sessionId.
session_id session_of(std::string_view request) {
  jute::reader r(request);
  r.i32(), r.i64(), r.i32();
  return r.i64();
}

}  // namespace

void gateway_actor::on_connection_ready(connection& c, std::uint32_t events) {
  auto id = c.id;
  if ((events & EPOLLIN) || (c.has_unread_end() && (c.events & EPOLLIN))) receive(c);
  if (!find(id)) return;
  // Both directions are dead. What the client sent before is read first, if we read at all.
  if ((events & (EPOLLERR | EPOLLHUP)) && !(events & EPOLLIN)) return drop(c);
  if (events & EPOLLOUT) flush(c);
}

void gateway_actor::receive(connection& c) {
  auto n = c.receive(scratch_.get(), scratch_size);
  if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return;
  if (n <= 0) {
    c.end = n == 0 ? "its client closed it" : c.why_broken();
    return drop(c);
  }
  if (c.state > connection::phase::open) return;
  if (c.has_unread_end()) arm(c);
  c.heard_ms = loop_.now_ms();
  std::string_view got{scratch_.get(), static_cast<std::size_t>(n)};
  numbers_.bytes_received = numbers_.bytes_received + got.size();
  if (c.in.empty()) return take_in(c, got);
  c.in.append(got), partial_ += got.size();
  resume_reading(c);
}

/// With nothing in front of it. The connection may be gone after.
void gateway_actor::take_in(connection& c, std::string_view got) {
  auto id = c.id;
  auto used = c.translator ? cut_translated(c, got) : cut(c, got);
  if (find(id)) keep_rest(c, got.substr(used));
}

/// Keeps what is not a whole frame, or must wait.
void gateway_actor::keep_rest(connection& c, std::string_view rest) {
  if (rest.empty() || c.state > connection::phase::open) return;
  c.in.assign(rest), partial_ += rest.size();
  if (partial_ + elsewhere_.partial > options_.max_partial_total)
    refuse(c, "all connections together sent too much that is not a whole frame");
}

std::string gateway_actor::too_large(std::size_t frame) const {
  if (frame > std::numeric_limits<std::int32_t>::max()) return "sent a frame of negative length";
  return fmt::format("sent a frame of {} bytes; max-request-size is {}", frame, options_.max_frame);
}

void gateway_actor::announce(connection& c) {
  const auto say = [&](request_batch::kind what, const std::string& text) {
    group_->items.push_back(
        {c.id, what, static_cast<std::uint32_t>(group_->bytes.size()), static_cast<std::uint32_t>(text.size())});
    group_->bytes.append(text);
  };
  say(request_batch::kind::opened, c.peer.address);
  if (!c.certificate.empty()) say(request_batch::kind::certificate, c.certificate);
}

/// Adds whole frames to the group; returns how many bytes they took. May drop the connection.
std::size_t gateway_actor::cut(connection& c, std::string_view bytes) {
  std::size_t at = 0;
  std::uint32_t requests = 0;
  if (c.state == connection::phase::fresh) {  // words are answered however many requests wait
    if (bytes.size() < 4) return 0;
    if (is_four_letter_word(bytes.substr(0, 4))) return take_word(c, bytes);
    if (c.only_word && !find_room(c)) return bytes.size();
    if (hand_over(c, bytes)) return bytes.size();
  }
  if (!c.paused && all_full()) pause(c);
  while (!c.paused && bytes.size() - at >= 4) {
    auto size = static_cast<std::size_t>(static_cast<std::uint32_t>(jute::reader(bytes.substr(at)).i32()));
    if (c.state == connection::phase::fresh && size > options_.max_first_frame)
      return refuse(c, "its first frame is no ConnectRequest"), bytes.size();
    if (size > options_.max_frame) return refuse(c, too_large(size)), bytes.size();
    if (bytes.size() - at - 4 < size) break;
    make_room(size);
    auto frame = bytes.substr(at + 4, size);
    auto op = zk::op::create_session;
    if (c.state == connection::phase::fresh) {
      c.state = connection::phase::open, c.opened = true;
      announce(c);
      c.asked_session = session_of(frame);
    } else {
      op = operation_of(frame);
    }
    group_->items.push_back({c.id, request_batch::kind::frame, static_cast<std::uint32_t>(group_->bytes.size()),
                             static_cast<std::uint32_t>(size)});
    group_->bytes.append(frame);
    at += 4 + size;
    ++requests;
    c.requests.push(loop_.now_us(), op, size);
    ++c.outstanding, ++outstanding_, c.outstanding_bytes += size, outstanding_bytes_ += size;
    if (must_pause(c)) pause(c);
  }
  if (requests) {
    c.stats.received += requests;
    numbers_.packets_received = numbers_.packets_received + requests;
  }
  return at;
}

/// The same for an actor client, whose translator makes any number of requests of one frame.
std::size_t gateway_actor::cut_translated(connection& c, std::string_view bytes) {
  if (c.state == connection::phase::fresh && hand_over(c, bytes)) return bytes.size();
  auto& t = *c.translator;
  std::size_t at = 0;
  std::uint32_t requests = 0;
  if (!c.paused && all_full()) pause(c);
  while (!c.paused) {
    auto frame = t.first_frame(bytes.substr(at));
    if (t.refused()) return refuse_politely(c, t.why()), bytes.size();
    if (frame.empty()) break;
    make_room(frame.size());
    const auto items = group_->items.size(), size = group_->bytes.size();
    const bool fresh = c.state == connection::phase::fresh;
    if (fresh) announce(c);
    const auto first = group_->items.size(), from = group_->bytes.size();
    if (!t.take(frame, c.id, *group_)) {  // nothing of it is carried out
      group_->items.resize(items), group_->bytes.resize(size);
      if (items == 0) group_ = nullptr;
      return refuse_politely(c, t.why()), bytes.size();
    }
    if (fresh) c.state = connection::phase::open, c.opened = true;
    const auto added = group_->items.size() - first, grown = group_->bytes.size() - from;
    if (fresh) c.asked_session = session_of(group_->view(group_->items[first]));
    for (auto i = first; i < group_->items.size(); ++i) {
      const auto request = group_->view(group_->items[i]);
      c.requests.push(loop_.now_us(), fresh ? zk::op::create_session : operation_of(request), request.size());
    }
    at += frame.size();
    requests += static_cast<std::uint32_t>(added);
    c.outstanding += added, outstanding_ += added, c.outstanding_bytes += grown, outstanding_bytes_ += grown;
    if (must_pause(c)) pause(c);
  }
  if (requests) {
    c.stats.received += requests;
    numbers_.packets_received = numbers_.packets_received + requests;
  }
  return at;
}

/// A group that can take so many bytes more.
void gateway_actor::make_room(std::size_t bytes) {
  if (group_ && group_->bytes.size() + bytes > group_limit) send_group();
  if (group_) return;
  group_ = std::make_shared<request_batch>();
  group_->bytes.reserve(std::max<std::size_t>(group_hint_, 4096));
}

/// For the requests of any connection, whatever thread serves it.
bool gateway_actor::no_room() const {
  return outstanding_ + elsewhere_.outstanding >= options_.max_outstanding_total ||
         outstanding_bytes_ + elsewhere_.outstanding_bytes >= options_.max_outstanding_bytes_total;
}

/// While another thread's connections wait, ours get no more than their share: whoever has many requests would fill the room again
/// before the others are awake.
bool gateway_actor::all_full() const {
  if (no_room() || !elsewhere_.waits) return no_room();
  const auto threads = place_.load->threads();
  return outstanding_ >= std::max<std::size_t>(options_.max_outstanding_total / threads, 1) ||
         outstanding_bytes_ >= std::max<std::size_t>(options_.max_outstanding_bytes_total / threads, 1);
}

bool gateway_actor::must_pause(const connection& c) const {
  return c.unanswered() >= options_.max_outstanding || c.outstanding_bytes >= options_.max_outstanding_bytes ||
         c.unsent() >= options_.pause_output || c.expected_output() >= options_.max_expected_output || all_full();
}

void gateway_actor::pause(connection& c) {
  c.paused = true;
  c.paused_ms = loop_.now_ms();
  if (!c.unheard) c.unheard = true, unheard_.push_back(c.id);
  arm(c);
  if (all_full() && !c.waiting) c.waiting = true, waiting_.push_back(c.id);
}

/// Takes up what waits in `in`, and the socket, if no bound stands against it any more. The connection may be gone
/// after.
void gateway_actor::resume_reading(connection& c) {
  if (c.state > connection::phase::open) return;
  if (c.paused) {
    if (c.unanswered() > options_.max_outstanding / 2 || c.outstanding_bytes > options_.max_outstanding_bytes / 2 ||
        c.unsent() > options_.pause_output / 2 || c.expected_output() > options_.max_expected_output / 2)
      return;
    if (all_full()) {
      if (!c.waiting) c.waiting = true, waiting_.push_back(c.id);
      return;
    }
    c.paused = false;
    if (const auto unread_ms = loop_.now_ms() - c.paused_ms; unread_ms >= options_.slow_request_ms)
      stats_.events.add(
          recent_event::kind::session, c.session,
          fmt::format("was not read for {} ms: too many requests without an answer, or replies that its client had "
                      "not taken",
                      unread_ms));
  }
  if (!c.in.empty()) {
    auto id = c.id;
    auto used = c.translator ? cut_translated(c, c.in) : cut(c, c.in);
    if (!find(id) || c.state > connection::phase::open) return;
    c.in.erase(0, used), partial_ -= used;
    if (c.in.empty() && c.in.capacity() > kept_input) std::string().swap(c.in);
    if (partial_ + elsewhere_.partial > options_.max_partial_total)
      return refuse(c, "all connections together sent too much that is not a whole frame");
  }
  arm(c);
}

/// First come, first served, as far as there is room: who fills it again stands behind those that wait already.
void gateway_actor::resume_waiting() {
  for (auto n = waiting_.size(); n > 0 && !all_full(); --n) {
    auto* c = find(waiting_.front());
    waiting_.pop_front();
    if (c) c->waiting = false, resume_reading(*c);
  }
}

void gateway_actor::refuse(connection& c, const std::string& why) {
  log_refusal(c, why);
  drop(c);
}

/// An actor client is told why, unless what it sent shows that it speaks something else.
void gateway_actor::refuse_politely(connection& c, const std::string& why) {
  if (!c.translator->understood()) return refuse(c, why);
  log_refusal(c, why);
  const auto before = c.out.size();
  actor_translator::write_refused(c.out, why);
  unsent_ += c.out.size() - before;
  close_after_flush(c);
}

void gateway_actor::log_refusal(connection& c, const std::string& why) {
  ++stats_.connections_dropped;
  c.end = why;
  c.refused = true;
  if (may_log())
    spdlog::warn(fmt::format("{}: closed {}:{} (session {:#x}): {}", options_.port_name(), c.peer.address, c.peer.port,
                             c.session, why));
}

}  // namespace troupe::gateway
