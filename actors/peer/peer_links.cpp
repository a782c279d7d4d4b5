#include "actors/peer/peer_links.hpp"

#include <spdlog/spdlog.h>
#include <sys/epoll.h>

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <stdexcept>

namespace troupe::peer {

peer_links::peer_links(caf::actor_config& cfg, io::io_thread* loop, io::listener l, options o, node_stats* stats)
    : pinned_actor(cfg, loop),
      loop_(*loop),
      listener_(std::move(l)),
      options_(std::move(o)),
      stats_(*stats),
      level_(options_.ensemble_level),
      random_(static_cast<std::uint32_t>(options_.boot) ^ (options_.self * 2654435761u)) {
  if (options_.heartbeat_ms <= 0 || options_.timeout_ms <= 2 * options_.heartbeat_ms)
    throw std::logic_error("peer-timeout " + std::to_string(options_.timeout_ms) + " ms is not above 2 heartbeats of " +
                           std::to_string(options_.heartbeat_ms) + " ms");
  for (auto& m : options_.members)
    if (m.id != options_.self) peers_.push_back({m});
  for (auto& m : options_.configured)
    if (m.id != options_.self && !find(m.id)) peers_.push_back({.who = m, .stranger = true});
}

caf::behavior peer_links::make_behavior() {
  self_ = caf::actor_cast<caf::strong_actor_ptr>(this);
  // Before the gateway, so that a commit leaves for the followers before its reply leaves for the client.
  loop_.add_first_hook(this);
  // Fine enough for the shortest back-off and for a heartbeat to be at most a quarter late.
  auto tick_ms = std::clamp<std::int64_t>(std::min(options_.heartbeat_ms / 4, options_.min_backoff_ms), 1, 50);
  loop_.subscribe_tick(caf::actor_cast<caf::actor>(this), tick_ms);
  return {
      [this](boxed<msg::peer_send>& m) { send_frames(*m); },
      [this](boxed<msg::tick>& t) { on_tick(t->now_ms); },
      [this](boxed<msg::drop_link>& d) {
        auto* p = find(d->peer);
        if (p && p->up) flush(*p->up);  // the last word may say who leads next
        if (p && p->up) drop(*p->up, {});
      },
      [this](boxed<msg::ensemble_level>& m) { on_level(m->level); },
      [this](boxed<msg::members>& m) { on_members(m->now); },
      [this](boxed<io::resolved>& r) {
        if (auto* p = find(static_cast<node_id>(r->tag))) p->resolving = false, connect_to(*p, *r);
      },
      [this](boxed<io::listener>& l) { replace_listener(std::move(*l)); },
      [this](boxed<msg::client_address>& m) { options_.clients = m->where; },
      [this](boxed<tls::shaken>& s) { on_shaken(*s); },
      [this](boxed<start>& s) { begin(*s); },
      [this](const start& s) { begin(s); },
  };
}

void peer_links::on_exit() {
  loop_.remove_hook(this);
  loop_.unsubscribe_tick(address());
  if (started_ && listener_.fd) loop_.unwatch(listener_.fd.get());
  listener_.close();
  handshakes_ = nullptr;
  for (auto& l : links_)
    if (l->fd) loop_.unwatch(l->fd.get());
  links_.clear(), gone_.clear(), dirty_.clear(), peers_.clear();
  stats_.links_up = 0;
  if (resolver_) send_exit(resolver_, caf::exit_reason::user_shutdown);
  resolver_ = election_ = broadcast_ = commit_ = backup_ = mirror_ = status_ = nullptr;
  self_ = nullptr;  // whoever resumes us holds a reference of its own
}

void peer_links::begin(const start& s) {
  election_ = s.election, broadcast_ = s.broadcast, commit_ = s.commit;
  backup_ = s.backup;
  mirror_ = s.mirror;
  status_ = s.status;
  if (std::exchange(started_, true)) return;
  resolver_ = s.resolver;
  if (options_.certificates)
    handshakes_ = std::make_unique<tls::handshakes>(
        system(), options_.certificates,
        [links = caf::actor_cast<caf::actor>(this)](tls::shaken s) { caf::anon_send(links, box(std::move(s))); });
  if (listener_.fd) loop_.watch(listener_.fd.get(), EPOLLIN, this);
  for (auto& p : peers_)
    if (!p.stranger && p.who.id < options_.self) dial(p);
}

void peer_links::send_frames(const msg::peer_send& m) {
  constexpr auto accepts_backup_frames = level_since("Hello.version: accepts the frames of backup.capnp");
  constexpr auto accepts_status_frames = level_since("Hello.version: accepts the frames of status.capnp");
  for (auto& f : m.frames) {
    if (f.what == msg::channel::backup || f.what == msg::channel::status || f.what == msg::channel::mirror) {
      const auto needed = f.what == msg::channel::status ? accepts_status_frames : accepts_backup_frames;
      std::vector<node_id> receivers;  // sending may drop a link, and its peer with it
      for (const auto& p : peers_)
        if (p.up && p.up->level >= needed) receivers.push_back(p.who.id);
      for (const auto to : receivers) send_frame(to, f.what, f.body);
    } else {
      send_frame(f.to, f.what, f.body);
    }
  }
}

void peer_links::send_frame(node_id to, msg::channel what, const shared_bytes& body) {
  auto* p = find(to);
  if (!p || !p->up) return;
  p->up->out.push(static_cast<kind>(what), body);
  touch(*p->up);
  if (p->up->out.waiting() > options_.max_output) flush(*p->up);
  if (p->up && p->up->out.waiting() > options_.max_output)
    drop(*p->up, "the peer reads too slowly, and the send queue is full");
}

void peer_links::touch(link& l) {
  if (!std::exchange(l.dirty, true)) dirty_.push_back(&l);
}

void peer_links::before_wait() {
  auto list = std::move(dirty_);
  dirty_.clear();
  for (auto* l : list) {
    l->dirty = false;
    if (l->state != link::phase::gone) flush(*l);
  }
  gone_.clear();
}

void peer_links::flush(link& l) {
  auto n = l.flush();
  if (n < 0) return drop(l, l.secured ? l.why() : "a write to the socket failed");
  if (n > 0) l.sent_ms = loop_.now_ms(), stats_.link_bytes_sent += static_cast<std::uint64_t>(n);
  std::uint32_t events = l.out.empty() ? +EPOLLIN : EPOLLIN | EPOLLOUT;
  if (events != l.events) loop_.modify(l.fd.get(), l.events = events);
}

void peer_links::on_tick(std::int64_t now_ms) {
  for (std::size_t i = 0; i < links_.size();) {
    auto& l = *links_[i];
    if (l.state == link::phase::up) {
      if (now_ms - l.heard_ms > options_.timeout_ms)
        drop(l, fmt::format("nothing was received for {} ms (peer-timeout)", now_ms - l.heard_ms));
      else if (now_ms - l.sent_ms >= options_.heartbeat_ms && l.out.empty())
        l.out.push(kind::heartbeat, {}), touch(l);
    } else if (now_ms - l.since_ms > options_.handshake_timeout_ms) {
      drop(l, "the connection or its handshake timed out");
    }
    if (l.state != link::phase::gone) ++i;  // drop takes it out of links_
  }
  // The links share the bytes of each proposal, so the longest queue contains the others.
  std::size_t longest_queue_bytes = 0;
  for (const auto& l : links_) longest_queue_bytes = std::max(longest_queue_bytes, l->out.waiting());
  stats_.resources.peer_output_bytes = longest_queue_bytes;
  if (!started_) return;
  if (led_ms_ == 0 || stats_.role != node_stats::role_is::looking) led_ms_ = now_ms;
  if (std::exchange(accept_later_, false)) loop_.modify(listener_.fd.get(), EPOLLIN);
  for (auto& p : peers_) {
    if (p.up || p.linked_ms == 0) p.linked_ms = now_ms;
    if (is_ours_to_dial(p, now_ms) && !p.up && !p.dialling && now_ms >= p.dial_at_ms) dial(p);
  }
}

/// The larger id calls the smaller one. One that does not call may not know of us, or not where we are now.
bool peer_links::is_ours_to_dial(const peer_state& p, std::int64_t now_ms) const {
  if (p.stranger) return is_leaderless(now_ms) && in_file(p.who.id) != nullptr;
  return p.who.id < options_.self || is_stranger_ || now_ms - p.linked_ms > options_.call_all_after_ms;
}

/// For longer than an election takes.
bool peer_links::is_leaderless(std::int64_t now_ms) const {
  return led_ms_ != 0 && now_ms - led_ms_ > options_.call_all_after_ms;
}

const member* peer_links::in_file(node_id id) const {
  const auto& all = options_.configured;
  const auto found = std::find_if(all.begin(), all.end(), [&](auto& m) { return m.id == id; });
  return found == all.end() ? nullptr : &*found;
}

void peer_links::on_members(const zab::membership& now) {
  take_membership(options_, now);
  is_stranger_ = !now.find(options_.self);
  for (auto& m : now.members) {
    if (m.id == options_.self) continue;
    auto* known = find(m.id);
    if (!known) known = &peers_.emplace_back();
    if (known->who.host != m.address.host || known->who.port != m.address.port) {
      known->listed = {};
      if (known->who.port != 0) known->duplicates.on_moved();
    }
    known->who = {m.id, m.address.host, m.address.port};
    known->stranger = false;
  }
  for (auto& p : peers_) p.stranger = !now.find(p.who.id);
  std::erase_if(peers_,
                [&](auto& p) { return p.stranger && !in_file(p.who.id) && !p.up && !p.dialling && !p.resolving; });
}

void peer_links::tell_release(node_id peer, bool up, const hello_result& said) {
  if (commit_) send(commit_, box(msg::peer_release{peer, up, said.says, said.ensemble, said.clients}));
}

void peer_links::on_level(level_t level) {
  level_ = level;
  for (std::size_t i = 0; i < links_.size();) {
    auto& l = *links_[i];
    if (l.state == link::phase::up && l.level < level)
      drop(l,
           fmt::format("its release supports feature level {}, but the ensemble is now at level {}", l.level, level));
    else
      ++i;  // drop takes it out of links_
  }
}

void peer_links::report(node_id peer, bool up) {
  if (!up) tell_release(peer, false, {});
  send(election_, box(msg::link_state{peer, up}));
  send(broadcast_, box(msg::link_state{peer, up}));
}

caf::actor spawn_peer_links(caf::actor_system& system, io::io_thread& loop, io::listener l, options o,
                            node_stats& stats) {
  return system.spawn<peer_links>(&loop, std::move(l), std::move(o), &stats);
}

}  // namespace troupe::peer
