#include "cluster/status/fresh_reports.hpp"

#include <algorithm>
#include <limits>

namespace troupe::status {

namespace {

/// How long after the fetch of `before` the node had this uptime, at least. The entry must have a report.
std::int64_t time_after_fetch_ms(std::int64_t uptime_ms, const node_entry& before) {
  // A node renews its view twice a second, on a tick.
  constexpr std::int64_t max_view_age_ms = 750;
  return uptime_ms - before.report->uptime_ms - before.report_age_ms - max_view_age_ms;
}

}  // namespace

bool has_fresh_restart_check(const ensemble_view& view, const ensemble_view& earlier, node_id id) {
  const auto* report = view.report_of(id);
  if (report == nullptr || !report->restart || !report->restart->last || earlier.report_of(id) == nullptr) return false;
  return time_after_fetch_ms(report->restart->last->began_ms, *earlier.find(id)) > 0;
}

ensemble_view with_fresh_reports(ensemble_view view, const ensemble_view& earlier) {
  for (auto& node : view.nodes) {
    // The leader may notice the loss of this node later than the viewing node did, and still list it as in sync.
    if (!node.report && !node.connected) node.report_age_ms = std::numeric_limits<std::int64_t>::max();
    const auto* before = earlier.find(node.id);
    // An incomplete report is the node's direct answer to `srvr`.
    if (!node.report || !node.report->is_complete() || before == nullptr || !before->report) continue;
    const auto after_question_ms = time_after_fetch_ms(node.report->uptime_ms, *before);
    if (after_question_ms <= 0) node.report_age_ms = std::numeric_limits<std::int64_t>::max();
    // A connection that drops all packets stays open until peer-timeout.
    for (auto& link : node.report->links)
      if (link.silent_ms >= after_question_ms) link.silent_ms = std::numeric_limits<std::int64_t>::max();
  }
  return view;
}

void align_figures(ensemble_view& view) {
  auto* leading = view.find(view.leader());
  if (leading == nullptr || !leading->report || !leading->report->is_complete()) return;
  auto& leader = *leading->report;
  const bool is_quiet = std::ranges::all_of(view.nodes, [&](const node_entry& node) {
    return !node.report || !node.report->has_leader() || node.report->zxid == leader.zxid;
  });
  if (is_quiet) leader.learners_compared_to = std::max(leader.learners_compared_to, leader.zxid);
  if (leader.learners_compared_to == 0) return;  // It has only just been elected.
  leader.last_logged = leader.learners_compared_to;
  leader.zxid = std::min(leader.zxid, leader.last_logged);
  for (auto& row : leader.learners) {
    auto* node = view.find(row.id);
    if (node == nullptr || !node->report || !node->report->has_leader()) continue;
    if (is_quiet && row.sync != sync_state::lagging) row.logged = std::max(row.logged, leader.zxid);
    node->report->last_logged = row.logged;
    node->report->zxid = std::min(row.logged, leader.zxid);
    if (row.sync == sync_state::in_sync) node->report->sessions = leader.sessions;
  }
}

}  // namespace troupe::status
