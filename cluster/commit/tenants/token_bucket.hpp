#pragma once
/// A token bucket that holds one second's worth. It may go into debt, so a request of any size passes in the end, and a
/// reply can be charged when its size is known.

#include <algorithm>
#include <cstdint>
#include <utility>

namespace troupe::commit {

class token_bucket {
 public:
  /// A rate of 0 means no limit.
  token_bucket(std::uint64_t per_second, std::int64_t now_ms)
      : rate_(static_cast<std::int64_t>(per_second)), millitokens_(rate_ * second_ms), refilled_ms_(now_ms) {}

  /// The clock may jump in either direction.
  bool has_token(std::int64_t now_ms) {
    if (rate_ == 0) return true;
    const auto passed_ms = std::clamp<std::int64_t>(now_ms - std::exchange(refilled_ms_, now_ms), 0, max_gap_ms);
    millitokens_ = std::min(millitokens_ + passed_ms * rate_, rate_ * second_ms);
    return millitokens_ >= second_ms;
  }

  void take(std::uint64_t tokens) {
    if (rate_ != 0) millitokens_ -= static_cast<std::int64_t>(tokens) * second_ms;
  }

  /// Only `has_token` caps the bucket, so giving back and taking the same amount changes nothing.
  void give_back(std::uint64_t tokens) {
    if (rate_ != 0) millitokens_ += static_cast<std::int64_t>(tokens) * second_ms;
  }

 private:
  static constexpr std::int64_t second_ms = 1'000;
  static constexpr std::int64_t max_gap_ms = 3'600'000;  ///< times max_limit_value, this fits 63 bits

  std::int64_t rate_;
  std::int64_t millitokens_;
  std::int64_t refilled_ms_;
};

}  // namespace troupe::commit
