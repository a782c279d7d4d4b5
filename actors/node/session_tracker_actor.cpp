#include "actors/node/session_tracker_actor.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <utility>

#include "actors/admin/report_sources.hpp"

namespace troupe::actors {

namespace {
/// Ticks come ten times as often.
constexpr std::int64_t late_ms = 1'000;
}  // namespace

session_tracker_actor::session_tracker_actor(caf::actor_config& cfg, caf::execution_unit* host, context_ptr ctx)
    : io::pinned_actor(cfg, host), ctx_(std::move(ctx)), tracker_(ctx_->config.tick_ms) {}

caf::behavior session_tracker_actor::make_behavior() {
  stop_node_on_exception(this, ctx_, "session tracker");
  return {
      [this](boxed<msg::session_changes>& m) {
        if (m->reset) tracker_.clear();
        auto now = ctx_->monotonic_ms();
        for (auto& c : m->list) c.open ? tracker_.opened(c.session, c.timeout_ms, now) : tracker_.closed(c.session);
      },
      [this](boxed<msg::touched>& m) {
        auto now = ctx_->monotonic_ms();
        if (m->from_peer) return tracker_.touch(m->list, now);
        tracker_.touch(m->list, now);
        on_tick(now);
      },
      [this](boxed<msg::report>& m) {
        m->data.sessions = admin::report_sessions(tracker_, ctx_->monotonic_ms(), ctx_->wall_ms());
        const auto asker = m->reply_to ? m->reply_to : ctx_->gateway;
        send(asker, std::move(m));
      },
      [this](boxed<msg::role>& m) {
        role_ = m->what.role;
        if (role_ != commit::role::leading) return tracker_.stop_leading();
        tracker_.start_leading(std::max(ctx_->monotonic_ms(), grace_until_ms_));
      },
      [this](boxed<msg::session_grace>& m) { grace_until_ms_ = m->until_ms; },
  };
}

void session_tracker_actor::on_tick(std::int64_t now_ms) {
  auto before = std::exchange(ticked_ms_, now_ms);
  // A machine was paused, or a process suspended: what clients said meanwhile lies in our sockets. It is heard before
  // the next tick.
  bool stood_still = before != 0 && now_ms - before > late_ms && !waits_;
  waits_ = stood_still;
  if (stood_still)
    ctx_->stats.events.add(recent_event::kind::node, 0,
                           fmt::format("was stalled for {} ms: paused, swapped out, or too busy", now_ms - before));
  if (role_ == commit::role::leading) {
    if (stood_still) return;
    if (auto e = tracker_.expired(now_ms); !e.empty()) {
      for (const auto session : e)
        ctx_->stats.events.add(recent_event::kind::mishap, session,
                               "expired: the leader had received nothing from its client for the session timeout");
      ctx_->stats.sessions_expired += e.size();
      send(ctx_->commit, box(msg::expired{std::move(e)}));
    }
    tracker_.take_touched();
  } else if (role_ == commit::role::following) {
    if (auto t = tracker_.take_touched(); !t.empty()) send(ctx_->broadcast, box(msg::touched{std::move(t), false}));
  }
}

}  // namespace troupe::actors
