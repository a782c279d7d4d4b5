/// How a leader hands the lead over, and what a change of members means to it.

#include <algorithm>
#include <tuple>
#include <utility>

#include "cluster/zab/leader.hpp"

namespace troupe::zab {

namespace {

/// For an heir that has nearly everything this is long; without one the others elect somebody.
constexpr std::int64_t most_handing_over_ms = 1'000;

}  // namespace

// ---- handing over

/// Nothing is proposed any more, and as soon as the heir has everything, all vote for it. What was asked meanwhile goes to it, as
/// after every end of a leader.
bool leader::hand_over(node_id to, effects& fx) {
  if (heir_ != 0) return true;
  const auto fitness = [this](const learner_progress& one) {
    auto reached = voters_with([&](const auto& other) { return std::ranges::count(one.unreached, other.id) == 0; });
    std::erase(reached, self_.id());  // The target needs a quorum without this node, which may be about to stop.
    return std::tuple(!one.health || !one.health->has_bad_disk(), self_.ensemble().quorum(reached), one.acked);
  };
  const learner_progress* best = nullptr;
  if (phase_ == phase::serving)
    for (auto& [id, learner] : learners_) {
      if (!learner.up_to_date || !self_.ensemble().votes(id) || (to != 0 && id != to)) continue;
      if (!best || fitness(learner) > fitness(*best)) best = &learner;
    }
  if (!best) return false;
  heir_ = best->id;
  fx.log.push_back("transferring leadership to node " + std::to_string(heir_));
  return true;
}

void leader::finish_handing_over(effects& fx) {
  if (heir_ == 0 || self_.ended) return;
  const auto* heir = find(heir_);
  if (!heir)
    return self_.end("node " + std::to_string(heir_) + ", the target of the leadership transfer, has disconnected");
  const auto last = self_.log.last();
  if (heir->acked != last || self_.log.committed() != last) return;
  const successor named{heir_, last};
  for (auto& [id, learner] : learners_) {
    if (!learner.up_to_date) continue;
    self_.send(id, epoch_, named, fx);
    // The learner closes the connection when it has read this, and is ignored until then. If this node closed it, a reset could
    // discard the message, and the learner would run against the successor.
    self_.links.reset(id);
  }
  self_.heir = named;
  self_.end("node " + std::to_string(heir_) + " takes over leadership");
}

void leader::give_up_handing_over(std::int64_t now_ms) {
  if (heir_ == 0) return;
  if (handing_until_ms_ == 0) handing_until_ms_ = now_ms + most_handing_over_ms;
  if (now_ms <= handing_until_ms_) return;
  self_.end("node " + std::to_string(heir_) + " did not complete the leadership transfer in time");
}

// ---- members

/// The commit processor has checked the new voters, but a change may wait for a batch in flight after that. Once the change is in
/// the log, no leader can be elected without a quorum of those voters.
bool leader::begins_change_without_quorum(const commit::prepared& next) const {
  if (next.origin != 0)
    return false;  // The record of a membership change has no origin, so the writes of clients need not be decoded.
  const auto record = members::read_members({assigned_ + 1, next.txn});
  if (!record || record->end.empty()) return false;
  const auto& instances = record->members.identity.instances;
  std::vector<node_id> synced{self_.id()};
  for (const auto& [id, learner] : learners_)
    if (learner.at == stage::synced && (instances.bound.empty() || instances.of(id) == learner.instance))
      synced.push_back(id);
  return !membership{record->members.members}.quorum(synced);
}

void leader::on_members() {
  for (auto& [id, learner] : learners_) {
    learner.voter = self_.ensemble().votes(id);
    // As in discovery, which let it pass as long as it had no vote.
    if (learner.voter && learner.accepted_epoch > epoch_)
      self_.end("node " + std::to_string(id) + ", which is now a voter, has accepted a later epoch than this leader");
  }
  check_quorum();  // A leader that can commit nothing would hide the lack of a quorum from the status.
}

/// A change that has begun for good is ended, by whoever leads then.
void leader::conclude_member_change(effects& fx) {
  if (phase_ != phase::serving || self_.ended) return;
  if (const auto* end = self_.members.open_end()) {
    const auto begun = self_.members.last_committed()->zxid;
    if (std::exchange(ended_change_, begun) != begun) fx.local.push_back(end_member_change{*end});
    return;
  }
  // We were part of no quorum for what came last, and are none that others would elect.
  if (self_.members.settled() && !self_.votes() && !hand_over(0, fx)) self_.end("this node does not vote any more");
}

void leader::tell_positions(effects& fx) const {
  using doing = learner_position::doing;
  auto& all = fx.positions.emplace();
  for (const auto& [id, learner] : learners_) {
    const auto behind = learner.at == stage::copying ? doing::copying : doing::catching_up;
    const auto usual = learner.up_to_date ? doing::in_step : behind;
    all.push_back({id, lagging_[id] ? doing::lagging : usual, learner.acked, learner.health, learner.copied_percent});
  }
}

void leader::tell_who_is_in_step(effects& fx) {
  if (phase_ != phase::serving || self_.ended) return;
  if (std::exchange(told_positions_ms_, pinged_ms_) != pinged_ms_) tell_positions(fx);
  auto& now = in_step_now_;
  now.nodes.assign(1, self_.id());
  now.synchronized.assign(1, {self_.id(), self_.settings.instance});
  for (const auto& [id, learner] : learners_) {
    if (learner.up_to_date && !lagging_[id]) now.nodes.push_back(id);
    if (learner.at == stage::synced) now.synchronized.push_back({id, learner.instance});
  }
  std::ranges::sort(now.nodes);
  if (now == told_in_step_) return;
  told_in_step_ = now;
  fx.local.emplace_back(now);
}

}  // namespace troupe::zab
