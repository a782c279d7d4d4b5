#pragma once
/// The metrics of a node. Each is one row of the table in metrics.cpp, from which `mntr`, /commands/monitor, /metrics,
/// the console and the reference in docs/monitoring.md are made.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "actors/admin/node_view.hpp"

namespace troupe::admin {

/// A latency_summary at one moment, in milliseconds.
struct summary {
  std::uint64_t count = 0;
  double sum = 0;
  double average = 0;
  std::uint64_t min = 0;
  std::uint64_t max = 0;
  double p50 = 0;
  double p95 = 0;
  double p99 = 0;
  double p999 = 0;
};

/// A double is printed with four decimals.
using scalar = std::variant<std::int64_t, std::uint64_t, double, std::string>;
using metric_value = std::variant<scalar, summary>;

std::string scalar_text(const scalar&);

/// What the source of a metric may read.
struct metric_input : node_view {
  explicit metric_input(const node_view& node) : node_view(node), clients(node.stats.of_clients) {}
  const all_client_numbers clients;
  const backup::status backups = stats.backups.get();
};

struct metric {
  enum class kind : std::uint8_t {
    text,
    gauge,
    counter,  ///< since the start, or since `srst`
    summary,
  };
  enum class origin : std::uint8_t {
    zookeeper,        ///< ZooKeeper has a metric of this name
    troupe,           ///< Prometheus gets the name with the prefix "troupe_"
    prometheus_only,  ///< the same, and no other output has it
    process,          ///< one of Prometheus' standard metrics, which no other output has
  };
  /// Which nodes report the metric.
  enum class scope : std::uint8_t { all, ensemble, leader, tls, backups, mirrors };

  std::string name;
  kind type;
  origin from;
  scope where;
  std::string_view help;
  std::function<metric_value(const metric_input&)> source;
  std::string_view see_also{};  ///< a Markdown link, for the manual

  std::string prometheus_name() const { return has_prefix() ? "troupe_" + name : name; }
  bool has_prefix() const { return from == origin::troupe || from == origin::prometheus_only; }
  bool is_only_for_prometheus() const { return from == origin::prometheus_only || from == origin::process; }
};

/// In the order of the output.
const std::vector<metric>& metric_table();

/// A metric that each request type has.
struct request_type_metric {
  std::string_view suffix;           ///< in `mntr`, after request_type_NAME_
  std::string_view prometheus_name;  ///< a counter with the label `type`; empty: only `mntr` has the metric
  std::string_view help;
  const relaxed<std::uint64_t> request_type_stats::*source;
  bool is_microseconds = false;  ///< Prometheus gets seconds
};

const std::vector<request_type_metric>& request_type_metric_table();

/// A summary that has only a count and a sum, perhaps for each value of the label `key`. The table is in total_metrics.cpp.
struct total_metric {
  std::string_view name;  ///< ZooKeeper's
  std::string_view help;
  std::function<std::vector<keyed_total>(const node_stats&)> source;
  std::uint64_t divisor = 1;  ///< of the sum
};

const std::vector<total_metric>& total_metric_table();

struct sample {
  const metric* of;
  metric_value value;
};

/// The present values of the metrics that this node reports.
std::vector<sample> sample_metrics(const node_view&);

struct monitor_entry {
  std::string name;  ///< without "zk_"
  scalar value;
};

/// The flat list of `mntr` and /commands/monitor, in which a summary is nine entries.
std::vector<monitor_entry> monitor_entries(const node_view&);

/// The Markdown tables of docs/monitoring.md.
std::string metrics_reference();

}  // namespace troupe::admin
