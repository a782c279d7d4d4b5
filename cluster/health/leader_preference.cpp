#include "cluster/health/leader_preference.hpp"

#include <algorithm>
#include <utility>

namespace troupe::health {

namespace {

/// Writes stop during a transfer until the target has all of them, so the target must be close behind.
bool is_eligible(const follower_health& follower, const ensemble_health& now) {
  if (!follower.in_sync || !follower.health || follower.logged < now.recently_committed) return false;
  if (!follower.reaches_followers) return false;
  const auto& health = *follower.health;
  return health.disk_speed == state::ok && health.disk_space == state::ok && health.memory != state::critical;
}

}  // namespace

node_id leader_preference::stable_target(const ensemble_health& now, std::int64_t now_ms) {
  auto before = std::exchange(eligible_since_ms_, {});
  if (now_ms - std::exchange(observed_ms_, now_ms) > sync_timeout_ms_)
    before.clear();  // This node did not lead meanwhile.
  if (now_ms - transferred_ms_ > reset_factor * sync_timeout_ms_) wait_factor_ = first_wait_factor;
  node_id best = 0;
  auto best_priority = now.leader_priority;
  for (const auto& follower : now.followers) {
    if (follower.leader_priority <= now.leader_priority || !is_eligible(follower, now)) continue;
    const auto since_ms = before.try_emplace(follower.id, now_ms).first->second;
    eligible_since_ms_[follower.id] = since_ms;
    if (follower.leader_priority <= best_priority || now_ms - since_ms < wait_factor_ * sync_timeout_ms_) continue;
    best = follower.id;
    best_priority = follower.leader_priority;
  }
  return best;
}

void leader_preference::on_transfer(std::int64_t now_ms) {
  transferred_ms_ = now_ms;
  wait_factor_ = std::min(2 * wait_factor_, max_wait_factor);
  eligible_since_ms_.clear();
}

}  // namespace troupe::health
