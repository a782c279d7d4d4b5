/// How links come and go.

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "actors/peer/hello.hpp"
#include "actors/peer/peer_links.hpp"

namespace troupe::peer {

namespace {

/// It has dialled us, and not shown yet that it is one of us.
bool is_stranger(link::phase p) { return p == link::phase::accepted || p == link::phase::proving; }

}  // namespace

peer_links::peer_state* peer_links::find(node_id id) {
  auto it = std::find_if(peers_.begin(), peers_.end(), [&](auto& p) { return p.who.id == id; });
  return it == peers_.end() ? nullptr : &*it;
}

/// Strangers and dead peers must not fill the log.
bool peer_links::may_log() {
  if (loop_.now_ms() < log_again_ms_) return false;
  log_again_ms_ = loop_.now_ms() + 1'000;
  return true;
}

/// A peer that is down fails every second. Each reason is logged once, and then rarely.
bool peer_links::is_new_problem(node_id peer, const std::string& why) {
  constexpr std::int64_t repeat_ms = 600'000;
  constexpr std::size_t max_problems = 1'000;
  const auto now_ms = loop_.now_ms();
  const auto known = logged_problems_.find({peer, why});
  if ((known != logged_problems_.end() && now_ms < known->second) || !may_log()) return false;
  if (logged_problems_.size() >= max_problems) logged_problems_.clear();
  logged_problems_[{peer, why}] = now_ms + repeat_ms;
  return true;
}

void peer_links::on_ready(int, std::uint32_t) {
  sockaddr_storage from{};
  auto fd = listener_.accept(from);
  if (!fd) {
    if (errno != EMFILE && errno != ENFILE && errno != ENOMEM && errno != ENOBUFS) return;
    if (may_log()) spdlog::error(fmt::format("peer port: {}", std::strerror(errno)));
    loop_.modify(listener_.fd.get(), 0);  // until the next tick: it would be ready all the time
    accept_later_ = true;
    return;
  }
  auto& l = adopt(std::move(fd), 0, link::phase::accepted);
  auto name = io::name_of(from);
  l.address = fmt::format("{}:{}", name.address, name.port);
  if (!watch(l, EPOLLIN)) return;
  // The oldest goes, not the newcomer: a peer says at once who it is, and the silent ones must not lock it out.
  auto silent = [](auto& l) { return is_stranger(l->state); };
  auto pending = std::count_if(links_.begin(), links_.end(), silent);
  if (static_cast<std::size_t>(pending) > options_.max_handshakes)
    drop(**std::find_if(links_.begin(), links_.end(), silent), "too many connections are waiting for their handshake");
}

/// The port has moved. Established links stay.
void peer_links::replace_listener(io::listener next) {
  if (started_ && listener_.fd) loop_.unwatch(listener_.fd.get());
  listener_ = std::move(next);
  if (started_) loop_.watch(listener_.fd.get(), EPOLLIN, this);
}

link& peer_links::adopt(io::descriptor fd, node_id expected, link::phase phase) {
  io::no_delay(fd.get());
  auto timeout = static_cast<unsigned>(options_.timeout_ms);
  ::setsockopt(fd.get(), IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout, sizeof timeout);  // only an aid: we watch silence too
  auto& l = *links_.emplace_back(std::make_unique<link>(*this, std::move(fd), expected, phase));
  l.number = ++last_link_;
  l.since_ms = l.heard_ms = l.sent_ms = loop_.now_ms();
  return l;
}

bool peer_links::watch(link& l, std::uint32_t events) {
  l.events = events;
  if (loop_.try_watch(l.fd.get(), events, &l)) return true;
  l.fd.reset();
  drop(l, "cannot add the connection to epoll; check fs.epoll.max_user_watches");
  return false;
}

/// Without a leader, this node's membership may be older than its file, or the peer may have failed to move. So the dials alternate
/// between the peer's address in the membership and the one in the file.
void peer_links::choose_address(peer_state& p) {
  if (p.dial_open) return;  // the same address again, without TLS
  const auto* configured = in_file(p.who.id);
  const bool differs = configured != nullptr && (configured->host != p.who.host || configured->port != p.who.port);
  p.dials_configured = differs && !p.dials_configured && is_leaderless(loop_.now_ms());
}

const member& peer_links::address_to_dial(const peer_state& p) const {
  return p.dials_configured ? *in_file(p.who.id) : p.who;
}

/// Where names cannot be resolved now, at once or at all, a peer is dialled where it was last.
void peer_links::dial(peer_state& p) {
  if (p.resolving) {
    if (!p.target().addresses.empty()) connect_to(p, {});
    return;
  }
  choose_address(p);
  const auto& to = address_to_dial(p);
  io::resolve what{to.id, to.host, to.port};
  if (auto r = io::look_up(what, true); !r.addresses.empty()) return connect_to(p, r);
  if (!resolver_) resolver_ = io::spawn_resolver(system());
  p.resolving = true, p.dial_at_ms = loop_.now_ms() + options_.max_backoff_ms;
  send(resolver_, box(std::move(what)));
}

void peer_links::connect_to(peer_state& p, const io::resolved& r) {
  auto& target = p.target();
  const auto& to = address_to_dial(p);
  if (!r.addresses.empty()) target.addresses = r.addresses;
  if (p.up || p.dialling) return;
  auto failed = [&](const std::string& why) {
    stats_.others.set_problem(to.id, why);
    if (is_new_problem(to.id, why))
      spdlog::info(fmt::format("cannot connect to node {} ({}:{}): {}", to.id, to.host, to.port, why));
    dial_later(p, p.dial_backoff_ms);
  };
  if (target.addresses.empty()) return failed(r.error);
  auto& [where, size] = target.addresses[target.dials++ % target.addresses.size()];
  io::descriptor fd(::socket(where.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd || (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&where), size) != 0 && errno != EINPROGRESS))
    return failed(std::strerror(errno));
  auto& l = adopt(std::move(fd), p.who.id, link::phase::connecting);
  l.address = fmt::format("{}:{}", to.host, to.port);
  p.dialling = &l;
  watch(l, EPOLLOUT);
}

void peer_links::dial_later(peer_state& p, std::int64_t& backoff_ms) {
  backoff_ms = std::clamp(backoff_ms * 2, options_.min_backoff_ms, options_.max_backoff_ms);
  p.dial_at_ms = loop_.now_ms() + backoff_ms -
                 static_cast<std::int64_t>(random_() % static_cast<std::uint64_t>(backoff_ms / 2 + 1));
}

void peer_links::establish(link& l, node_id from) {
  auto& p = *find(from);
  if (p.up)
    drop(*p.up, fmt::format("a new connection from {} replaces it; if this recurs, two nodes have the id {}", l.address,
                            from));
  if (p.dialling == &l) p.dialling = nullptr;
  p.up = &l;
  p.dial_backoff_ms = 0;
  p.target().dials = 0;
  l.peer = from, l.state = link::phase::up;
  ++stats_.links_up;
  spdlog::info(
      fmt::format("peer connection with node {} ({}) is up{}", from, l.address, l.secured ? ", with TLS" : ""));
  stats_.events.add(recent_event::kind::node, 0, fmt::format("is connected to node {}", from));
  std::erase_if(logged_problems_, [&](const auto& problem) { return problem.first.first == from; });
  report(from, true);
}

/// Both ends close a connection whenever a role ends. If the peer stays away, the finding `node-down` follows.
void peer_links::log_lost_connection(const link& l, const std::string& why, bool expected) {
  if (why.empty()) return;
  spdlog::log(expected ? spdlog::level::info : spdlog::level::warn,
              fmt::format("peer connection with node {} ({}) is down: {}", l.peer, l.address, why));
  stats_.events.add(recent_event::kind::node, 0, fmt::format("lost its connection to node {}: {}", l.peer, why));
}

void peer_links::drop(link& l, const std::string& why, bool expected) {
  auto was = l.state;
  if (was == link::phase::gone) return;
  l.state = link::phase::gone;
  if (l.fd)
    loop_.unwatch(l.fd.get());
  else if (handshakes_)
    handshakes_->forget(l.number);
  l.fd.reset();
  if (auto* p = find(l.peer)) {
    if (p->dialling == &l) p->dialling = nullptr;
    stats_.others.set_problem(l.peer, why);
    if (was == link::phase::up && p->up == &l) {
      p->up = nullptr;
      --stats_.links_up;
      log_lost_connection(l, why, expected);
      report(l.peer, false);
    }
    if (!p->stranger || in_file(l.peer) != nullptr) {
      // Two nodes with the same id take the link from each other for ever: not at full speed. Only a link that lived much
      // longer than we had waited for it makes the next wait short again.
      auto& backoff_ms = was == link::phase::up ? p->link_backoff_ms : p->dial_backoff_ms;
      if (was == link::phase::up && loop_.now_ms() - l.since_ms > std::max(10 * backoff_ms, options_.max_backoff_ms))
        backoff_ms = 0;
      dial_later(*p, backoff_ms);
    }
  }
  if (was != link::phase::up) {
    if (is_stranger(was)) ++stats_.links_refused;
    const auto level = why.starts_with("ensemble id mismatch") ? spdlog::level::warn : spdlog::level::info;
    if (is_new_problem(l.peer, why)) {
      const auto what = is_stranger(was) ? "peer port: closed " + l.address
                                         : fmt::format("cannot connect to node {} ({})", l.peer, l.address);
      spdlog::log(level, fmt::format("{}: {}", what, why));
    }
  }
  auto it = std::find_if(links_.begin(), links_.end(), [&](auto& o) { return o.get() == &l; });
  gone_.push_back(std::move(*it));
  links_.erase(it);
}

}  // namespace troupe::peer
