#pragma once
/// The commit processor's time, derived from the times that events bring along.

#include <algorithm>
#include <cstdint>
#include <utility>

namespace troupe::commit {

class node_clock {
 public:
  explicit node_clock(std::int64_t boot_ms) : wall_ms_(boot_ms), last_tick_ms_(boot_ms) {}

  void set_wall_ms(std::int64_t wall_ms) { wall_ms_ = wall_ms; }
  void set_step_us(std::int64_t monotonic_us) { step_us_ = monotonic_us; }
  void on_tick(std::int64_t wall_ms) {
    wall_ms_ = wall_ms;
    const auto passed_ms = wall_ms - std::exchange(last_tick_ms_, wall_ms);
    uptime_ms_ += std::clamp<std::int64_t>(passed_ms, 0, max_tick_ms);
    if (passed_ms > pause_ms) resumed_ms_ = uptime_ms_;
  }

  /// Of the last event that had a time. Transactions get it as their ctime and mtime.
  std::int64_t wall_ms() const { return wall_ms_; }
  /// Monotonic: when the current step began.
  std::int64_t step_us() const { return step_us_; }
  /// Monotonic. Advances only with ticks.
  std::int64_t uptime_ms() const { return uptime_ms_; }
  /// The uptime at which the node last resumed after a pause; -1 if it never paused.
  std::int64_t resumed_ms() const { return resumed_ms_; }

 private:
  /// A longer gap between ticks means that the clock was set or the machine slept. It must not expire sessions.
  static constexpr std::int64_t max_tick_ms = 1'000;
  /// After a longer gap between ticks, the node may not have noticed yet which clients disconnected.
  static constexpr std::int64_t pause_ms = 300;

  std::int64_t wall_ms_;
  std::int64_t last_tick_ms_;
  std::int64_t step_us_ = 0;
  std::int64_t uptime_ms_ = 0;
  std::int64_t resumed_ms_ = -1;
};

}  // namespace troupe::commit
