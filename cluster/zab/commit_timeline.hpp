#pragma once
/// What a leader had committed at recent moments. It turns the last zxid that a learner has acknowledged into a lag in time.

#include <cstdint>
#include <deque>

#include "schema/ids.hpp"

namespace troupe::zab {

class commit_timeline {
 public:
  /// Keeps one sample per `step_ms`, enough of them to look back `span_ms`.
  commit_timeline(std::int64_t step_ms, std::int64_t span_ms) : step_ms_(step_ms), span_ms_(span_ms) {}

  void record(std::int64_t now_ms, zxid_t committed) {
    if (samples_.empty() || now_ms - samples_.back().time_ms >= step_ms_) samples_.push_back({now_ms, committed});
    while (samples_.size() > 1 && samples_[1].time_ms <= now_ms - span_ms_) samples_.pop_front();
  }

  /// The newest zxid that is known to have been committed at that time; 0 if none is.
  zxid_t committed_at(std::int64_t time_ms) const {
    zxid_t committed = 0;
    for (const auto& one : samples_)
      if (one.time_ms <= time_ms) committed = one.committed;
    return committed;
  }

 private:
  struct sample {
    std::int64_t time_ms;
    zxid_t committed;
  };
  std::int64_t step_ms_;
  std::int64_t span_ms_;
  std::deque<sample> samples_;
};

}  // namespace troupe::zab
