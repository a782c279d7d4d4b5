#pragma once
/// Tells a disk that stays slow from one that stalls now and then.
///
/// A write is overdue once it has waited for `slow_write_ms`. Time with an overdue write adds to a score, and other time takes
/// a quarter as much away. The disk is slow from a score of `sustained_ms` on, until the score is back at zero.

#include <cstdint>
#include <optional>

#include "cluster/health/node_health.hpp"

namespace troupe::health {

class disk_speed {
 public:
  /// `slow_write_ms` 0: the disk never counts as slow.
  disk_speed(std::int64_t slow_write_ms, std::int64_t sustained_ms);

  /// At each tick. `waiting_since_ms`: when the oldest write that is not on disk was queued.
  void sample(std::int64_t now_ms, std::optional<std::int64_t> waiting_since_ms);
  state current() const;

 private:
  std::int64_t slow_write_ms_;
  std::int64_t max_score_;
  std::int64_t score_ = 0;
  std::optional<std::int64_t> sampled_ms_;
  bool slow_ = false;
};

}  // namespace troupe::health
