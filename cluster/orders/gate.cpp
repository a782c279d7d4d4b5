#include "cluster/orders/gate.hpp"

#include <algorithm>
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
  const bool is_heard = !state.restarting && !accepted_ && given.to == state.id && given.what != verb::describe;
  if (const auto refusal = is_heard ? decide(given, state, now_ms) : std::nullopt) {
    state.refusal = *refusal;
    const verdict now{given.what, given.ticket, given.source, *refusal};
    if (std::exchange(last_verdict_, now) != now) unreported_ = now;
  }
  if (accepted_) state.restarting = true;
  state.claimed_by = claimed_by_;
  state.claimed_for = claimed_for_;
  return state;
}

/// Returns why the order is refused, an empty text if it is accepted, and nothing if it has to wait or was carried out before.
std::optional<std::string> gate::decide(const order& given, const node_state& state, std::int64_t now_ms) {
  if (claimed_by_ != 0 && claimed_by_ != given.ticket) return "another recovery or restore is in progress";
  const bool releases = given.what == verb::release;
  const bool is_done = state.has_carried_out(given);
  const bool sees_source = given.source == state.id || std::ranges::count(state.connected, given.source) != 0;
  if (given.what == verb::claim && sees_source && std::exchange(member_ticket_, given.ticket) != given.ticket)
    awaits_pause_since_ms_.reset();
  if (sees_source || given.what != verb::follow) source_absent_since_ms_.reset();
  const auto source = "node " + std::to_string(given.source);
  if (state.serving && !releases && !is_done && member_ticket_ != given.ticket) {
    // A follower that has restarted first may serve in the old quorum again, until the others have carried out their orders.
    if (state.done_ticket == given.ticket) return std::nullopt;
    return "it serves in a quorum to which " + source + " is not connected";
  }
  claimed_by_ = releases ? 0 : given.ticket;
  claimed_for_ = releases ? node_id{0} : given.source;
  claimed_at_ms_ = now_ms;
  if (releases) return "";
  if (is_done) return std::nullopt;
  if (state.serving) serving_ticket_ = given.ticket;
  if (given.what == verb::claim) return "";
  if (given.ticket == past_.attempted.ticket && !past_.failure.empty()) return past_.failure;
  if (!given.even_if_serving) {
    if (state.serving) return "it serves again";
    if (!ends_alike(state.offered(), given.expected)) return "its data has changed since the plan was made";
  }
  // Only a command at the source's data directory can pause the source. One with a copy of its configuration pauses another node.
  // An election during the wait does not end it.
  const bool has_served = given.even_if_serving && serving_ticket_ == given.ticket;
  if (has_served && sees_source) {
    if (!awaits_pause_since_ms_) awaits_pause_since_ms_ = now_ms;
    if (now_ms - *awaits_pause_since_ms_ <= pause_ms) return std::nullopt;
    return "it serves, and " + source +
           " is still connected, so the command does not run at that node's data directory";
  }
  if (has_served) {
    if (!source_absent_since_ms_) source_absent_since_ms_ = now_ms;
    if (now_ms - *source_absent_since_ms_ < reconnect_ms) return std::nullopt;
  }
  accept(given, state);
  return "";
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
