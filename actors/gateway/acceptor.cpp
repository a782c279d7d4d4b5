/// How connections come and go.

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <cstring>

#include "actors/gateway/connection_id.hpp"
#include "actors/gateway/gateway.hpp"

namespace troupe::gateway {

namespace {

constexpr int accepts_per_turn = 256;  ///< in a storm of connections those that exist are served too

}  // namespace

void gateway_actor::on_ready(int, std::uint32_t) { accept_all(); }

void gateway_actor::accept_all() {
  for (int i = 0; i < accepts_per_turn; ++i) {
    sockaddr_storage from{};
    if (auto fd = listener_.accept(from)) {
      admit(std::move(fd), io::name_of(from));
      continue;
    }
    if (errno == EINTR || errno == ECONNABORTED) continue;
    if (errno == EMFILE || errno == ENFILE) refuse_for_lack_of_descriptors();
    if (errno == ENOMEM || errno == ENOBUFS) {
      const std::string why = std::strerror(errno);
      accept_at_next_tick();
      if (may_log()) spdlog::error(fmt::format("{}: cannot take connections: {}", options_.port_name(), why));
    }
    return;  // nobody else waits; other errors are of a connection that is gone
  }
}

/// The port has moved. Established connections stay.
void gateway_actor::replace_listener(io::listener next) {
  if (listening_) {
    accept_all();  // closing the socket would reset the connections in its queue
    loop_.unwatch(listener_.fd.get());
    loop_.watch(next.fd.get(), EPOLLIN, this);
  }
  listener_ = std::move(next);
}

/// A connection that stays in the queue keeps the listener ready: the loop would spin.
void gateway_actor::accept_at_next_tick() {
  loop_.modify(listener_.fd.get(), 0);
  accept_later_ = true;
}

void gateway_actor::refuse_for_lack_of_descriptors() {
  auto why = errno;
  reserve_.reset();
  // Closed at once: the reserve needs its place.
  sockaddr_storage from{};
  bool refused = static_cast<bool>(listener_.accept(from));
  if (!refused && errno != EAGAIN) accept_at_next_tick();  // somebody else took the place of the reserve
  reserve_.reset(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  if (!refused) return;
  ++stats_.connections_refused;
  if (may_log()) spdlog::error(fmt::format("{}: refused a connection: {}", options_.port_name(), std::strerror(why)));
}

std::string gateway_actor::full(const io::peer_name& peer) const {
  if (connections_ >= options_.max_connections)
    return fmt::format("all {} connections are taken (max-connections)", options_.max_connections);
  const auto per_address = per_address_.find(peer.address);
  const auto here = per_address == per_address_.end() ? 0 : per_address->second;
  if (options_.max_connections_per_address == 0 || here < options_.max_connections_per_address) return {};
  return fmt::format("it has {} already (max-client-connections)", here);
}

void gateway_actor::turn_away(const io::peer_name& peer, const std::string& why) {
  ++stats_.connections_refused;
  if (may_log())
    spdlog::warn(fmt::format("{}: refused a connection from {}: {}", options_.port_name(), peer.address, why));
}

bool gateway_actor::find_room(connection& c) {
  if (const auto why_not = full(c.peer); !why_not.empty()) {
    turn_away(c.peer, why_not);
    drop(c);
    return false;
  }
  c.only_word = false;
  --for_words_;
  ++connections_;
  ++per_address_[c.peer.address];
  return true;
}

connection* gateway_actor::admit(io::descriptor fd, io::peer_name peer, bool every_word, std::string certificate) {
  const auto why_not = is_first() ? full(peer) : std::string();  // the others are given what has a place
  const bool words = options_.spoken == protocol::zookeeper && for_words_ < options_.connections_for_words;
  if (!why_not.empty() && !words) return turn_away(peer, why_not), nullptr;
  io::no_delay(fd.get());
  io::keep_alive(fd.get());  // nobody else misses a client that vanished and whose session lives on at another node
  std::uint32_t slot = static_cast<std::uint32_t>(slots_.size());
  if (free_slots_.empty())
    slots_.emplace_back();
  else
    slot = free_slots_.back(), free_slots_.pop_back();
  const auto actors = options_.spoken == protocol::actors;
  auto id = make_conn_id(next_number_++, place_.thread, slot) | (actors ? actor_port_bit : 0);
  auto c = std::make_unique<connection>(*this, id, std::move(fd), std::move(peer));
  c->only_word = !why_not.empty();
  c->every_word = every_word;
  c->certificate = std::move(certificate);
  if (actors && !every_word)
    c->translator =
        std::make_unique<actor_translator>(actor_translator::limits{options_.max_frame, options_.max_first_frame});
  using namespace std::chrono;
  c->established_ms = duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
  c->events = EPOLLIN;
  c->heard_ms = loop_.now_ms();
  if (!loop_.try_watch(c->fd.get(), c->events, c.get())) {
    const std::string why = std::strerror(errno);
    free_slots_.push_back(slot);
    return turn_away(c->peer, "the kernel cannot watch one more (" + why + "; see fs.epoll.max_user_watches)"), nullptr;
  }
  if (is_first()) {
    ++stats_.connections;
    if (c->only_word) {
      ++for_words_;
    } else {
      ++per_address_[c->peer.address];
      ++connections_;
    }
  }
  slots_[slot] = std::move(c);
  handshakes_.push_back({loop_.now_ms() + patience(connection::phase::fresh), id, connection::phase::fresh});
  return slots_[slot].get();
}

/// How long a connection may be in this state without progress.
std::int64_t gateway_actor::patience(connection::phase p) const {
  return p == connection::phase::fresh       ? options_.handshake_timeout_ms
         : p == connection::phase::lingering ? options_.linger_ms
                                             : options_.close_timeout_ms;
}

connection* gateway_actor::find(conn_id id) {
  auto slot = slot_of(id);
  if (slot >= slots_.size()) return nullptr;
  auto* c = slots_[slot].get();
  return c && c->id == id ? c : nullptr;
}

/// Tells epoll what the connection's state asks for.
void gateway_actor::arm(connection& c) {
  using phase = connection::phase;
  bool read = c.state == phase::lingering || (c.state <= phase::open && !c.paused);
  // A socket with room is ready at once: so an end that it does not show is read in the next turn, as any other.
  const bool write = c.unsent() != 0 || (read && c.has_unread_end());
  std::uint32_t events = (read ? +EPOLLIN : 0) | (write ? +EPOLLOUT : 0);
  if (events == c.events) return;
  loop_.modify(c.fd.get(), events);
  c.events = events;
}

void gateway_actor::close_after_flush(connection& c) {
  leave_session(c);
  c.state = connection::phase::closing;
  partial_ -= c.in.size();
  std::string().swap(c.in);
  closings_.push_back({loop_.now_ms() + patience(c.state), c.id, c.state});
  if (!c.dirty) c.dirty = true, dirty_.push_back(c.id);
}

/// Closing a socket with unread input sends RST, which may destroy the last reply on its way (an expired session's
/// client, which has pipelined requests, would not learn that it has expired): shut our side and read on for a while.
void gateway_actor::linger(connection& c) {
  c.end_tls();
  ::shutdown(c.fd.get(), SHUT_WR);
  c.state = connection::phase::lingering;
  lingerings_.push_back({loop_.now_ms() + patience(c.state), c.id, c.state});
  arm(c);
}

namespace {

/// For `troupe why`.
void remember_end(const connection& c, recent_events& events) {
  constexpr std::size_t telling_bytes = 64 << 10;  // less may be a last reply on its way
  const char* unexplained =
      c.stats.last_op == zk::op::close_session ? "its client closed the session" : "the node ended it";
  auto text = fmt::format("lost its connection from {}:{}: {}", c.peer.address, c.peer.port,
                          c.end.empty() ? unexplained : c.end);
  const bool did_not_read = c.unsent() >= telling_bytes;
  if (did_not_read) text += fmt::format("; its client had not read {} KiB of replies", c.unsent() >> 10);
  events.add(did_not_read || c.refused ? recent_event::kind::mishap : recent_event::kind::session, c.session,
             std::move(text));
}

}  // namespace

/// The commit actor will hear nothing more of the connection; what it had outstanding counts no longer.
void gateway_actor::leave_session(connection& c) {
  outstanding_ -= c.outstanding, outstanding_bytes_ -= c.outstanding_bytes;
  c.outstanding = c.outstanding_bytes = c.held = 0;
  c.requests = {};
  if (!c.opened) return;
  c.opened = false;
  if (c.session != 0) remember_end(c, stats_.events);
  if (!group_) group_ = std::make_shared<request_batch>();
  group_->items.push_back({c.id, request_batch::kind::closed, 0, 0});
}

void gateway_actor::drop(connection& c) {
  leave_session(c);
  c.end_tls();
  unsent_ -= c.unsent();
  if (!is_first()) {
    send(first_, box(departed{place_.thread, c.peer.address}));
  } else if (c.only_word) {
    --for_words_;
    --stats_.connections;
  } else {
    forget_address(c.peer.address);
  }
  forget(c);
}

/// One that counted has its place no longer.
void gateway_actor::forget_address(const std::string& address) {
  auto a = per_address_.find(address);
  if (--a->second == 0) per_address_.erase(a);
  --connections_;
  --stats_.connections;
}

/// What is left of it.
io::descriptor gateway_actor::forget(connection& c) {
  partial_ -= c.in.size();
  loop_.unwatch(c.fd.get());
  auto fd = std::move(c.fd);
  auto slot = static_cast<std::uint32_t>(slot_of(c.id));
  free_slots_.push_back(slot);
  slots_[slot].reset();
  return fd;
}

}  // namespace troupe::gateway
