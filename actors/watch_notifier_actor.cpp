#include "actors/watch_notifier_actor.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/gateway/connection_id.hpp"

namespace troupe::actors {

watch_notifier_actor::watch_notifier_actor(caf::actor_config& cfg, caf::execution_unit* host,
                                           notifier_settings settings, const environment& env, notifier_stats& stats,
                                           event_log events)
    : isolated_actor(cfg, host, "watch notifier"),
      settings_(settings),
      env_(env),
      stats_(stats),
      events_(events),
      notifier_(settings.subscriptions) {}

caf::behavior watch_notifier_actor::make_behavior() {
  return inbox::receive(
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
      [this](boxed<msg::watch_limits>& m) {
        notifier_.limit_memory({m->new_bytes, m->restored_bytes});
      },
      [this](boxed<msg::free_memory>& free) { notifier_.on_pool(free->pool, free->left_bytes); },
      [this](boxed<msg::tick>&) {
        watch_memory_.on_tick(to_.resources, notifier_.watch_bytes());
        event_memory_.on_tick(to_.resources, notifier_.event_bytes());
        unsent_memory_.on_tick(to_.resources, notifier_.count_unsent_bytes());
        if (top_watcher_searches_.is_due(env_.monotonic_ms())) stats_.top_watcher.set(notifier_.find_top_watcher());
        log_refused_watches();
      },
      [this](boxed<msg::turn>&) {
        turn_.begin();
        collect_listing();
        auto out = begin_step();
        notifier_.take_turns(out);
        dispatch(std::move(out));
      });
}

delivery_batch watch_notifier_actor::begin_step() {
  notifier_.begin_step(settings_.step_work);
  return {};
}

void watch_notifier_actor::answer(boxed<msg::report> report) {
  const auto asker = report->reply_to ? report->reply_to : to_.gateways.front();
  asker.send(std::move(report));
}

/// A listing has a budget of its own, so that neither it nor the clients starve the other.
void watch_notifier_actor::collect_listing() {
  if (listings_.empty()) return;
  auto& first = listings_.front();
  if (!first.collector.collect(notifier_, settings_.step_work, first.report->data.watches)) return;
  answer(std::move(first.report));
  listings_.pop_front();
}

void watch_notifier_actor::deliver(delivery_batch&& out) {
  if (out.items.empty()) return;
  if (to_.gateways.size() + to_.actor_gateways.size() > 1) return deal_out(std::move(out));
  to_.gateways.front().send(std::move(out));
}

/// To each gateway its own connections' items, in their order. The bytes are for all: nobody writes in them.
void watch_notifier_actor::deal_out(delivery_batch&& out) {
  const auto threads = to_.gateways.size();
  const auto place_of = [&](conn_id c) { return gateway::io_thread_of(c) + (on_actor_port(c) ? threads : 0); };
  const auto gateway_at = [&](std::size_t place) -> const gateway_inbox& {
    return place < threads ? to_.gateways[place] : to_.actor_gateways[place - threads];
  };
  const auto first = place_of(out.items.front().conn);
  const bool is_for_one =
      std::all_of(out.items.begin(), out.items.end(), [&](const auto& i) { return place_of(i.conn) == first; });
  if (is_for_one) return gateway_at(first).send(std::move(out));
  dealt_.resize(2 * threads);
  for (const auto& i : out.items) dealt_[place_of(i.conn)].push_back(i);
  const auto bytes = std::make_shared<const std::string>(std::move(out.bytes));
  for (std::size_t place = 0; place < dealt_.size(); ++place) {
    if (dealt_[place].empty()) continue;
    gateway_at(place).send(msg::dealt_deliveries{bytes, std::exchange(dealt_[place], {}), out.bodies});
  }
}

void watch_notifier_actor::dispatch(delivery_batch&& out) {
  stats_.watch_count = notifier_.watch_count();
  admin::publish_fired_watches(stats_, notifier_);
  stats_.watched_paths = notifier_.watched_paths();
  stats_.watching_connections = notifier_.watching_connections();
  deliver(std::move(out));
  stats_.watch_bytes = notifier_.watch_bytes();
  stats_.event_bytes = notifier_.event_bytes();
  stats_.watches_refused = notifier_.watches_refused();
  watch_memory_.on_step(to_.resources, notifier_.watch_bytes());
  event_memory_.on_step(to_.resources, notifier_.event_bytes());
  unsent_memory_.on_step(to_.resources, notifier_.count_unsent_bytes());
  if (auto dropped = notifier_.take_dropped(); !dropped.items.empty()) to_.commit.send(std::move(dropped));
  report_tenant_refusals();
  auto wants = notifier_.take_wants();
  for (auto& r : wants.reads) to_.commit.send(msg::read_past_records{r, settings_.chunk_bytes});
  if (!wants.states.empty()) to_.commit.send(msg::states_wanted{std::move(wants.states)});
  if (wants.turn || !listings_.empty()) turn_.ask(*this);
}

void watch_notifier_actor::report_tenant_refusals() {
  const auto& refused = notifier_.refused_for_tenants();
  if (std::exchange(reported_tenant_refusals_, refused.count) == refused.count) return;
  stats_.tenant_watches_refused = refused.count;
  if (!tenant_warnings_.is_due(env_.monotonic_ms())) return;
  spdlog::warn(fmt::format(
      "refused a watch (SYSTEMERROR): tenant {} is at its limit of {} watches on this node; see `troupe limit`",
      refused.last_tenant, refused.last_limit));
}

void watch_notifier_actor::log_refused_watches() {
  const auto refused = notifier_.watches_refused() - logged_refusals_;
  if (refused == 0 || !memory_warnings_.is_due(env_.monotonic_ms())) return;
  logged_refusals_ += refused;
  auto text = fmt::format("refused {} watches (SYSTEMERROR): watches take {} MiB, and this node has no room for more",
                          refused, notifier_.watch_bytes() >> 20);
  if (const auto top = notifier_.find_top_watcher(); top.watches != 0)
    text += fmt::format("; the largest part, up to {} MiB, is that of {}", top.bytes >> 20, top.name());
  text += ". Limit the watches with `troupe limit`, or raise `memory`";
  spdlog::warn(text);
  events_.add("reports: " + text);
}

}  // namespace troupe::actors
