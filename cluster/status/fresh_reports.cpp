#include "cluster/status/fresh_reports.hpp"

#include <limits>

namespace troupe::status {

ensemble_view with_fresh_reports(ensemble_view view, const ensemble_view& earlier) {
  // A node renews its view twice a second, on a tick.
  constexpr std::int64_t max_view_age_ms = 750;
  for (auto& node : view.nodes) {
    // The leader may notice the loss of this node later than the viewing node did, and still list it as in sync.
    if (!node.report && !node.connected) node.report_age_ms = std::numeric_limits<std::int64_t>::max();
    const auto* before = earlier.find(node.id);
    // An incomplete report is the node's direct answer to `srvr`.
    if (!node.report || !node.report->is_complete() || before == nullptr || !before->report) continue;
    if (node.report->uptime_ms - before->report->uptime_ms <= before->report_age_ms + max_view_age_ms)
      node.report_age_ms = std::numeric_limits<std::int64_t>::max();
  }
  return view;
}

}  // namespace troupe::status
