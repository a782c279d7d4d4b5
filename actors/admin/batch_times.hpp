#pragma once
/// When the last transactions were written to a node's log, or committed: which stage of a slow request took the time. They are
/// kept by groups, so that it costs the same however many transactions there are. Any thread adds and reads.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>

#include "schema/ids.hpp"

namespace troupe {

class batch_times {
 public:
  struct batch {
    zxid_t last;
    std::int64_t begun_us, done_us;  ///< monotonic
  };

  /// Batches that begin within so short a time are kept as one: some seconds fit whatever the load.
  static constexpr std::int64_t together_us = 4'000;
  static constexpr std::size_t max_batches = 8'192;

  void add(batch one) {
    const std::lock_guard lock(mutex_);
    if (!batches_.empty() && one.last <= batches_.back().last)
      batches_.clear();  // the log was cut: what was there is no more
    if (!batches_.empty() && one.begun_us - batches_.back().begun_us < together_us) {
      batches_.back().last = one.last;
      batches_.back().done_us = one.done_us;
      return;
    }
    if (batches_.size() >= max_batches) batches_.pop_front();
    batches_.push_back(one);
  }

  /// The batch that had this transaction, if it is still known.
  std::optional<batch> of(zxid_t zxid) const {
    const std::lock_guard lock(mutex_);
    const auto at = std::lower_bound(batches_.begin(), batches_.end(), zxid,
                                     [](const batch& b, zxid_t wanted) { return b.last < wanted; });
    if (at == batches_.end() || at == batches_.begin()) return std::nullopt;  // the first may be one of many before it
    return *at;
  }

 private:
  mutable std::mutex mutex_;
  std::deque<batch> batches_;
};

}  // namespace troupe
