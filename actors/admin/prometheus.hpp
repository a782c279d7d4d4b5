#pragma once
/// The numbers of a node in Prometheus' text format: ZooKeeper's by the names that ZooKeeper's own provider gives them, ours with
/// "troupe_" before them.

#include <string>

#include "actors/admin/metrics.hpp"

namespace troupe::http {

inline constexpr const char* prometheus_type = "text/plain; version=0.0.4; charset=utf-8";

std::string prometheus_text(const gateway::metrics_source&);

}  // namespace troupe::http
