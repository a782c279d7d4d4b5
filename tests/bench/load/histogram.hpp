/// Times in steps of 1.6 %: 64 to each power of two.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

namespace zkload {

class histogram {
 public:
  void add(std::uint64_t ns) {
    unsigned shift = ns < 64 ? 0 : 57 - unsigned(__builtin_clzll(ns));
    ++steps_[shift * 64 + (ns >> shift)];
    ++count_;
    sum_ += ns;
    max_ = std::max(max_, ns);
  }

  std::uint64_t count() const { return count_; }
  double mean_us() const { return count_ ? double(sum_) / double(count_) / 1e3 : 0; }
  double max_us() const { return double(max_) / 1e3; }

  /// The upper edge of the step that holds this quantile.
  double us(double quantile) const {
    auto needed = std::uint64_t(quantile * double(count_) + 0.999999);
    std::uint64_t seen = 0;
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      seen += steps_[i];
      if (seen == 0 || seen < needed) continue;
      std::uint64_t shift = i < 128 ? 0 : i / 64 - 1;
      std::uint64_t edge = ((i - shift * 64 + 1) << shift) - 1;
      return double(std::min(max_, edge)) / 1e3;
    }
    return 0;
  }

 private:
  std::vector<std::uint64_t> steps_ = std::vector<std::uint64_t>(60 * 64);
  std::uint64_t count_ = 0, sum_ = 0, max_ = 0;
};

}  // namespace zkload
