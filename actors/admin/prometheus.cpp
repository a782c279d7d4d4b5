#include "actors/admin/prometheus.hpp"

#include <spdlog/fmt/fmt.h>

#include <string_view>

namespace troupe::http {

namespace {

using gateway::metric;

/// Within quotes.
std::string escaped(std::string_view text) {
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

/// Prometheus' own rules want a counter to end in _total, and nothing but summaries in _count and the like. ZooKeeper's names do not
/// follow them: those are left without a type.
std::string_view type_of(const std::string& name, metric::kind what) {
  if (what == metric::kind::counter) return name.ends_with("_total") ? "counter" : "untyped";
  for (const char* reserved : {"_total", "_count", "_sum", "_bucket"}) {
    if (name.ends_with(reserved)) return "untyped";
  }
  return "gauge";
}

class writer {
 public:
  void head(const std::string& name, std::string_view type, std::string_view help) {
    out_ += fmt::format("# HELP {} {}\n# TYPE {} {}\n", name, help, name, type);
  }
  template <class T>
  void line(const std::string& name, const T& value) {
    out_ += fmt::format("{} {}\n", name, value);
  }
  std::string take() { return std::move(out_); }

 private:
  std::string out_;
};

void write_info(writer& out, const gateway::node_metrics& all) {
  std::string labels;
  for (const auto& one : all.numbers) {
    if (one.what != metric::kind::text) continue;
    labels += (labels.empty() ? "" : ",") + one.name + "=\"" + escaped(one.value) + "\"";
  }
  out.head("troupe_node_info", "gauge", "What kind of node this is; always 1");
  out.line("troupe_node_info{" + labels + "}", 1);
}

void write_request_types(writer& out, const node_stats& stats) {
  if (stats.request_types.empty()) return;
  auto each = [&](const std::string& name, std::string_view help, auto value) {
    out.head(name, "counter", help);
    for (const auto& type : stats.request_types) out.line(name + "{type=\"" + escaped(type.name) + "\"}", value(type));
  };
  each("troupe_request_type_calls_total", "Calls of a request type", [](auto& t) { return t.calls.load(); });
  each("troupe_request_type_failures_total", "Calls that failed", [](auto& t) { return t.failures.load(); });
  each("troupe_request_type_timeouts_total", "Calls that took too long", [](auto& t) { return t.timeouts.load(); });
  each("troupe_request_type_seconds_total", "Time that everything else waited for them",
       [](auto& t) { return static_cast<double>(t.total_us.load()) / 1e6; });
}

}  // namespace

std::string prometheus_text(const gateway::metrics_source& from) {
  writer out;
  const auto all = gateway::metrics_of(from);
  write_info(out, all);
  out.head("troupe_serving", "gauge", "1 while it has a leader, or leads: it serves clients");
  out.line("troupe_serving", from.stats.role != node_stats::role_is::looking ? 1 : 0);
  out.head("troupe_leading", "gauge", "1 while it leads");
  out.line("troupe_leading", from.stats.role == node_stats::role_is::leading ? 1 : 0);
  for (const auto& one : all.numbers) {
    if (one.what == metric::kind::text) continue;
    const auto name = (one.own ? "troupe_" : "") + one.name;
    out.head(name, type_of(name, one.what), one.help);
    out.line(name, one.value);
  }
  for (const auto& one : all.summaries) {
    out.head(one.name, "summary", one.help);
    for (const auto& [share, value] :
         {std::pair{"0.5", one.p50}, {"0.95", one.p95}, {"0.99", one.p99}, {"0.999", one.p999}})
      out.line(one.name + "{quantile=\"" + share + "\"}", value);
    out.line(one.name + "_sum", one.sum);
    out.line(one.name + "_count", one.count);
  }
  write_request_types(out, from.stats);
  return out.take();
}

}  // namespace troupe::http
