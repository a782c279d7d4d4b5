#include "actors/operations/status/lifecycle.hpp"

#include <algorithm>

#include "cluster/status/wording.hpp"

namespace troupe::operations {

restore_verdict restore_once(const zab::membership& configured, node_id self, bool has_data) {
  using action = restore_verdict::action;
  if (has_data) return {action::skip, "the data directory is already in use"};
  if (configured.members.size() < 2) return {action::restore};
  const auto is_earlier_voter = [&](const auto& member) { return member.id < self && configured.votes(member.id); };
  if (!configured.votes(self) || std::ranges::any_of(configured.members, is_earlier_voter))
    return {action::skip, "only the voter with the lowest id restores, and this node copies the data from the leader"};
  return {action::wait};
}

restore_verdict restore_once(const zab::membership& configured, node_id self, const status::ensemble_view& view) {
  using action = restore_verdict::action;
  std::vector<node_id> unknown;
  for (const auto& member : configured.members) {
    if (member.id == self) continue;
    const auto* report = view.report_of(member.id);
    if (report != nullptr && (report->last_logged != 0 || report->zxid != 0 || report->has_leader()))
      return {action::skip, status::node_text(member.id) + " has data, so the ensemble exists"};
    if (report == nullptr || !report->is_complete() || report->data != zab::voter_data::blank)
      unknown.push_back(member.id);
  }
  if (unknown.empty()) return {action::restore};
  return {action::wait, status::nodes_text(unknown) +
                            " may have data: start all other members, with the same client port as this node and with "
                            "diag in `four-letter-words`"};
}

bool stop_delay::keeps_waiting(const zab::membership& members, node_id id, bool quorum_serves, std::int64_t now_ms) {
  if (quorum_serves) served_ms_ = now_ms;
  std::vector<node_id> others;
  for (const auto& member : members.members)
    if (member.id != id) others.push_back(member.id);
  const bool can_become_safe = members.quorum(others) || !members.former.empty();
  return can_become_safe && now_ms - served_ms_ < outage_ms;
}

}  // namespace troupe::operations
