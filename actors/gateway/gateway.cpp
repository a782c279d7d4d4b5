#include "actors/gateway/gateway.hpp"

#include <fcntl.h>
#include <linux/sockios.h>
#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <caf/actor_cast.hpp>
#include <cerrno>
#include <stdexcept>
#include <utility>

#include "actors/gateway/connection_id.hpp"
#include "actors/gateway/slow_request.hpp"
#include "cluster/commit/operation_table.hpp"

namespace troupe::gateway {

namespace {

constexpr std::size_t kept_output = 256 << 10;  ///< an empty buffer with more capacity than this is given back
constexpr std::size_t idle_output = 16 << 10;   ///< the same when some time has passed
constexpr std::size_t swept = 1'000;            ///< connections a tick that are looked at for that
constexpr std::size_t max_slow_events = 100;    ///< a second
constexpr std::int64_t tick_ms = 250;           ///< how late a deadline may be noticed

/// What ZooKeeper's `updatelatency` is about: operations that become transactions.
bool is_update(zk::op op) {
  static const auto answers = [] {  // asked for each reply
    std::array<bool, 128> all{};
    for (std::size_t i = 0; i < all.size(); ++i) {
      const auto by = commit::about(static_cast<zk::op>(i)).by;
      all[i] = by == commit::service::change || by == commit::service::multi;
    }
    return all;
  }();
  const auto number = static_cast<std::int32_t>(op);
  if (number < 0) return op == zk::op::create_session || op == zk::op::close_session;
  return static_cast<std::size_t>(number) < answers.size() && answers[static_cast<std::size_t>(number)];
}

}  // namespace

gateway_actor::gateway_actor(caf::actor_config& cfg, io::io_thread* loop, io::listener l, options o, node_stats* stats,
                             gateway_place place)
    : pinned_actor(cfg, loop),
      loop_(*loop),
      listener_(std::move(l)),
      options_(std::move(o)),
      stats_(*stats),
      numbers_(stats->of_clients.at(place.thread)),
      place_(std::move(place)),
      reserve_(::open("/dev/null", O_RDONLY | O_CLOEXEC)),
      scratch_(std::make_unique_for_overwrite<char[]>(scratch_size)) {
  if (options_.max_connections == 0 || options_.max_connections + options_.connections_for_words > max_slots)
    throw std::logic_error("max_connections " + std::to_string(options_.max_connections) + " is 0 or more than slots");
  if (options_.max_frame > group_limit)
    throw std::logic_error("max_frame " + std::to_string(options_.max_frame) + " is over " +
                           std::to_string(group_limit));
}

caf::behavior gateway_actor::make_behavior() {
  self_ = caf::actor_cast<caf::strong_actor_ptr>(this);
  loop_.add_hook(this);
  loop_.subscribe_tick(caf::actor_cast<caf::actor>(this), tick_ms);
  return {
      [this](boxed<delivery_batch>& b) { deliver(b->bytes, b->items); },
      [this](boxed<msg::dealt_deliveries>& d) { deliver(*d->bytes, d->items); },
      [this](boxed<msg::tick>& t) { on_tick(t->now_ms); },
      [this](boxed<msg::role>& r) { on_role(r->what); },
      [this](boxed<adopted>& a) { adopt(*a); },
      [this](boxed<io::listener>& l) { replace_listener(std::move(*l)); },
      [this](boxed<departed>& d) { on_departed(*d); },
      [this](boxed<msg::report>& r) { on_report(*r); },
      [this](boxed<survey>& s) { on_survey(std::move(s)); },
      [this](boxed<start>& s) { begin(*s); },
      [this](const start& s) { begin(s); },
  };
}

void gateway_actor::on_exit() {
  loop_.remove_hook(this);
  loop_.unsubscribe_tick(address());
  if (listening_) loop_.unwatch(listener_.fd.get());
  listener_.close();
  for (auto& c : slots_)
    if (c) loop_.unwatch(c->fd.get());
  slots_.clear();
  if (is_first()) stats_.connections -= connections_ + for_words_;
  connections_ = 0;
  for_words_ = 0;
  outstanding_ = 0, tell_outstanding();
  commit_ = first_ = nullptr;
  others_.clear();
  self_ = nullptr;  // whoever resumes us holds a reference of its own
}

void gateway_actor::begin(const start& s) {
  commit_ = s.commit;
  others_ = s.others;
  first_ = s.first;
  passed_on_.assign(others_.size(), 0);
  if (listening_ || !listener_.fd) return;
  leaderless_since_us_ = loop_.now_us();
  loop_.watch(listener_.fd.get(), EPOLLIN, this);
  listening_ = true;
}

void gateway_actor::on_role(const zab::role_change& now) {
  const bool serves = now.role != commit::role::looking;
  if (serves && leaderless_since_us_ != 0) {
    stats_.without_leader.add(static_cast<std::uint64_t>(loop_.now_us() - leaderless_since_us_));
    leaderless_since_us_ = 0;
  } else if (!serves && leaderless_since_us_ == 0) {
    ++stats_.looking_count;
    leaderless_since_us_ = loop_.now_us();
  }
  stats_.role = now.role == commit::role::leading ? node_stats::role_is::leading
                : serves                          ? node_stats::role_is::following
                                                  : node_stats::role_is::looking;
  stats_.epoch = now.epoch;
  stats_.leader = now.leader;
  stats_.leading_since_ms = loop_.now_ms();
}

bool gateway_actor::may_log() {
  if (loop_.now_ms() < log_again_ms_) return false;
  log_again_ms_ = loop_.now_ms() + 1'000;
  return true;
}

void gateway_actor::deliver(const std::string& bytes, const pieces& items) {
  options_.spoken == protocol::actors ? deliver_translated(bytes, items) : deliver_plain(bytes, items);
  tell_outstanding();
}

void gateway_actor::deliver_plain(const std::string& bytes, const pieces& items) {
  auto now_us = io::io_thread::clock_us();
  for (auto& item : items) {
    auto* c = find(item.conn);
    if (!c || c->state != connection::phase::open) continue;  // closed meanwhile
    std::string_view piece{bytes.data() + item.at, item.size};
    c->out.append(piece);
    c->largest = std::max(c->largest, piece.size());
    unsent_ += piece.size();
    if (!c->dirty) c->dirty = true, dirty_.push_back(c->id);
    if (!piece.empty()) numbers_.packets_sent = numbers_.packets_sent + 1, ++c->stats.sent;
    if (item.is_reply) take_reply(*c, piece, now_us);
    if (item.paced) c->paced_by = current_sender();
    if (item.close) {
      close_after_flush(*c);
      continue;
    }
    if (too_far_behind(*c)) {
      flush(*c);  // perhaps the socket takes it
      c = find(item.conn);
      if (c && too_far_behind(*c)) refuse(*c, "does not read its replies");
    }
  }
}

/// The same for actor clients: what a batch holds for one of them leaves in as few frames as possible.
void gateway_actor::deliver_translated(const std::string& bytes, const pieces& items) {
  auto now_us = io::io_thread::clock_us();
  for (auto& item : items) {
    auto* c = find(item.conn);
    if (!c || c->state != connection::phase::open) continue;  // closed meanwhile
    if (item.held) {
      settle(*c, now_us, 0), ++c->held;
      continue;
    }
    std::string_view piece{bytes.data() + item.at, item.size};
    if (!piece.empty()) {
      if (!c->translator->anything()) translated_.push_back(c->id);
      c->translator->collect(piece);
      numbers_.packets_sent = numbers_.packets_sent + 1, ++c->stats.sent;
    }
    if (item.is_reply) take_reply(*c, piece, now_us);
    if (item.paced) c->paced_by = current_sender();
    if (!item.close) continue;
    write_frames(*c);
    if ((c = find(item.conn)) && c->state == connection::phase::open) close_after_flush(*c);
  }
  for (auto id : translated_)
    if (auto* c = find(id)) write_frames(*c);
  translated_.clear();
}

/// Writes what a connection's translator has collected. The connection may be closing or gone after.
void gateway_actor::write_frames(connection& c) {
  auto id = c.id;
  while (c.state == connection::phase::open && c.translator->anything()) {
    auto before = c.out.size();
    c.translator->write_frame(c.out);
    c.largest = std::max(c.largest, c.out.size() - before);
    unsent_ += c.out.size() - before;
    if (!c.dirty) c.dirty = true, dirty_.push_back(id);
    if (!too_far_behind(c)) continue;
    flush(c);  // perhaps the socket takes it
    if (!find(id)) return;
    if (c.state == connection::phase::open && too_far_behind(c)) return refuse(c, "does not read its replies");
  }
  c.translator->forget_collected();  // views into a batch that is about to go
}

bool gateway_actor::too_far_behind(const connection& c) const {
  const auto one_reply = std::min(c.largest, c.unsent());
  if (c.unsent() - one_reply > options_.max_output) return true;
  const auto of_all = unsent_ - one_reply + elsewhere_.unsent;
  if (of_all <= options_.max_output_total) return false;
  // Thousands may each keep one large reply, and stay below pause_output.
  const bool is_far_past = of_all > options_.max_output_total + options_.max_output_total / 2;
  return c.unsent() > (is_far_past ? options_.pause_output / 16 : options_.pause_output);
}

void gateway_actor::tell_outstanding() {
  numbers_.outstanding = numbers_.outstanding + outstanding_ - told_outstanding_;
  told_outstanding_ = outstanding_;
}

/// The node is done with the connection's first request.
void gateway_actor::settle(connection& c, std::int64_t now_us, zxid_t zxid) {
  if (c.requests.empty()) throw std::logic_error("a reply without a request on connection " + std::to_string(c.id));
  const auto request = c.requests.pop();
  --c.outstanding, --outstanding_;
  c.outstanding_bytes -= request.bytes, outstanding_bytes_ -= request.bytes;
  auto us = static_cast<std::uint64_t>(std::max<std::int64_t>(now_us - request.arrived_us, 0));
  numbers_.on_latency(us);
  (is_update(request.op) ? numbers_.updates : numbers_.reads).add(us);
  numbers_.operations.add(request.op);
  if (us >= static_cast<std::uint64_t>(options_.slow_request_ms) * 1000) name_slow(c, request, now_us, zxid);
  c.stats.last_op = request.op;
  auto& s = c.stats;
  s.latency_min_us = std::min(s.latency_min_us, us), s.latency_max_us = std::max(s.latency_max_us, us);
  s.latency_sum_us += us, ++s.latency_count, s.latency_last_us = us;
}

/// In the log one a second; for `troupe why` more, but not all of the thousands that a lost leader delays.
void gateway_actor::name_slow(const connection& c, const unanswered_requests::request& request, std::int64_t now_us,
                              zxid_t zxid) {
  const bool may_log = loop_.now_ms() >= name_slow_again_ms_;
  if (may_log) {
    name_slow_again_ms_ = loop_.now_ms() + 1'000;
    slow_since_ = 0;
  }
  if (++slow_since_ > max_slow_events) return;
  auto text = fmt::format("{} (operation {}) of {}:{} (session {:#x}) was answered after {} ms",
                          commit::about(request.op).word, static_cast<std::int32_t>(request.op), c.peer.address,
                          c.peer.port, static_cast<std::uint64_t>(c.session), (now_us - request.arrived_us) / 1000);
  if (zxid != 0 && is_update(request.op)) {
    const auto stages = stages_of(zxid, request.arrived_us, now_us, stats_.written, stats_.committed);
    text += fmt::format(", zxid {:#x}{}{}", zxid, stages.empty() ? "" : ": ", stages);
  }
  if (may_log) spdlog::warn(fmt::format("{}: {}", options_.port_name(), text));
  stats_.events.add(recent_event::kind::slow_request, c.session, std::move(text));
}

void gateway_actor::take_reply(connection& c, std::string_view piece, std::int64_t now_us) {
  jute::reader r(piece);
  r.i32();
  const bool connects = c.session == 0;
  // ReplyHeader: xid, zxid, err.
  const auto xid = connects ? 0 : r.i32();
  const auto zxid = connects ? 0 : r.i64();
  const auto error = connects ? 0 : r.i32();
  if (c.held)
    --c.held;  // settled when it was held
  else
    settle(c, now_us, error == 0 ? zxid : 0);
  c.reply_bytes = std::max(piece.size(), c.reply_bytes - c.reply_bytes / 64);
  numbers_.responses.add(static_cast<std::int64_t>(piece.size()));
  auto& s = c.stats;
  s.last_response_ms = now_us / 1000;
  if (connects) return on_connected(c, r);
  if (xid > 0) s.last_xid = xid;  // those of pings and the like are no request's own
  if (zxid > 0) s.last_zxid = zxid;
  if (error == static_cast<std::int32_t>(zk::err::auth_failed)) ++stats_.auth_failures;
}

/// ConnectResponse: protocolVersion, timeOut, sessionId.
void gateway_actor::on_connected(connection& c, jute::reader& response) {
  response.i32();
  c.timeout_ms = response.i32();
  c.session = response.i64();
  const auto from = fmt::format("{}:{}", c.peer.address, c.peer.port);
  if (c.timeout_ms > 0) {
    stats_.events.add(
        recent_event::kind::session, c.session,
        fmt::format("{} from {}, timeout {} ms", c.asked_session != 0 ? "came back" : "began", from, c.timeout_ms));
  } else if (c.asked_session != 0) {
    stats_.events.add(recent_event::kind::session, c.asked_session,
                      "its client came back from " + from + " and was told that the session has expired");
  }
}

void gateway_actor::after_events() { send_group(); }

void gateway_actor::before_wait() {
  if (place_.load) look_at_others();
  if (!waiting_.empty()) resume_waiting();
  flushing_.swap(dirty_);
  for (auto id : flushing_)
    if (auto* c = find(id)) c->dirty = false, flush(*c);
  flushing_.clear();
  send_group();
  if (place_.load) tell_others();
}

void gateway_actor::send_group() {
  if (!group_) return;
  group_hint_ = group_->bytes.size();
  tell_outstanding();
  send(commit_, boxed<request_batch>{std::move(group_)});
  group_ = nullptr;
}

void gateway_actor::flush(connection& c) {
  while (c.unsent()) {
    auto n = c.send_some();
    if (n < 0) {
      if (errno == EINTR) continue;
      if (errno != EAGAIN && errno != EWOULDBLOCK) {
        c.end = c.why_broken();
        return drop(c);
      }
      break;
    }
    unsent_ -= static_cast<std::size_t>(n);
    numbers_.bytes_sent = numbers_.bytes_sent + static_cast<std::uint64_t>(n);
  }
  if (!c.unsent()) {
    c.out.clear(), c.out_at = 0;
    c.largest = 0;
    if (c.out.capacity() > kept_output) std::string().swap(c.out);
    if (c.state == connection::phase::closing) return linger(c);
  } else if (c.out_at >= kept_output && c.out_at >= c.unsent()) {  // no more is moved than was sent
    const auto gone = c.out_at / 8 * 8;  // frames of actor clients are built in place, where words begin
    c.out.erase(0, gone), c.out_at -= gone;
  }
  if (c.paced_by && c.unsent() <= options_.pause_output / 2)
    send(caf::actor_cast<caf::actor>(std::exchange(c.paced_by, nullptr)), box(msg::drained{c.id}));
  arm(c);
  if (c.paused) resume_reading(c);
}

void gateway_actor::on_tick(std::int64_t now_ms) {
  if (std::exchange(accept_later_, false)) loop_.modify(listener_.fd.get(), EPOLLIN);
  for (auto* list : {&handshakes_, &closings_, &lingerings_})
    while (!list->empty() && list->front().due_ms <= now_ms) {
      auto d = list->front();
      list->pop_front();
      auto* c = find(d.conn);
      if (!c || c->state != d.state) continue;
      // Late because we do not read it, or because its link is slow: what it was sent is still arriving.
      if (d.state == connection::phase::fresh ? c->paused : takes_output(*c) && !has_all(*c)) {
        list->push_back({now_ms + patience(d.state), d.conn, d.state});
        continue;
      }
      if (d.state == connection::phase::fresh)
        c->translator ? refuse_politely(*c, "sent no whole Hello in time")
                      : refuse(*c, "sent no whole ConnectRequest in time");
      else
        drop(*c);
    }
  vouch_for_unheard();
  give_back_buffers();
}

/// Of connections that once got something large and have little to do since: there may be tens of thousands.
void gateway_actor::give_back_buffers() {
  for (auto n = std::min(swept, slots_.size()); n > 0; --n) {
    if (++sweep_at_ >= slots_.size()) sweep_at_ = 0;
    auto* c = slots_[sweep_at_].get();
    if (!c) continue;
    if (c->out.empty() && c->out.capacity() > idle_output) std::string().swap(c->out);
    if (c->in.empty() && c->in.capacity() > idle_output) std::string().swap(c->in);
    c->requests.give_back();
  }
}

/// Whether the client has taken anything since the last look.
bool gateway_actor::takes_output(connection& c) {
  int on_its_way = 0;  // the kernel's buffer holds megabytes: minutes of a slow link
  if (::ioctl(c.fd.get(), SIOCOUTQ, &on_its_way) != 0) return false;
  const auto taken = c.sent - static_cast<std::uint64_t>(on_its_way);
  return std::exchange(c.taken, taken) != taken;
}

/// As of the last look.
bool gateway_actor::has_all(const connection& c) { return c.taken == c.sent && c.unsent() == 0; }

/// A connection that is paused has its pings unread, for as long as a slow link needs for its replies: its session must
/// not expire meanwhile. Who has taken bytes since the last tick is alive, and so is who has taken all and waits for us.
void gateway_actor::vouch_for_unheard() {
  std::erase_if(unheard_, [&](conn_id id) {
    auto* c = find(id);
    if (!c) return true;
    if (!c->paused || c->state != connection::phase::open) return c->unheard = false, true;
    if (!takes_output(*c) && !has_all(*c)) return false;
    make_room(0);
    group_->items.push_back({c->id, request_batch::kind::alive, 0, 0});
    return false;
  });
}

caf::actor spawn_gateway(caf::actor_system& system, io::io_thread& loop, io::listener l, options o, node_stats& stats) {
  return system.spawn<gateway_actor>(&loop, std::move(l), std::move(o), &stats, gateway_place{});
}

}  // namespace troupe::gateway
