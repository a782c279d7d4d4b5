#pragma once
/// Counts how much of a leader's send queues may consist of proposals that are not committed yet.

#include <cstdint>
#include <deque>

#include "cluster/log_record.hpp"

namespace troupe::actors {

class uncommitted_proposals {
 public:
  void add(const log_records& proposed, zxid_t committed) {
    while (!batches_.empty() && batches_.front().last <= committed) batches_.pop_front();
    auto& added = batches_.emplace_back();
    for (const auto& record : proposed) {
      added.last = record.zxid;
      added.bytes += record.payload.size() + framing_bytes;
    }
  }
  std::uint64_t bytes_after(zxid_t committed) const {
    std::uint64_t bytes = 0;
    for (const auto& one : batches_)
      if (one.last > committed) bytes += one.bytes;
    return bytes;
  }

 private:
  static constexpr std::uint64_t framing_bytes = 64;
  struct batch {
    zxid_t last = 0;
    std::uint64_t bytes = 0;
  };
  std::deque<batch> batches_;
};

}  // namespace troupe::actors
