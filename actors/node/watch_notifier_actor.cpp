#include "actors/node/watch_notifier_actor.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/gateway/connection_id.hpp"

namespace troupe::actors {

watch_notifier_actor::watch_notifier_actor(caf::actor_config& cfg, caf::execution_unit* host, context_ptr ctx,
                                           watch::subscription_limits limits)
    : io::pinned_actor(cfg, host), ctx_(std::move(ctx)), notifier_({}, limits) {}

caf::behavior watch_notifier_actor::make_behavior() {
  stop_node_on_exception(this, ctx_, "watch notifier");
  return {
      [this](boxed<stream_batch>& in) {
        auto out = begin_step();
        notifier_.step(std::move(*in), out);
        dispatch(std::move(out));
      },
      [this](boxed<msg::past_records>& m) {
        auto out = begin_step();
        notifier_.on_past_records(std::move(*m), out);
        dispatch(std::move(out));
      },
      [this](boxed<msg::tenant_limits>& m) { notifier_.set_tenant_limits(m->list); },
      [this](boxed<msg::drained>& m) {
        auto out = begin_step();
        notifier_.on_drained(m->conn, out);
        dispatch(std::move(out));
      },
      [this](boxed<msg::report>& m) {
        if (m->data.what == admin::query::watches) {
          listings_.push_back({m, admin::watches_collector(std::move(m->sessions))});
          return turn_.ask(*this);
        }
        admin::report_watches(m->data, notifier_, m->sessions);
        answer(std::move(m));
      },
      [this](turn_atom) {
        turn_.begin();
        collect_listing();
        auto out = begin_step();
        notifier_.take_turns(out);
        dispatch(std::move(out));
      },
  };
}

delivery_batch watch_notifier_actor::begin_step() {
  notifier_.begin_step(ctx_->config.step_work);
  const auto& meters = ctx_->stats.resources;
  notifier_.limit_memory({meters.watch_limit_bytes, meters.restored_watch_limit_bytes});
  return {};
}

void watch_notifier_actor::answer(boxed<msg::report> report) {
  const auto asker = report->reply_to ? report->reply_to : ctx_->gateway;
  send(asker, std::move(report));
}

/// A listing has a budget of its own, so that neither it nor the clients starve the other.
void watch_notifier_actor::collect_listing() {
  if (listings_.empty()) return;
  auto& first = listings_.front();
  if (!first.collector.collect(notifier_, ctx_->config.step_work, first.report->data.watches)) return;
  answer(std::move(first.report));
  listings_.pop_front();
}

void watch_notifier_actor::deliver(delivery_batch&& out) {
  if (out.items.empty()) return;
  if (ctx_->actor_gateway || !ctx_->more_gateways.empty()) return deal_out(std::move(out));
  send(ctx_->gateway, box(std::move(out)));
}

/// To each gateway its own connections' items, in their order. The bytes are for all: nobody writes in them.
void watch_notifier_actor::deal_out(delivery_batch&& out) {
  const auto threads = 1 + ctx_->more_gateways.size();
  const auto place_of = [&](conn_id c) { return gateway::io_thread_of(c) + (on_actor_port(c) ? threads : 0); };
  const auto gateway_at = [&](std::size_t place) -> const caf::actor& {
    const bool actors = place >= threads;
    const auto thread = actors ? place - threads : place;
    if (thread == 0) return actors ? ctx_->actor_gateway : ctx_->gateway;
    return (actors ? ctx_->more_actor_gateways : ctx_->more_gateways)[thread - 1];
  };
  const auto first = place_of(out.items.front().conn);
  const bool is_for_one =
      std::all_of(out.items.begin(), out.items.end(), [&](const auto& i) { return place_of(i.conn) == first; });
  if (is_for_one) return send(gateway_at(first), box(std::move(out)));
  dealt_.resize(2 * threads);
  for (const auto& i : out.items) dealt_[place_of(i.conn)].push_back(i);
  const auto bytes = std::make_shared<const std::string>(std::move(out.bytes));
  for (std::size_t place = 0; place < dealt_.size(); ++place) {
    if (dealt_[place].empty()) continue;
    send(gateway_at(place), box(msg::dealt_deliveries{bytes, std::exchange(dealt_[place], {})}));
  }
}

void watch_notifier_actor::dispatch(delivery_batch&& out) {
  auto& s = ctx_->stats;
  s.watch_count = notifier_.watch_count();
  admin::publish_fired_watches(s.dashboard, notifier_);
  s.watched_paths = notifier_.watched_paths();
  s.watching_connections = notifier_.watching_connections();
  deliver(std::move(out));
  auto& meters = ctx_->stats.resources;
  meters.watch_bytes = notifier_.watch_bytes();
  meters.event_bytes = notifier_.event_bytes();
  meters.watches_refused = notifier_.watches_refused();
  report_tenant_refusals();
  auto wants = notifier_.take_wants();
  for (auto& r : wants.reads) send(ctx_->commit, box(msg::read_past_records{r, ctx_->config.chunk_bytes}));
  if (!wants.states.empty()) send(ctx_->commit, box(msg::states_wanted{std::move(wants.states)}));
  if (wants.turn || !listings_.empty()) turn_.ask(*this);
}

void watch_notifier_actor::report_tenant_refusals() {
  for (const auto& line : notifier_.take_tenant_refusals()) {
    ++ctx_->stats.tenants.closed_for_watches;
    if (ctx_->monotonic_ms() < log_again_ms_) continue;  // clients must not fill the log
    log_again_ms_ = ctx_->monotonic_ms() + 1'000;
    spdlog::warn(line);
  }
}

}  // namespace troupe::actors
