#include "cluster/health/disk_speed.hpp"

#include <algorithm>

namespace troupe::health {

namespace {

/// Of a millisecond with an overdue write. Any other millisecond counts as -1.
constexpr std::int64_t overdue_weight = 4;

/// A longer gap between two ticks means that the process was paused, which says nothing about its disk.
constexpr std::int64_t longest_sample_ms = 250;

}  // namespace

disk_speed::disk_speed(std::int64_t slow_write_ms, std::int64_t sustained_ms)
    : slow_write_ms_(slow_write_ms), max_score_(sustained_ms * overdue_weight) {}

void disk_speed::sample(std::int64_t now_ms, std::optional<std::int64_t> waiting_since_ms) {
  const auto elapsed_ms = std::clamp<std::int64_t>(now_ms - sampled_ms_.value_or(now_ms), 0, longest_sample_ms);
  sampled_ms_ = now_ms;
  const bool overdue = slow_write_ms_ != 0 && waiting_since_ms && now_ms - *waiting_since_ms > slow_write_ms_;
  score_ = std::clamp<std::int64_t>(score_ + (overdue ? elapsed_ms * overdue_weight : -elapsed_ms), 0, max_score_);
  if (score_ == max_score_) slow_ = true;
  if (score_ == 0) slow_ = false;
}

state disk_speed::current() const {
  if (slow_) return state::critical;
  // When all disks stall together, the followers have reported this long before the leader's disk counts as slow.
  return score_ > max_score_ / 4 ? state::warning : state::ok;
}

}  // namespace troupe::health
