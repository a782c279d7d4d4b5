#pragma once
/// The numbers of a node, by the names that ZooKeeper gave them, in one list: the four-letter word mntr prints it, and so does
/// the HTTP port, for Prometheus and as JSON. A new number is one line in metrics.cpp.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "actors/admin/node_stats.hpp"
#include "actors/gateway/options.hpp"

namespace troupe::gateway {

struct metric {
  enum class kind : std::uint8_t {
    text,
    gauge,
    counter,  ///< since the start, or since `srst`
  };
  std::string name;  ///< without "zk_"
  kind what;
  std::string value;
  std::string_view help;
  bool own = false;  ///< ZooKeeper has none of this name
};

/// Times in milliseconds, as they were at one moment.
struct summary {
  std::string name;
  std::string_view help;
  std::uint64_t count = 0;
  double sum = 0, average = 0;
  std::uint64_t min = 0, max = 0;
  double p50 = 0, p95 = 0, p99 = 0, p999 = 0;
};

struct node_metrics {
  std::vector<metric> numbers;
  std::vector<summary> summaries;
};

/// What is asked for them: of one port, with the numbers of all.
struct metrics_source {
  const options& opts;
  const node_stats& stats;
  std::int64_t now_ms;  ///< monotonic
  std::size_t open_descriptors;
};

node_metrics metrics_of(const metrics_source&);

/// Lines of name, tab and value, as `mntr` has them, with the request types of one's own.
std::string metrics_text(const metrics_source&);

// ---- what else tells of the node's role

/// "leader", "follower", "observer" or "standalone".
std::string mode_of(const node_stats&);
/// One that is alone leads, too, but answers as ZooKeeper's standalone server.
bool leads_others(const node_stats&);
double average_latency_ms(const client_numbers&);
std::uint64_t least_latency_ms(const client_numbers&);

/// ZooKeeper 3.9 is what we speak: clients compare the number; what follows it is ours.
std::string version_text();

}  // namespace troupe::gateway
