#pragma once
/// Summaries that have only a count and a sum.

#include <cstdint>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/relaxed.hpp"

namespace troupe {

/// How many values there were, and their sum. One thread adds.
struct running_total {
  relaxed<std::uint64_t> count, sum;
  void add(std::uint64_t value, std::uint64_t times = 1) {
    count = count + times;
    sum = sum + value * times;
  }
};

struct keyed_total {
  std::string key;  ///< empty: the metric has no label
  std::uint64_t count = 0;
  std::uint64_t sum = 0;
};

/// A copy for other threads, which its owner replaces once per tick.
class published_totals {
 public:
  void set(std::vector<keyed_total> now) {
    const std::lock_guard lock(mutex_);
    totals_ = std::move(now);
  }
  std::vector<keyed_total> get() const {
    const std::lock_guard lock(mutex_);
    return totals_;
  }

 private:
  mutable std::mutex mutex_;
  std::vector<keyed_total> totals_;
};

}  // namespace troupe
