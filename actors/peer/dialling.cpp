/// How links come and go.

#include <linux/tcp.h>
#include <netinet/in.h>
#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "actors/peer/peer_links.hpp"

namespace troupe::peer {

namespace {

/// It has dialled us, and not shown yet that it is one of us.
bool is_stranger(link::phase p) { return p == link::phase::accepted || p == link::phase::proving; }

/// Where the other end of this link finds us. Not from the list of members: that has another node's address for a wrong id.
std::string own_address(const link& l, std::uint16_t port) {
  sockaddr_storage here{};
  socklen_t size = sizeof here;
  ::getsockname(l.fd.get(), reinterpret_cast<sockaddr*>(&here), &size);
  return endpoint{io::name_of(here).address, port}.text();
}

}  // namespace

void peer_links::on_ready(int, std::uint32_t) {
  sockaddr_storage from{};
  auto fd = listener_.accept(from);
  if (!fd) {
    if (errno != EMFILE && errno != ENFILE && errno != ENOMEM && errno != ENOBUFS) return;
    const std::string why = std::strerror(errno);
    if (problems_.is_news(0, why, loop_.now_ms())) spdlog::error("peer port: " + why);
    loop_.modify(listener_.fd.get(), 0);  // until the next tick: it would be ready all the time
    accept_later_ = true;
    return;
  }
  const auto name = io::name_of(from);
  auto& l = adopt(std::move(fd), 0, fmt::format("{}:{}", name.address, name.port));
  if (!watch(l, EPOLLIN)) return;
  // The oldest goes, not the newcomer: a peer says at once who it is, and the silent ones must not lock it out.
  auto silent = [](auto& l) { return is_stranger(l->state); };
  auto pending = std::count_if(links_.begin(), links_.end(), silent);
  if (static_cast<std::size_t>(pending) > options_.max_handshakes)
    drop(**std::find_if(links_.begin(), links_.end(), silent), "too many connections are waiting for their handshake");
}

link& peer_links::adopt(unique_fd fd, node_id dialed, std::string address) {
  const auto phase = dialed != 0 ? link::phase::connecting : link::phase::accepted;
  io::no_delay(fd.get());
  auto timeout = static_cast<unsigned>(options_.timeout_ms);
  ::setsockopt(fd.get(), IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout, sizeof timeout);  // only an aid: we watch silence too
  auto& l = *links_.emplace_back(std::make_unique<link>(*this, std::move(fd), dialed, phase));
  l.greeting = {dialed, own_address(l, listener_.port), std::move(address)};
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

/// While a name cannot be resolved, the peer is dialed where it was last.
void peer_links::dial(node_id id, std::int64_t now_ms) {
  auto& peer = peers_[id];
  if (peer.dialling || (peer.up && !rules_.doubts_address(id))) return;
  if (peer.resolving) {
    if (!peer.target_name().addresses.empty()) connect_to(peer, {});
    return;
  }
  if (!peer.dial_open) peer.target = rules_.dials().next_address(id, now_ms);
  io::resolve what{id, peer.target.host, peer.target.port, self_};
  if (const auto found = io::look_up(what, true); !found.addresses.empty()) return connect_to(peer, found);
  if (!to_.resolver) to_.resolver = io::spawn_resolver(system());
  peer.resolving = true;
  rules_.dials().on_resolving(id, loop_.now_ms());
  to_.resolver.send(std::move(what));
}

void peer_links::connect_to(peer_state& peer, const io::resolved& found) {
  auto& name = peer.target_name();
  if (!found.addresses.empty()) name.addresses = found.addresses;
  if (peer.dialling || (peer.up && !rules_.doubts_address(peer.target.id))) return;
  const bool without_tls = std::exchange(peer.dial_open, false);
  const auto address = fmt::format("{}:{}", peer.target.host, peer.target.port);
  if (name.addresses.empty()) return on_failed(peer.target.id, address, found.error);
  auto& [where, size] = name.addresses[name.dials++ % name.addresses.size()];
  unique_fd fd(::socket(where.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd || (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&where), size) != 0 && errno != EINPROGRESS)) {
    const int error = errno;
    return on_failed(peer.target.id, address, std::strerror(error), cause_of_errno(error));
  }
  peer.dialling = &adopt(std::move(fd), peer.target.id, address);
  peer.dialling->greeting.dialed_at = peer.target;
  peer.dialling->without_tls = without_tls;
  watch(*peer.dialling, EPOLLOUT);
}

void peer_links::establish(link& l) {
  const auto& said = l.greeting.said;
  const auto& address = l.greeting.peer_address;
  if (rules_.joins(l.greeting)) {
    while (links_.size() > 1)
      drop(*links_[links_.front().get() == &l ? 1 : 0], "this node has no data, and joins another ensemble", true);
    to_.broadcast.send(msg::joined_history{});
  }
  const bool is_listed = find_member(options_.members, said.from) || find_member(options_.configured, said.from);
  if (!is_listed && !peers_.contains(said.from))
    spdlog::warn(fmt::format("node {} ({}) is not a member of the ensemble: it replicates the data, but has no vote",
                             said.from, address));
  auto& peer = peers_[said.from];
  if (peer.up) {
    // A node that reconnects or restarts can arrive before its old connection is known to be closed. But a process that another one
    // has displaced can only come back if both are running.
    const auto former_boot = peer.up->greeting.said.boot;
    const bool is_duplicate = former_boot != said.boot && peer.displaced_boot == said.boot;
    if (former_boot != said.boot) peer.displaced_boot = former_boot;
    auto why = fmt::format("a new connection from {} replaces it", address);
    if (is_duplicate) why += fmt::format("; two nodes have the id {}, so stop one or correct its `id`", said.from);
    drop(*peer.up, why, !is_duplicate);
  }
  if (peer.dialling == &l) peer.dialling = nullptr;
  peer.up = &l;
  peer.target_name().dials = 0;
  l.peer = said.from;
  l.state = link::phase::up;
  rules_.on_connected(l.greeting);
  problems_.forget(l.peer);
  ++stats_.links_up;
  stats_.contacts.set_handshake(l.peer, said.says.known, said.clients);
  spdlog::info(
      fmt::format("peer connection with node {} ({}) is up{}", l.peer, address, l.secured ? ", with TLS" : ""));
  events_.add(fmt::format("is connected to node {}", l.peer));
  to_.election.send(msg::link_state{l.peer, true});
  to_.broadcast.send(msg::link_state{l.peer, true});
  to_.commit.send(msg::peer_release{l.peer, true, said.says, said.ensemble, said.clients});
}

void peer_links::drop(link& l, const std::string& why, bool expected, status::connection_cause cause) {
  const auto was = std::exchange(l.state, link::phase::gone);
  if (was == link::phase::gone) return;
  if (l.fd)
    loop_.unwatch(l.fd.get());
  else if (handshakes_)
    handshakes_->forget(l.number);
  l.fd.reset();
  if (was == link::phase::up)
    on_lost(l, why, expected);
  else if (!l.command_answered && !l.greeting.said.is_probe)
    on_failed(l.peer, l.greeting.peer_address, why, cause);
  auto it = std::find_if(links_.begin(), links_.end(), [&](auto& o) { return o.get() == &l; });
  gone_.push_back(std::move(*it));
  links_.erase(it);
}

/// Both ends close a connection whenever a role ends. If the peer stays away, the finding `node-down` follows.
void peer_links::on_lost(const link& l, const std::string& why, bool expected) {
  peers_[l.peer].up = nullptr;
  rules_.on_connection_lost(l.peer, loop_.now_ms() - l.since_ms, loop_.now_ms());
  --stats_.links_up;
  stats_.contacts.set_problem(l.peer, why);
  to_.commit.send(msg::peer_release{l.peer, false, {}});
  to_.election.send(msg::link_state{l.peer, false});
  to_.broadcast.send(msg::link_state{l.peer, false});
  if (why.empty()) return;
  spdlog::log(expected ? spdlog::level::info : spdlog::level::warn,
              fmt::format("peer connection with node {} ({}) is down: {}", l.peer, l.greeting.peer_address, why));
  events_.add(fmt::format("lost its connection to node {}: {}", l.peer, why));
}

status::connection_cause peer_links::cause_of_errno(int error) {
  return error == ECONNREFUSED ? status::connection_cause::refused : status::connection_cause::other;
}

void peer_links::on_failed(node_id dialed, const std::string& address, const std::string& why,
                           status::connection_cause cause) {
  if (dialed == 0) {
    ++stats_.links_refused;
  } else {
    peers_[dialed].dialling = nullptr;
    rules_.dials().on_dial_failed(dialed, loop_.now_ms());
    if (peers_[dialed].up) {
      stats_.contacts.set_calls_from(dialed, rules_.on_probe_ended(dialed, loop_.now_ms()));
      return;
    }
    stats_.contacts.set_problem(dialed, why, cause);
  }
  if (!problems_.is_news(dialed, why, loop_.now_ms())) return;
  const auto what =
      dialed == 0 ? "peer port: closed " + address : fmt::format("cannot connect to node {} ({})", dialed, address);
  spdlog::log(status::is_other_ensemble(cause) ? spdlog::level::warn : spdlog::level::info, what + ": " + why);
}

}  // namespace troupe::peer
