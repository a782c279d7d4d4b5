#pragma once
/// The watch notifier: owns the watch tables and the subscriptions, and is the only actor that talks to connections.
///
/// Takes   stream_batch (commit), in the order in which things happened; msg::past_records (commit): what a subscription
///         missed; msg::drained (gateway): a connection that catches up may have more
/// Sends   delivery_batch or msg::dealt_deliveries -> the gateways of both ports; msg::read_past_records, msg::states_wanted -> commit
/// Dies    with the node.
/// Each message has a budget of work. The actor goes on with the rest when it receives its own turn_atom.
/// Invariant: an event or a notification of a change leaves before any reply that shows it.

#include <deque>

#include "actors/admin/report_sources.hpp"
#include "actors/io/pinned_actor.hpp"
#include "actors/node/context.hpp"
#include "actors/node/next_turn.hpp"
#include "cluster/watch/watch_notifier.hpp"

namespace troupe::actors {

class watch_notifier_actor : public io::pinned_actor {
 public:
  watch_notifier_actor(caf::actor_config&, caf::execution_unit* host, context_ptr, watch::subscription_limits = {});
  caf::behavior make_behavior() override;
  const char* name() const override { return "watch notifier"; }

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
  void deliver(delivery_batch&&);
  void deal_out(delivery_batch&&);
  void dispatch(delivery_batch&&);

  context_ptr ctx_;
  std::int64_t log_again_ms_ = 0;
  watch::watch_notifier notifier_;
  next_turn turn_;
  std::deque<listing> listings_;
  std::vector<std::vector<delivery_batch::item>> dealt_;  ///< for each gateway; empty between two batches
};

}  // namespace troupe::actors
