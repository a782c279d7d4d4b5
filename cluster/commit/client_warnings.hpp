#pragma once
/// Reduces the warnings about clients to one line a second, so that clients cannot fill the server log.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::commit {

class client_warnings {
 public:
  static constexpr std::int64_t period_ms = 1'000;

  /// Empties `warnings`.
  void add(std::vector<std::string>& warnings) {
    if (count_ == 0 && !warnings.empty()) first_ = std::move(warnings.front());
    count_ += warnings.size();
    warnings.clear();
  }
  bool empty() const { return count_ == 0; }

  /// The first warning since the last line, with the number of the others. Nothing if no line is due.
  std::optional<std::string> take_line(std::int64_t now_ms) {
    if (empty() || now_ms < next_line_ms_) return std::nullopt;
    next_line_ms_ = now_ms + period_ms;
    const auto others = std::exchange(count_, 0) - 1;
    if (others == 0) return first_;
    return first_ + " (and " + std::to_string(others) + " more warnings about clients)";
  }

 private:
  std::string first_;
  std::size_t count_ = 0;
  std::int64_t next_line_ms_ = 0;
};

}  // namespace troupe::commit
