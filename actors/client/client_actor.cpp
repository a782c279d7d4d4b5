#include <algorithm>
#include <caf/actor_cast.hpp>
#include <random>

#include "actors/client/errands.hpp"
#include "actors/client/replies.hpp"
#include "actors/client/telling.hpp"
#include "actors/io/boxed.hpp"

namespace troupe::client {

namespace {

constexpr std::int64_t tick_ms = 20;
/// After so many requests of a turn of the loop they are sent: the node works on them while we make the rest. (48 to 128: the same.)
constexpr std::size_t early_output = 64;

std::string random_secret() {
  constexpr int words = 8;
  std::random_device random;
  std::string secret;
  for (int i = 0; i < words; ++i) secret += std::to_string(random()) + " ";
  return secret;
}

machine_options options_of(const client_actor::settings& s) {
  machine_options o;
  o.nodes = s.nodes.size();
  o.names = s.what.nodes;
  o.timeout_ms = static_cast<std::int32_t>(s.what.session_timeout.count());
  o.connect_timeout_ms = s.what.connect_timeout.count();
  o.deadline_ms = s.what.deadline.count() > 0 ? s.what.deadline.count() : -1;
  o.max_requests = s.what.max_requests, o.max_bytes = s.what.max_bytes;
  o.auth = s.what.auth;
  o.seed = s.seed;
  o.sasl = s.what.sasl;
  if (o.sasl) o.nonce_secret = random_secret();
  o.read_only = s.what.read_only;
  o.local_session = s.what.local_session;
  return o;
}

}  // namespace

client_actor::client_actor(caf::actor_config& cfg, io::io_thread* loop, settings s, std::shared_ptr<ending> shared)
    : pinned_actor(cfg, loop),
      loop_(*loop),
      settings_(std::move(s)),
      reply_unit_(settings_.wake == waking::in_place ? loop : nullptr),
      machine_(options_of(settings_), *this),
      resolver_(settings_.resolver),
      ending_(shared ? std::move(shared) : std::make_shared<ending>(settings_.on_end)),
      destinations_(settings_.nodes.size()),
      in_(settings_.what.max_reply) {}

/// What takes several steps: an actor of its own asks us for each, and answers in our place.
template <class R>
auto client_actor::send_on_errand(R r, std::chrono::milliseconds time) {
  if (time.count() <= 0) time = settings_.what.deadline.count() > 0 ? settings_.what.deadline : std::chrono::hours(24);
  return delegate(spawn_errand(system(), caf::actor_cast<caf::actor>(self_), time), std::move(r));
}

/// Handlers are tried in this order, so what is frequent stands first.
template <class... Rs>
caf::behavior client_actor::behavior_for() {
  return {
      [this](const Rs& r) { on_request(r, 0, 0); }...,
      [this](const batch& b) { on_batch(b, 0, 0); },
      unbox([this](boxed<msg::tick>& t) { machine_.on_tick(t->now_ms); },
            [this](boxed<io::resolved>& r) { on_resolved(*r); }, [this](boxed<finished>&) { quit(); }),
      [this](const limited<Rs>& r) { on_request(r.request, r.deadline.count(), r.tag); }...,
      [this](const limited<batch>& b) { on_batch(b.request, b.deadline.count(), b.tag); },
      [this](const cancel& c) { on_cancel(c); },
      [this](upsert& r) { return send_on_errand(std::move(r), {}); },
      [this](ensure_path& r) { return send_on_errand(std::move(r), {}); },
      [this](update& r) { return send_on_errand(std::move(r), {}); },
      [this](limited<upsert>& r) { return send_on_errand(std::move(r.request), r.deadline); },
      [this](limited<ensure_path>& r) { return send_on_errand(std::move(r.request), r.deadline); },
      [this](limited<update>& r) { return send_on_errand(std::move(r.request), r.deadline); },
      [this](const watch_session& w) { on_watch(w); },
      [this](const session_event& report) { on_report(report); },
  };
}

caf::behavior client_actor::make_behavior() {
  self_ = caf::actor_cast<caf::strong_actor_ptr>(this);
  loop_.add_hook(this);
  loop_.subscribe_tick(caf::actor_cast<caf::actor>(this), tick_ms);
  set_down_handler([this](caf::down_msg& d) { on_down(d); });
  // Whoever asks by `send` and does not expect the answer makes CAF send an error back, which by default would end us.
  set_error_handler([](caf::error&) {});
  machine_.start(now_ms());
  return behavior_for<get_data, set_data, create, exists, get_children, remove, multi, call, ask, sync, get_acl,
                      set_acl, subscribe, unsubscribe, multi_read, count_descendants, get_ephemerals, who_am_i,
                      add_auth, close, linearizable<get_data>, linearizable<exists>, linearizable<get_children>,
                      linearizable<get_acl>, linearizable<count_descendants>, linearizable<get_ephemerals>,
                      linearizable<multi_read>>();
}

void client_actor::on_exit() {
  machine_.abandon("the client is shutting down");
  loop_.remove_hook(this);
  loop_.unsubscribe_tick(address());
  if (fd_) hang_up();
  watchers_.clear(), subscribers_.clear(), askers_.clear();
  if (resolver_) send_exit(resolver_, caf::exit_reason::user_shutdown);
  resolver_ = nullptr;
  ending_ = nullptr;
  self_ = nullptr;  // whoever resumes us holds a reference of its own
}

template <class R>
void client_actor::on_request(const R& r, std::int64_t deadline_ms, std::uint64_t tag) {
  take(r, seat(teller_of<R>(), tag), deadline_ms);
}

void client_actor::on_batch(const batch& b, std::int64_t deadline_ms, std::uint64_t tag) {
  auto& mine = *new batch_under_way{seat(nullptr, tag), b.requests.size() + 1, {}};
  mine.answers.results.resize(b.requests.size());
  std::uint32_t part = 0;
  for (auto& r : b.requests)
    std::visit(
        [&](auto& one) {
          take(one, seat_part(part_teller_of<std::decay_t<decltype(one)>>(), mine, part++), deadline_ms);
        },
        r);
  part_done(mine);
}

template <class R>
void client_actor::take(const R& r, ticket who, std::int64_t deadline_ms) {
  auto code = machine_.refusal();
  if constexpr (std::is_same_v<R, close>) {
    if (code == code::too_many) code = 0;  // or the session would live on
    if (machine_.closed() && !std::exchange(closing_, true)) send(this, box(finished{}));  // it had closed by itself
  }
  if (code) {
    auto why =
        code == code::closed ? machine_.why_closed() : "too many requests are outstanding (max_requests, max_bytes)";
    return answer(who, {code, 0, {}, why, 0});
  }
  begin(r, who, deadline_ms);
  if (++unsent_ >= early_output) flush();
}

template <class R>
void client_actor::begin(const R& r, ticket who, std::int64_t deadline_ms) {
  auto now = now_ms();
  if constexpr (std::is_same_v<R, subscribe>) {
    auto id = machine_.subscribe(now, who, deadline_ms, r.path, r.where, r.with_data, r.since);
    if (!r.who) return;
    monitor_once(r.who);
    subscribers_.emplace(id, r.who);
  } else if constexpr (std::is_same_v<R, unsubscribe>) {
    machine_.unsubscribe(now, who, deadline_ms, r.subscription);
    forget_subscriber(r.subscription);
  } else if constexpr (std::is_same_v<R, add_auth>) {
    machine_.authenticate(now, who, deadline_ms, r);
  } else if constexpr (std::is_same_v<R, close>) {
    closing_ = true;
    machine_.close(now, who, deadline_ms);
  } else {
    machine_.ask(now, who, kind_of(r), op_of(r), deadline_ms, [&](jute::writer& w) { encode(w, r); });
  }
}

template <class R>
void client_actor::begin(const linearizable<R>& read, ticket who, std::int64_t deadline_ms) {
  machine_.read_linearizable(now_ms(), who, op_of(read.request), deadline_ms,
                             [&](jute::writer& out) { encode(out, read.request); });
}

void client_actor::on_cancel(const cancel& c) {
  auto who = current_sender();
  auto n = machine_.cancel([&](ticket t) { return askers_[t].tag == c.tag && askers_[t].who == who; });
  auto place = seat(nullptr, 0);
  reply_with(askers_[place], cancelled{n});
  leave(place);
}

void client_actor::on_watch(const watch_session& w) {
  auto place = seat(nullptr, 0);
  reply_with(askers_[place], machine_.session());
  leave(place);
  if (!w.who) return;
  monitor_once(w.who);
  watchers_.push_back(w.who);
  send_to(w.who, machine_.session());
}

/// Each `monitor` adds another one, which `who` keeps: one that subscribes again and again would grow.
void client_actor::monitor_once(const caf::actor& who) {
  demonitor(who);
  monitor(who);
}

void client_actor::on_down(const caf::down_msg& d) {
  std::erase_if(watchers_, [&](auto& w) { return w.address() == d.source; });
  for (auto it = subscribers_.begin(); it != subscribers_.end();) {
    if (it->second.address() != d.source) {
      ++it;
      continue;
    }
    machine_.unsubscribe(now_ms(), nobody, 0, it->first);
    it = subscribers_.erase(it);
  }
}

}  // namespace troupe::client
