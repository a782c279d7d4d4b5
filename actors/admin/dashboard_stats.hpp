#pragma once
/// The statistics that only ZooKeeper's Grafana dashboard needs. The tables in metrics.cpp and total_metrics.cpp say
/// what each one means.

#include <array>
#include <cstdint>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "actors/admin/latency_summary.hpp"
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

struct dashboard_stats {
  // ---- gateway
  relaxed<std::uint64_t> connect_requests, reconnects, handshake_timeouts;
  // ---- commit
  relaxed<std::uint64_t> prepared;
  published_totals namespace_reads, namespace_writes;
  // ---- notifier
  std::array<running_total, 4> fired_watches;  ///< by zk::event, less 1
  // ---- broadcast
  relaxed<std::uint64_t> logged, delivered, commits, proposals_received, commits_received, revalidations, diffs, snaps;
  latency_summary syncs, quorum_acks, proposal_delays, durable_delays, commit_delays, apply_delays;
  std::array<running_total, 256> acks;  ///< by node id, in microseconds
  running_total replayed;
  // ---- disk
  running_total log_batches;
  latency_summary database_loads;
};

}  // namespace troupe
