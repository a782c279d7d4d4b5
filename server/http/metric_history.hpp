#pragma once
/// The recent metrics and elections of all nodes, for the console's plots, in a fixed amount of memory. Pure: the caller
/// passes the view of the ensemble and a monotonic time.

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <vector>

#include "cluster/status/ensemble_status.hpp"

namespace troupe::http {

class metric_history {
 public:
  enum metric : std::uint8_t {
    reads_per_s,
    writes_per_s,
    read_ms,
    write_ms,
    fsync_ms,
    lag,
    connections,
    outstanding,
    watches,
    znodes,
    memory_bytes,
    disk_free_bytes,
    metric_count,
  };
  static constexpr std::array<const char*, metric_count> metric_names{
      "reads_per_s", "writes_per_s", "read_ms", "write_ms", "fsync_ms",     "lag",
      "connections", "outstanding",  "watches", "znodes",   "memory_bytes", "disk_free_bytes"};

  struct range {
    const char* name;
    std::int64_t step_ms;
    std::int64_t steps;
  };
  static constexpr std::array<range, 3> ranges{{{"10m", 2'000, 300}, {"1h", 10'000, 360}, {"24h", 300'000, 288}}};

  static constexpr std::size_t max_nodes = 32;  ///< each takes 46 KB
  static constexpr std::size_t max_elections = 200;

  struct election {
    std::int64_t at_ms = 0;
    node_id leader = 0;  ///< 0: the leader was lost
    epoch_t epoch = 0;
    bool is_same_epoch = false;  ///< there was no election: this node has found the leader again that it had lost
  };

  /// The mean of each metric during one step. NaN: no value is known.
  using point = std::array<float, metric_count>;

  struct series {
    std::int64_t first_ms = 0;  ///< when the first step began; the last step is still in progress
    std::map<node_id, std::vector<point>> nodes;
  };

  /// Call it about once a second. `now_ms` is not negative, and never decreases.
  void add(std::int64_t now_ms, const status::ensemble_view&);

  /// `range_index` refers to `ranges`. Each node has a point for every step.
  series read(std::size_t range_index, std::int64_t now_ms) const;
  const std::deque<election>& elections() const { return elections_; }

 private:
  /// A mean is the sum of the amounts divided by the sum of the weights, so a latency is weighted by its requests.
  struct weighted {
    double amount = 0;
    double weight = 0;
  };
  using sample = std::array<weighted, metric_count>;

  class ring {
   public:
    explicit ring(const range&);
    void add(std::int64_t step, const sample&);
    point at(std::int64_t step) const;

   private:
    std::size_t index_of(std::int64_t step) const { return static_cast<std::size_t>(step) % points_.size(); }

    std::vector<point> points_;
    std::int64_t last_step_ = -1;
    sample sums_{};  ///< of the last step
  };

  struct node_history {
    std::array<ring, ranges.size()> rings{ring(ranges[0]), ring(ranges[1]), ring(ranges[2])};
    std::int64_t heard_ms = 0;
    std::int64_t uptime_ms = -1;  ///< of the last report; -1: there was none
    status::traffic_totals totals{};
  };

  node_history* history_of(node_id, std::int64_t now_ms);
  static sample sample_of(const status::node_report&, const node_history& before);
  void note_leader(std::int64_t now_ms, const status::ensemble_view&);

  std::map<node_id, node_history> nodes_;
  std::deque<election> elections_;
  election current_;
  epoch_t last_led_epoch_ = 0;  ///< 0: no leader has been seen yet
  /// The nodes that were seen before any leader was. The first leader that is not among them may have led for months.
  std::set<node_id> candidates_;
};

}  // namespace troupe::http
