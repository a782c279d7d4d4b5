/// Findings about memory: nodes that are nearly full, nodes that could not return, and requests that were refused.

#include <algorithm>
#include <functional>
#include <optional>

#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "cluster/status/findings.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

void add_removal(finding& found, const ensemble_view& view, node_id id) {
  const node_commands other(view, command_node(view));
  found.remedies.push_back({"Or remove " + node_text(id) + " from the ensemble, if it will not return.",
                            other.for_ensemble("member remove " + std::to_string(id))});
}

/// The largest part comes first.
std::string memory_parts_text(const node_report& report) {
  using part = std::pair<std::uint64_t, std::string>;
  const auto& usage = report.memory;
  std::vector<part> parts{{report.health.tree.bytes, "the tree"},
                          {usage.watch_bytes, "watches"},
                          {usage.event_bytes, "events"},
                          {usage.buffer_bytes, "buffers"},
                          {usage.overhead_bytes, "overhead"}};
  std::erase_if(parts, [](const part& one) { return one.first < std::uint64_t{1} << 20; });
  std::ranges::sort(parts, std::greater<>());
  return joined(parts, ", ", [](const part& one) { return one.second + " " + size_text(one.first); });
}

/// Advises limiting the top watcher if watches take more memory than the tree, and otherwise deleting znodes.
void add_reduction(finding& found, const ensemble_view& view, const node_report& report) {
  const node_commands node(view, report.id);
  const auto& top = report.memory.top_watcher;
  if (report.memory.watch_bytes <= report.health.tree.bytes || top.watches == 0) {
    found.remedies.push_back(
        {"Or delete znodes, which is not refused, and find the clients that create the znodes and watches.",
         node.for_http_port("top")});
    return;
  }
  found.summary += ". The watches of " + top.name() + " take the most, up to " + size_text(top.bytes) + "; it has " +
                   std::to_string(top.watches) + " of the node's " + std::to_string(report.watches) + " watches";
  found.remedies.push_back({"Or limit the watches of the clients at " + top.address +
                                ", and then restart that client, because a limit removes no watch.",
                            node.for_ensemble("limit set " + shell_word("ip:" + top.address) + " --watches=COUNT")});
}

finding low_memory(const ensemble_view& view, const node_report& report) {
  finding found{"memory-low", severity_of(report.health.memory), report.id,
                node_text(report.id) + " uses " + size_text(report.health.memory_used_bytes) + " of its " +
                    size_text(report.health.memory_limit_bytes) + " of memory"};
  if (report.health.memory == health::state::critical) found.summary += ", so new znodes or watches are refused";
  if (report.memory.overhead_bytes != 0) found.summary += ". In use: " + memory_parts_text(report);
  // The restart is refused while the quorum needs this node.
  std::vector<node_id> missing;
  for (const auto& member : view.members.members)
    if (!member.observer && view.is_down(member.id) && !is_outgrown(view, member.id)) missing.push_back(member.id);
  if (!missing.empty() && !safe_to_stop(view, report.id).safe) add_start_remedies(view, missing, found.remedies);
  found.remedies.push_back(raise_memory(view, report.id));
  add_reduction(found, view, report);
  return found;
}

/// Nothing if the node could return, and its memory is not nearly full.
std::optional<finding> low_memory_while_down(const ensemble_view& view, const node_report& leader, node_id id) {
  const auto memory_bytes = leader.memories.of(id);
  if (memory_bytes == 0 || memory_bytes >= leader.health.memory_limit_bytes) return std::nullopt;
  const auto estimate = health::estimate_health_like(memory_bytes, leader.health);
  const bool can_return = !is_outgrown(view, id);
  if (can_return && (!view.members.votes(id) || estimate.memory == health::state::ok)) return std::nullopt;
  finding found{"memory-low", can_return ? severity_of(estimate.memory) : severity::warning, id,
                node_text(id) + " is down, and would use " + size_text(estimate.memory_used_bytes) + " of its " +
                    size_text(memory_bytes) + " of memory"};
  if (!can_return) found.summary += ", so it cannot serve";
  if (found.level == severity::critical) found.summary += ", so new znodes are refused";
  found.remedies.push_back(raise_memory(view, id));
  add_removal(found, view, id);
  return found;
}

finding refused_requests(const ensemble_view& view, const node_report& report) {
  const auto& refused = report.refused;
  finding found{"requests-refused", severity::warning, report.id,
                node_text(report.id) + " has recently refused " + std::to_string(refused.count) +
                    (refused.count == 1 ? " request" : " requests") + " for lack of memory; " +
                    node_text(refused.limiting_node) + " had the least free memory, " + size_text(refused.free_bytes) +
                    " of " + size_text(refused.memory_bytes)};
  found.remedies.push_back(raise_memory(view, refused.limiting_node));
  found.remedies.front().text += " Do the same on each node that has as little.";
  found.remedies.push_back(
      {"Or make the client send smaller requests. The server log of " + node_text(report.id) + " names the limit."});
  if (view.is_down(refused.limiting_node)) add_removal(found, view, refused.limiting_node);
  return found;
}

finding stalled_clients(const ensemble_view& view, const node_report& report) {
  const auto count = report.stalled_connections;
  finding found{"clients-stalled", severity::warning, report.id,
                node_text(report.id) + " has recently closed " + std::to_string(count) +
                    (count == 1 ? " connection" : " connections") + " that held memory and did not keep up"};
  found.remedies.push_back({"Find the clients, and check them for pauses or a slow network.",
                            node_commands(view, report.id).for_http_port("why")});
  found.remedies.push_back(raise_memory(view, report.id));
  return found;
}

}  // namespace

remedy raise_memory(const ensemble_view& view, node_id id) {
  const node_commands node(view, id);
  const auto text = "Raise `memory` in " + node.config_file() + ", or the limit of its container, and ";
  const remedy_step step{action::raise_memory, {id}};
  if (process_of(view, id) == process_state::hangs)
    return {text + "restart " + node_text(id) + ", which hangs." + node.edit_note(), node.forced_restart(), step};
  if (!view.is_down(id)) return {text + "restart " + node_text(id) + "." + node.edit_note(), node.safe_restart(), step};
  return {text + "start " + node_text(id) + ". If it runs already, check its network connection." + node.edit_note(),
          node.start(), step};
}

bool is_outgrown(const ensemble_view& view, node_id id) {
  const auto* leader = view.report_of(view.leader());
  return leader != nullptr && leader->memories.is_outgrown(id, leader->health.tree, view.members);
}

void diagnose_memory(const ensemble_view& view, std::vector<finding>& out) {
  for (const auto& entry : view.nodes)
    if (entry.report && entry.report->health.memory != health::state::ok)
      out.push_back(low_memory(view, *entry.report));
  const auto* leader = view.report_of(view.leader());
  for (const auto& member : view.members.members) {
    if (leader == nullptr || !view.is_down(member.id)) continue;
    if (auto found = low_memory_while_down(view, *leader, member.id)) out.push_back(std::move(*found));
  }
  for (const auto& entry : view.nodes)
    if (entry.report && entry.report->refused.count != 0) out.push_back(refused_requests(view, *entry.report));
  for (const auto& entry : view.nodes)
    if (entry.report && entry.report->stalled_connections != 0) out.push_back(stalled_clients(view, *entry.report));
}

}  // namespace troupe::status
