/// Findings about memory: nodes that are nearly full, nodes that could not return, and requests that were refused.

#include <algorithm>

#include "cluster/status/commands.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

void add_removal(finding& found, const ensemble_view& view, node_id id) {
  const node_commands other(view, command_node(view));
  found.remedies.push_back({"Or remove " + node_text(id) + " from the ensemble, if it will not return.",
                            other.for_ensemble("member remove " + std::to_string(id))});
}

finding low_memory(const ensemble_view& view, const node_report& report) {
  finding found{"memory-low", severity_of(report.health.memory), report.id,
                node_text(report.id) + " uses " + size_text(report.health.memory_used_bytes) + " of its " +
                    size_text(report.health.memory_limit_bytes) + " of memory"};
  if (report.health.memory == health::state::critical) found.summary += ", so new znodes or watches are refused";
  found.remedies.push_back(raise_memory(view, report.id));
  found.remedies.push_back(
      {"Or find the clients that create the znodes and watches.", node_commands(view, report.id).for_http_port("top")});
  return found;
}

finding low_memory_while_down(const ensemble_view& view, const health::member_estimate& member) {
  const bool votes = view.members.votes(member.id);
  finding found{"memory-low", votes ? severity_of(member.health.memory) : severity::warning, member.id,
                node_text(member.id) + " is down, and would use " + size_text(member.health.memory_used_bytes) +
                    " of its " + size_text(member.health.memory_limit_bytes) + " of memory"};
  if (!votes) found.summary += ", so it cannot serve";
  if (found.level == severity::critical) found.summary += ", so new znodes are refused";
  found.remedies.push_back(raise_memory(view, member.id));
  add_removal(found, view, member.id);
  return found;
}

void diagnose_down_members(const ensemble_view& view, const node_report& leader, std::vector<finding>& out) {
  for (const auto& member : leader.memories.smaller_than(leader.health)) {
    if (view.members.find(member.id) == nullptr || !view.is_down(member.id)) continue;
    const bool is_full_voter = view.members.votes(member.id) && member.health.memory != health::state::ok;
    if (is_full_voter || is_outgrown(view, member.id)) out.push_back(low_memory_while_down(view, member));
  }
}

/// The same nodes as in health::request_size_limit.
health::member_estimate node_with_least_free_memory(const ensemble_view& view, const node_report& refusing) {
  auto least = refusing.memories.tightest(refusing.health, view.members);
  for (const auto& entry : view.nodes) {
    const bool counts = entry.id == refusing.id || entry.id == least.id || view.members.votes(entry.id);
    if (!counts || !entry.report || entry.report->health.memory_limit_bytes == 0) continue;
    if (least.id == 0 || entry.report->health.memory_free_bytes() < least.health.memory_free_bytes())
      least = {entry.id, entry.report->health};
  }
  return least.id != 0 ? least : health::member_estimate{refusing.id, refusing.health};
}

finding refused_requests(const ensemble_view& view, const node_report& report) {
  const auto least = node_with_least_free_memory(view, report);
  finding found{"requests-refused", severity::warning, report.id,
                node_text(report.id) + " has recently refused " + std::to_string(report.refused_requests) +
                    (report.refused_requests == 1 ? " request" : " requests") + " for lack of memory; " +
                    node_text(least.id) + " has the least free memory, " + size_text(least.health.memory_free_bytes()) +
                    " of " + size_text(least.health.memory_limit_bytes)};
  found.remedies.push_back(raise_memory(view, least.id));
  found.remedies.front().text += " Do the same on each node that has as little.";
  found.remedies.push_back(
      {"Or make the client send smaller requests. The server log of " + node_text(report.id) + " names the limit."});
  if (view.is_down(least.id)) add_removal(found, view, least.id);
  return found;
}

}  // namespace

remedy raise_memory(const ensemble_view& view, node_id id) {
  const node_commands node(view, id);
  const auto text = "Raise `memory` in " + node.config_file() + ", or the limit of its container, and ";
  const remedy_step step{action::raise_memory, {id}};
  if (!view.is_down(id)) return {text + "restart " + node_text(id) + ".", node.safe_restart(), step};
  return {text + "start " + node_text(id) + ". If it runs already, check its network connection.", node.start(), step};
}

bool is_outgrown(const ensemble_view& view, node_id id) {
  const auto* leader = view.report_of(view.leader());
  return leader != nullptr && std::ranges::any_of(leader->memories.list, [&](const health::member_memory& one) {
           return one.node == id && leader->memories.is_outgrown(one, leader->health.tree, view.members);
         });
}

void diagnose_memory(const ensemble_view& view, std::vector<finding>& out) {
  for (const auto& entry : view.nodes)
    if (entry.report && entry.report->health.memory != health::state::ok)
      out.push_back(low_memory(view, *entry.report));
  if (const auto* leader = view.report_of(view.leader())) diagnose_down_members(view, *leader, out);
  for (const auto& entry : view.nodes)
    if (entry.report && entry.report->refused_requests != 0) out.push_back(refused_requests(view, *entry.report));
}

}  // namespace troupe::status
