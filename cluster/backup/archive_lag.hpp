#pragma once
/// How long committed transactions wait to be archived. Every node measures this itself, because a repository that hangs, or a
/// worker that has died, reports nothing.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>

#include "schema/ids.hpp"

namespace troupe::backup {

class archive_lag {
 public:
  enum class news : std::uint8_t { none, late, caught_up };

  explicit archive_lag(std::int64_t log_every_ms)
      : late_from_ms_(log_every_ms + std::clamp<std::int64_t>(5 * log_every_ms, 10'000, 60'000)) {}

  /// Returns `late` again whenever the lag has doubled.
  news look(std::int64_t now_ms, zxid_t committed, zxid_t archived) {
    note(now_ms, committed);
    while (!waiting_.empty() && waiting_.front().zxid <= archived) waiting_.pop_front();
    lag_ms_ = waiting_.empty() ? 0 : now_ms - waiting_.front().since_ms;
    if (!waiting_.empty() && earliest_ && earliest_->zxid == archived)
      lag_ms_ = std::max(lag_ms_, now_ms - earliest_->since_ms);
    if (lag_ms_ >= std::max(late_from_ms_, 2 * said_ms_)) {
      said_ms_ = lag_ms_;
      return news::late;
    }
    if (!late() || lag_ms_ > late_from_ms_ / 2) return news::none;
    said_ms_ = 0;
    return news::caught_up;
  }

  /// The transaction after `archived` has waited since `since_ms`, as a peer or this node before its restart has measured.
  void backdate(zxid_t archived, std::int64_t since_ms) {
    if (!earliest_ || earliest_->zxid != archived || since_ms < earliest_->since_ms)
      earliest_ = waiting{archived, since_ms};
  }

  std::int64_t lag_ms() const { return lag_ms_; }
  bool late() const { return said_ms_ != 0; }

 private:
  /// Transactions up to this one.
  struct waiting {
    zxid_t zxid;
    std::int64_t since_ms;
  };
  static constexpr std::size_t most_waiting = 4096;

  void note(std::int64_t now_ms, zxid_t committed) {
    if (!waiting_.empty() && committed <= waiting_.back().zxid) return;
    if (waiting_.size() < most_waiting) return waiting_.push_back({committed, now_ms});
    waiting_.back().zxid = committed;  // they pass for older than they are
  }

  std::int64_t late_from_ms_;
  std::deque<waiting> waiting_;
  std::optional<waiting> earliest_;
  std::int64_t lag_ms_ = 0;
  std::int64_t said_ms_ = 0;  ///< the lag that was last said to be late; 0: it is not
};

}  // namespace troupe::backup
