#pragma once
/// The watch notifier: owns the watch tables and the subscriptions, and is the only actor that talks to connections.
///
/// It exits with the node.
/// Each message has a budget of work. The actor goes on with the rest when it receives its own msg::turn.
/// Invariant: an event or a notification of a change leaves before any reply that shows it.

#include <deque>

#include "actors/admin/core_stats.hpp"
#include "actors/admin/recent_events.hpp"
#include "actors/admin/report_sources.hpp"
#include "actors/common/environment.hpp"
#include "actors/common/isolated_actor.hpp"
#include "actors/common/memory_reporter.hpp"
#include "actors/common/next_turn.hpp"
#include "base/net/io/rate_limit.hpp"
#include "cluster/watch/watch_notifier.hpp"

namespace troupe::actors {

struct notifier_settings {
  std::uint64_t step_work;
  std::size_t chunk_bytes;
  watch::subscription_limits subscriptions{};
};

struct notifier_recipients {
  supervisor_inbox supervisor;
  commit_inbox commit;
  resources_inbox resources;
  /// One for each I/O thread. A node without an actor port has no `actor_gateways`.
  std::vector<gateway_inbox> gateways, actor_gateways;
};

class watch_notifier_actor : public isolated_actor<notifier_inbox, notifier_recipients> {
 public:
  watch_notifier_actor(caf::actor_config&, caf::execution_unit* host, notifier_settings, const environment&,
                       notifier_stats&, event_log);
  caf::behavior make_behavior() override;

 private:
  struct listing {
    boxed<msg::report> report;
    admin::watches_collector collector;
  };

  /// Returns the empty batch for what the step delivers.
  delivery_batch begin_step();
  void answer(boxed<msg::report>);
  void collect_listing();
  void report_tenant_refusals();
  void log_refused_watches();
  void deliver(delivery_batch&&);
  void deal_out(delivery_batch&&);
  void dispatch(delivery_batch&&);

  const notifier_settings settings_;
  const environment& env_;
  notifier_stats& stats_;
  event_log events_;
  io::rate_limit top_watcher_searches_;
  io::rate_limit tenant_warnings_;
  io::rate_limit memory_warnings_{10'000};
  std::uint64_t logged_refusals_ = 0;
  std::uint64_t reported_tenant_refusals_ = 0;
  memory_reporter watch_memory_{&health::memory_use::watches};
  memory_reporter event_memory_{&health::memory_use::events};
  memory_reporter unsent_memory_{&health::memory_use::unsent_events};
  watch::watch_notifier notifier_;
  next_turn turn_;
  std::deque<listing> listings_;
  std::vector<std::vector<delivery_batch::item>> dealt_;  ///< for each gateway; empty between two batches
};

}  // namespace troupe::actors
