#pragma once
/// The lines by which a learner's server log shows that a long synchronization advances.

#include <string>

#include "base/hex.hpp"
#include "cluster/zab/effects.hpp"
#include "cluster/zab/learner_progress.hpp"

namespace troupe::zab {

class join_progress {
 public:
  void on_chunk(const snap_chunk& chunk, std::int64_t now_ms, effects& fx) {
    checkpoint_bytes_ += chunk.chunk.size();
    if (!is_due(now_ms) && !(chunk.last && is_long_)) return;
    fx.log.push_back("synchronizing: received " + std::to_string(checkpoint_bytes_ >> 20) + " MiB of the checkpoint" +
                     (chunk.last ? "; loading it" : ""));
  }

  void on_records(const proposals& received, std::int64_t now_ms, effects& fx) {
    log_bytes_ += diff_bytes(received.records);
    if (received.records.empty() || !is_due(now_ms)) return;
    const auto last = received.records.back().zxid;
    if (last >= received.commit) return;
    fx.log.push_back("synchronizing: received " + std::to_string(log_bytes_ >> 20) +
                     " MiB of the transaction log, up to " + to_hex(last) + " of " + to_hex(received.commit));
  }

 private:
  bool is_due(std::int64_t now_ms) {
    constexpr std::int64_t period_ms = 5000;
    if (!due_ms_) due_ms_ = now_ms + period_ms;
    if (now_ms < *due_ms_) return false;
    due_ms_ = now_ms + period_ms;
    is_long_ = true;
    return true;
  }

  std::optional<std::int64_t> due_ms_;
  bool is_long_ = false;
  std::uint64_t checkpoint_bytes_ = 0;
  std::uint64_t log_bytes_ = 0;
};

}  // namespace troupe::zab
