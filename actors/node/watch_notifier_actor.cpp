#include "actors/node/watch_notifier_actor.hpp"

#include <algorithm>
#include <caf/atom.hpp>
#include <utility>

#include "actors/admin/report_sources.hpp"
#include "actors/gateway/connection_id.hpp"
#include "actors/io/io_thread.hpp"

namespace troupe::actors {

namespace {
using turn_atom = caf::atom_constant<caf::atom("turn")>;
}  // namespace

watch_notifier_actor::watch_notifier_actor(caf::actor_config& cfg, caf::execution_unit* host, context_ptr ctx,
                                           watch::subscription_limits limits)
    : io::pinned_actor(cfg, host), ctx_(std::move(ctx)), notifier_({}, limits) {}

caf::behavior watch_notifier_actor::make_behavior() {
  stop_node_on_exception(this, ctx_, "watch notifier");
  return {
      [this](boxed<stream_batch>& in) {
        delivery_batch out;
        notifier_.step(std::move(*in), out);
        auto& s = ctx_->stats;
        s.watch_count = notifier_.watch_count();
        s.watched_paths = notifier_.watched_paths(), s.watching_connections = notifier_.watching_connections();
        dispatch(std::move(out));
      },
      [this](boxed<msg::past_records>& m) {
        delivery_batch out;
        notifier_.on_past_records(std::move(*m), out);
        dispatch(std::move(out));
      },
      [this](boxed<msg::drained>& m) {
        delivery_batch out;
        notifier_.on_drained(m->conn, out);
        dispatch(std::move(out));
      },
      [this](boxed<msg::report>& m) {
        admin::report_watches(m->data, notifier_, m->sessions);
        const auto asker = m->reply_to ? m->reply_to : ctx_->gateway;
        send(asker, std::move(m));
      },
      [this](turn_atom) {
        delivery_batch out;
        notifier_.take_turns(out);
        dispatch(std::move(out));
      },
  };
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
  deliver(std::move(out));
  auto wants = notifier_.take_wants();
  for (auto& r : wants.reads) send(ctx_->commit, box(msg::read_past_records{r, ctx_->config.chunk_bytes}));
  if (!wants.states.empty()) send(ctx_->commit, box(msg::states_wanted{std::move(wants.states)}));
  if (wants.turn) ask_for_turn();
}

void watch_notifier_actor::ask_for_turn() {
  auto* loop = dynamic_cast<io::io_thread*>(unit());
  if (loop == nullptr) return send(this, turn_atom::value);
  loop->defer([self = caf::actor_cast<caf::actor>(this)] { caf::anon_send(self, turn_atom::value); });
}

}  // namespace troupe::actors
