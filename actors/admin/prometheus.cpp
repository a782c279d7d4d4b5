#include "actors/admin/prometheus.hpp"

#include <spdlog/fmt/fmt.h>

#include <map>
#include <string_view>

#include "actors/admin/metrics.hpp"
#include "cluster/status/ensemble_status.hpp"

namespace troupe::admin {

namespace {

std::string escape_label(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '\\' || c == '"') out += '\\';
    if (c == '\n') {
      out += "\\n";
    } else {
      out += c;
    }
  }
  return out;
}

/// Prometheus requires a counter to end in _total, and reserves _count and the like for summaries. A name that breaks
/// these rules, as many of ZooKeeper's do, is left untyped.
std::string_view prometheus_type(const std::string& name, metric::kind type) {
  if (type == metric::kind::summary) return "summary";
  if (type == metric::kind::counter) return name.ends_with("_total") ? "counter" : "untyped";
  for (const char* reserved : {"_total", "_count", "_sum", "_bucket"}) {
    if (name.ends_with(reserved)) return "untyped";
  }
  return "gauge";
}

std::string help_and_type(std::string_view name, std::string_view type, std::string_view help) {
  return fmt::format("# HELP {} {}\n# TYPE {} {}\n", name, help, name, type);
}

/// Prometheus has no text values, so these metrics become labels.
std::string node_info(const std::vector<sample>& samples) {
  std::string labels;
  for (const auto& [row, value] : samples) {
    if (row->type != metric::kind::text) continue;
    if (!labels.empty()) labels += ',';
    labels += fmt::format("{}=\"{}\"", row->name, escape_label(scalar_text(std::get<scalar>(value))));
  }
  return help_and_type("troupe_node_info", "gauge", "Version and role of this node, as labels; always 1") +
         fmt::format("troupe_node_info{{{}}} 1\n", labels);
}

std::string summary_lines(const std::string& name, const summary& times) {
  std::string out;
  for (const auto& [quantile, value] :
       {std::pair{"0.5", times.p50}, {"0.95", times.p95}, {"0.99", times.p99}, {"0.999", times.p999}})
    out += fmt::format("{}{{quantile=\"{}\"}} {}\n", name, quantile, value);
  return out + fmt::format("{}_sum {}\n{}_count {}\n", name, times.sum, name, times.count);
}

std::string total_lines(const total_metric& row, const node_stats& stats) {
  auto out = help_and_type(row.name, "summary", row.help);
  for (const auto& one : row.source(stats)) {
    const auto label = one.key.empty() ? std::string() : fmt::format("{{key=\"{}\"}}", escape_label(one.key));
    const auto sum = static_cast<double>(one.sum) / static_cast<double>(row.divisor);
    out += fmt::format("{0}_sum{1} {2}\n{0}_count{1} {3}\n", row.name, label, sum, one.count);
  }
  return out;
}

std::string request_type_lines(const request_type_metric& row, const node_stats& stats) {
  if (stats.request_types.empty() || row.prometheus_name.empty()) return {};
  auto out = help_and_type(row.prometheus_name, "counter", row.help);
  for (const auto& type : stats.request_types) {
    const std::uint64_t value = type.*row.source;
    const auto text = row.is_microseconds ? fmt::format("{}", static_cast<double>(value) / 1e6) : std::to_string(value);
    out += fmt::format("{}{{type=\"{}\"}} {}\n", row.prometheus_name, escape_label(type.name), text);
  }
  return out;
}

/// `subject`: "client" or "path".
std::string top_lines(std::string_view subject, const std::vector<commit::usage>& top,
                      const commit::tenant_report& report) {
  std::string out;
  if (top.empty()) return out;
  for (const auto& [unit, amount] :
       {std::pair{"requests", &commit::usage::requests}, {"bytes", &commit::usage::bytes}}) {
    const auto name = fmt::format("troupe_top_{}_{}_per_second", subject, unit);
    out += help_and_type(name, "gauge", fmt::format("Estimated {} per second of the busiest {}s", unit, subject));
    for (const auto& one : top)
      out += fmt::format("{}{{{}=\"{}\"}} {:.1f}\n", name, subject, escape_label(one.name),
                         report.per_second(one.*amount));
  }
  return out;
}

/// A finding can occur several times for one node, but Prometheus rejects a repeated series. So the value is a count.
std::string finding_lines(const node_stats& stats) {
  const auto shown = stats.status.get();
  if (!shown || shown->findings.empty()) return {};
  std::map<std::string, int> counts;
  for (const auto& one : shown->findings)
    ++counts[fmt::format(R"(finding="{}",severity="{}",node_id="{}")", escape_label(one.id), name_of(one.level),
                         int{one.node})];
  auto out = help_and_type("troupe_finding", "gauge", "The findings of `troupe status`; node_id 0 is the ensemble");
  for (const auto& [labels, count] : counts) out += fmt::format("troupe_finding{{{}}} {}\n", labels, count);
  return out;
}

}  // namespace

std::string prometheus_text(const node_view& node) {
  const auto samples = sample_metrics(node);
  auto out = node_info(samples);
  for (const auto& [row, value] : samples) {
    if (row->type == metric::kind::text) continue;
    const auto name = row->prometheus_name();
    out += help_and_type(name, prometheus_type(name, row->type), row->help);
    if (const auto* times = std::get_if<summary>(&value)) {
      out += summary_lines(name, *times);
    } else {
      out += fmt::format("{} {}\n", name, scalar_text(std::get<scalar>(value)));
    }
  }
  for (const auto& row : total_metric_table()) out += total_lines(row, node.stats);
  for (const auto& row : request_type_metric_table()) out += request_type_lines(row, node.stats);
  out += finding_lines(node.stats);
  const auto tenants = node.stats.tenants.get();
  out += top_lines("client", tenants->for_anybody.clients, *tenants);
  out += top_lines("path", tenants->for_anybody.paths, *tenants);
  return out;
}

}  // namespace troupe::admin
