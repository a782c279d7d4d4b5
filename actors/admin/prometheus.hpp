#pragma once
/// The metrics in Prometheus' text format. ZooKeeper's metrics have the names of ZooKeeper's own Prometheus provider.

#include <string>

#include "actors/admin/node_view.hpp"

namespace troupe::admin {

inline constexpr const char* prometheus_content_type = "text/plain; version=0.0.4; charset=utf-8";

std::string prometheus_text(const node_view&);

}  // namespace troupe::admin
