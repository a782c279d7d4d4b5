#pragma once
/// The zxid that this node had applied some time ago. A container records when it lost its last child only as a zxid, and this tells
/// whether that is long enough ago. Followers keep it too, so that a change of leader does not restart the wait.

#include <cstdint>
#include <deque>

#include "schema/ids.hpp"

namespace troupe::commit {

class delayed_zxid {
 public:
  explicit delayed_zxid(std::int64_t delay_ms) : delay_ms_(delay_ms) {}

  void on_tick(std::int64_t uptime_ms, zxid_t applied) {
    if (!samples_.empty() && samples_.back().uptime_ms == uptime_ms) return;
    samples_.push_back({uptime_ms, applied});
    for (; !samples_.empty() && uptime_ms - samples_.front().uptime_ms >= delay_ms_; samples_.pop_front())
      value_ = samples_.front().applied;
  }

  /// 0 until the node has run for the delay.
  zxid_t value() const { return value_; }

 private:
  struct sample {
    std::int64_t uptime_ms;
    zxid_t applied;
  };

  std::int64_t delay_ms_;
  std::deque<sample> samples_;  ///< one for each tick within the delay
  zxid_t value_ = 0;
};

}  // namespace troupe::commit
