#pragma once
/// Decides when a leader disconnects a learner that reads too slowly. Proposals that are not committed yet never count against the
/// learner, because the quorum may be waiting for it.

#include <cstdint>
#include <deque>

#include "cluster/health/memory_budget.hpp"
#include "cluster/log_record.hpp"

namespace troupe::zab {

class send_queue_limit {
 public:
  void on_proposed(const log_records& proposed, zxid_t committed) {
    while (!batches_.empty() && batches_.front().last <= committed) batches_.pop_front();
    auto& added = batches_.emplace_back();
    for (const auto& record : proposed) {
      added.last = record.zxid;
      added.bytes += record.payload.size() + framing_bytes;
    }
  }

  bool is_exceeded(std::uint64_t queue_bytes, const health::node_health& leader, zxid_t committed) const {
    std::uint64_t uncommitted_bytes = 0;
    for (const auto& one : batches_)
      if (one.last > committed) uncommitted_bytes += one.bytes;
    return queue_bytes > health::max_send_queue_bytes(leader, uncommitted_bytes);
  }

 private:
  static constexpr std::uint64_t framing_bytes = 64;
  struct batch {
    zxid_t last = 0;
    std::uint64_t bytes = 0;
  };
  std::deque<batch> batches_;
};

}  // namespace troupe::zab
