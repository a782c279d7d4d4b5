#include "cluster/status/findings.hpp"

#include <algorithm>

#include "cluster/status/links.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

/// Reports come twice a second. A node that has sent none for so long may hang, although its connection is still open.
constexpr std::int64_t stale_report_ms = 2000;

/// The voters among `others` whose disk is bad in this way, if the stop would make the quorum depend on one of them.
std::vector<node_id> needed_bad_disks(const ensemble_view& view, node_id id, const std::vector<node_id>& others,
                                      health::state health::node_health::* condition) {
  const auto is_bad = [&](node_id voter) {
    const auto* report = view.report_of(voter);
    return report != nullptr && report->health.*condition == health::state::critical;
  };
  std::vector<node_id> bad;
  std::vector<node_id> good;
  for (const auto other : others) (is_bad(other) ? bad : good).push_back(other);
  if (can_serve(view, good, link_state::up)) return {};
  // A node that lags, or that rejoins again and again, still lets writes pass.
  if (!view.is_down(id) && !is_bad(id)) good.push_back(id);
  return view.members.quorum(good) ? bad : std::vector<node_id>{};
}

/// `others` is a quorum. Writes are refused when the quorum needs a voter whose disk is full. A voter whose disk is slow may be
/// in sync for a moment, but it may be too slow to complete an election.
stop_verdict verdict_by_disks(const ensemble_view& view, node_id id, const std::vector<node_id>& others) {
  if (const auto full = needed_bad_disks(view, id, others, &health::node_health::disk_space); !full.empty())
    return {false, "writes would be refused, because the disk is nearly full on " + nodes_text(full)};
  if (const auto slow = needed_bad_disks(view, id, others, &health::node_health::disk_speed); !slow.empty())
    return {false, "the quorum would depend on the slow disk of " + nodes_text(slow)};
  return {true, "a quorum stays in sync: " + nodes_text(others)};
}

/// The voters with full memory, if the leader has heard of none of them. The next leader may, and then refuses new znodes.
std::vector<node_id> full_voters_unknown_to_leader(const ensemble_view& view) {
  const auto in_sync = view.voters_in_sync();
  std::vector<node_id> full;
  for (const auto& node : view.nodes) {
    if (!view.members.votes(node.id) || !node.report || node.report->health.memory != health::state::critical) continue;
    if (std::ranges::count(in_sync, node.id) != 0) return {};
    full.push_back(node.id);
  }
  return full;
}

/// A quorum of these voters can serve the clients, and can finish a cut-over that has begun.
std::vector<node_id> mirroring_voters(const ensemble_view& view) {
  std::vector<node_id> ids;
  for (const auto& node : view.nodes)
    if (view.members.votes(node.id) && is_mirror_in_sync(view, node.id)) ids.push_back(node.id);
  return ids;
}

}  // namespace

bool is_mirror_in_sync(const ensemble_view& view, node_id id) {
  const auto* report = view.report_of(id);
  return report != nullptr && report->role == node_role::mirror && report->mirror != mirror_problem::not_in_sync;
}

node_id command_node(const ensemble_view& view) {
  if (view.self != 0) return view.self;
  const auto found = std::ranges::find_if(view.nodes, [](const auto& node) { return node.deployed.has_value(); });
  return found != view.nodes.end() ? found->id : node_id{0};
}

std::vector<finding> diagnose(const ensemble_view& view, const std::vector<finding>& earlier) {
  std::vector<finding> found;
  diagnose_links(view, found);
  diagnose_quorum(view, found);
  diagnose_resources(view, found);
  diagnose_memory(view, found);
  diagnose_restarts(view, found);
  diagnose_configuration(view, found);
  diagnose_access(view, found);
  diagnose_extensions(view, found);
  diagnose_backups(view, found);
  diagnose_clients(view, found);
  diagnose_mirror(view, found);  // It may replace all other findings.
  for (auto& one : found) {
    const auto same =
        std::ranges::find_if(earlier, [&](const auto& old) { return old.id == one.id && old.node == one.node; });
    one.since_ms = same != earlier.end() ? same->since_ms : view.now_ms;
  }
  // A node may be catching up only because of what another finding names, so that one comes first.
  const auto urgency = [](const finding& one) { return std::pair{one.level, !one.only_needs_time()}; };
  std::stable_sort(found.begin(), found.end(),
                   [&](const finding& a, const finding& b) { return urgency(a) > urgency(b); });
  return found;
}

/// A leader that has just lost its followers still reports that it leads.
bool quorum_serves(const ensemble_view& view) {
  std::vector<node_id> serving;
  for (const auto& node : view.nodes) {
    if (node.report && node.report->mirror == mirror_problem::not_in_sync) continue;
    if (node.report && node.report->mirror == mirror_problem::returned) return false;
    if (!view.is_down(node.id) && view.role_of(node.id) != node_role::looking) serving.push_back(node.id);
  }
  return (view.is_serving() || view.is_mirroring()) && view.members.quorum(serving);
}

stop_verdict safe_to_stop(const ensemble_view& view, node_id id) {
  if (!view.is_serving() && !view.is_mirroring()) return {false, "the ensemble has no leader"};
  if (view.members.voters() == 1 && view.members.votes(id)) return {false, "it is the only voter"};
  auto others = view.is_serving() ? view.voters_in_sync() : mirroring_voters(view);
  std::erase_if(others,
                [&](node_id other) { return other == id || view.find(other)->report_age_ms > stale_report_ms; });
  if (can_serve(view, others, link_state::up)) {
    if (const auto full = full_voters_unknown_to_leader(view); id == view.leader() && !full.empty())
      return {false, "the next leader would refuse new znodes, because the memory is full on " + nodes_text(full) +
                         "; raise `memory` there first"};
    return verdict_by_disks(view, id, others);
  }
  if (view.members.quorum(others)) {
    return {false,
            "the quorum would be lost, because the connection is down or unreliable between " +
                pairs_text(view, others, link_state::interrupted, link_state::down),
            can_serve(view, others, link_state::interrupted)};
  }
  std::vector<node_id> lacking;
  for (const auto& member : view.members.members) {
    if (member.id != id && view.members.votes(member.id) && std::ranges::count(others, member.id) == 0)
      lacking.push_back(member.id);
  }
  if (lacking.empty()) return {false, "the other voters are not a quorum"};
  if (!view.is_serving()) {
    return {false, "these voters are down or not in sync with ZooKeeper: " + nodes_text(lacking) +
                       ". A cut-over may be in progress; check `troupe migrate status`"};
  }
  return {false, "the quorum would be lost, because these voters are down or not in sync: " + nodes_text(lacking)};
}

const char* state_name(const ensemble_status& now) {
  if (!now.view.is_serving() && !quorum_serves(now.view)) return "down";
  return now.has_warnings() ? "degraded" : "healthy";
}

std::string verdict_line(const ensemble_status& now) {
  const auto& view = now.view;
  const auto in_sync = view.is_serving() ? view.voters_in_sync() : mirroring_voters(view);
  const auto leader = view.is_serving() ? node_text(view.leader()) : view.is_mirroring() ? "ZooKeeper" : "no node";
  auto line = std::string(state_name(now)) + ": " + leader + " leads, " + std::to_string(in_sync.size()) + " of " +
              std::to_string(view.members.voters()) + " voters in sync";
  if (now.has_warnings()) line += "; start with the finding " + now.findings.front().id;
  return line;
}

bool knows_disk_space(const node_report& report) {
  return report.health.disk_free_bytes != 0 || report.health.disk_space != health::state::ok;
}

std::string log_line(const finding& found) {
  auto line = found.summary;
  if (found.remedies.empty()) return line;
  const auto& first = found.remedies.front();
  if (!first.loses_data) {
    line += ". " + first.text;
    if (!first.command.empty()) line += " Command: " + first.command;
  }
  if (first.loses_data || found.remedies.size() > 1) line += " (`troupe status` lists all remedies)";
  return line;
}

}  // namespace troupe::status
