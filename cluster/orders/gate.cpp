#include "cluster/orders/gate.hpp"

#include <utility>

namespace troupe::orders {

gate::gate(past_orders past, std::int64_t now_ms)
    : past_(std::move(past)),
      claimed_by_(past_.attempted.ticket),
      claimed_for_(past_.attempted.source),
      claimed_at_ms_(now_ms) {}

node_state gate::on_order(const order& given, node_state state, std::int64_t now_ms) {
  if (now_ms - claimed_at_ms_ > claim_ms) claimed_by_ = 0;
  if (state.data.last == 0 && !state.corrupt) state.earlier = past_.done.expected;
  const auto& identity = state.members.identity;
  state.wanted_voters = identity.id != 0 ? identity.wanted_voters : past_.done.wanted_voters;
  state.done_ticket = past_.done.ticket;
  if (!state.restarting && !accepted_ && given.to == state.id) state.refusal = decide(given, state, now_ms);
  if (accepted_) state.restarting = true;
  state.claimed_by = claimed_by_;
  state.claimed_for = claimed_for_;
  return state;
}

/// Returns why the order is refused, or an empty text.
std::string gate::decide(const order& given, const node_state& state, std::int64_t now_ms) {
  if (given.what == verb::describe) return {};
  if (claimed_by_ != 0 && claimed_by_ != given.ticket) return "another recovery or restore is in progress";
  const bool releases = given.what == verb::release;
  claimed_by_ = releases ? 0 : given.ticket;
  claimed_for_ = releases ? node_id{0} : given.source;
  claimed_at_ms_ = now_ms;
  if (releases || given.what == verb::claim || state.has_carried_out(given)) return {};
  if (given.ticket == past_.attempted.ticket && !past_.failure.empty()) return past_.failure;
  if (!given.even_if_serving) {
    if (state.serving) return "it serves again";
    if (!ends_alike(state.offered(), given.expected)) return "its data has changed since the plan was made";
  }
  accept(given, state);
  return {};
}

void gate::accept(order given, const node_state& state) {
  given.expected = state.offered();
  // Behind NAT and in containers, each node has addresses of its own for the members.
  for (auto& one : given.members.members)
    if (const auto* known = state.members.find(one.id);
        known != nullptr && state.members.version >= given.members.version)
      one.address = known->address;
  accepted_ = std::move(given);
}

}  // namespace troupe::orders
