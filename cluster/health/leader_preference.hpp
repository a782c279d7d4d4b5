#pragma once
/// Finds the follower to which leadership should return because of its `leader-priority`.
///
/// The follower must have been healthy and in sync without interruption. A node can look healthy as a follower and still fail as the
/// leader, so that time doubles with each transfer that did not last.

#include <cstdint>
#include <map>

#include "cluster/health/ensemble_health.hpp"

namespace troupe::health {

class leader_preference {
 public:
  /// The times are multiples of the sync timeout.
  static constexpr std::int64_t first_wait_factor = 2;
  static constexpr std::int64_t max_wait_factor = 256;
  static constexpr std::int64_t reset_factor = 720;

  explicit leader_preference(std::int64_t sync_timeout_ms) : sync_timeout_ms_(sync_timeout_ms) {}

  /// Leading, at each tick. 0: there is none.
  node_id stable_target(const ensemble_health&, std::int64_t now_ms);
  void on_transfer(std::int64_t now_ms);

 private:
  std::int64_t sync_timeout_ms_;
  std::map<node_id, std::int64_t> eligible_since_ms_;
  std::int64_t observed_ms_ = 0;
  std::int64_t transferred_ms_ = 0;
  std::int64_t wait_factor_ = first_wait_factor;
};

}  // namespace troupe::health
