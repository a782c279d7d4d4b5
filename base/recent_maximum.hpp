#pragma once
/// The largest value of the current and the previous minute. A scrape once a minute misses no peak, and an old peak
/// does not hide a newer one. Any thread may add and read.

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace troupe {

class recent_maximum {
 public:
  /// `now_ms` is monotonic and not negative.
  void add(std::int64_t now_ms, std::uint64_t value) {
    const auto minute = minute_of(now_ms);
    const auto entry = minute << value_bits | std::min(value, max_value);
    auto& slot = slots_[minute % slots_.size()];
    auto known = slot.load(std::memory_order_relaxed);
    while (known < entry && !slot.compare_exchange_weak(known, entry, std::memory_order_relaxed)) {
    }
  }

  std::uint64_t at(std::int64_t now_ms) const {
    std::uint64_t largest = 0;
    for (const auto& slot : slots_) {
      const auto entry = slot.load(std::memory_order_relaxed);
      if ((entry >> value_bits) + 1 >= minute_of(now_ms)) largest = std::max(largest, entry & max_value);
    }
    return largest;
  }

  void reset() {
    for (auto& slot : slots_) slot.store(0, std::memory_order_relaxed);
  }

 private:
  /// A slot has the minute above the value, so that any value of a later minute replaces it.
  static constexpr unsigned value_bits = 36;
  static constexpr std::uint64_t max_value = (std::uint64_t{1} << value_bits) - 1;
  static std::uint64_t minute_of(std::int64_t now_ms) { return static_cast<std::uint64_t>(now_ms) / 60'000; }

  std::array<std::atomic<std::uint64_t>, 2> slots_{};
};

}  // namespace troupe
