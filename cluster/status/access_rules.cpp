/// Findings about nodes that would admit a client whom other nodes refuse.

#include "cluster/status/access_rules.hpp"

#include <format>
#include <optional>

#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

constexpr auto keys_of_demands = "enforce-auth-schemes, skip-acl, tls-client-certificates and ports without TLS";

const access_report* access_of(const ensemble_view& view, node_id id) {
  const auto* report = view.report_of(id);
  return report != nullptr && report->access ? &*report->access : nullptr;
}

std::optional<finding> lower_demands(const ensemble_view& view, node_id id, const access_report& own) {
  if (const auto pending = doors::dropped_demands(own.demands_of_file, own.demands); !pending.empty()) {
    finding found{"demands-less", severity::warning, id,
                  std::format("the configuration of {} demands {} of its clients, but the running node does not",
                              node_text(id), joined(pending, " and "))};
    found.remedies.push_back(
        {"Restart the node, because a reload does not apply that change.", node_commands(view, id).safe_restart()});
    return found;
  }
  for (const auto& member : view.members.members) {
    const auto text = shortfall_text(view, id, member.id);
    if (text.empty()) continue;
    const node_commands node(view, id);
    finding found{"demands-less", severity::warning, id, text};
    if (view.members.find(id) == nullptr && !shortfall_text(view, id, view.leader()).empty())
      found.summary += ". It is not a member, so it serves no clients";
    found.remedies.push_back(
        {std::format("In {} of {}, set the same {} as on {}, and restart the node.{}", node.config_file(),
                     node_text(id), keys_of_demands, node_text(member.id), node.edit_note()),
         node.safe_restart()});
    return found;
  }
  return std::nullopt;
}

finding missed_withdrawal(const ensemble_view& view, node_id id) {
  finding found{"withdrawal-missed", severity::warning, id,
                node_text(id) + " serves no clients, because it has missed a deployment that withdrew access"};
  if (view.members.find(id) != nullptr)
    found.remedies.push_back(
        {"Deploy to its machine, from the directory of `troupe init`.", "troupe deploy --dir=DIRECTORY"});
  else
    found.remedies.push_back({"The node is not a member, so stop it for good.", node_commands(view, id).stop()});
  return found;
}

}  // namespace

std::string shortfall_text(const ensemble_view& view, node_id id, node_id strict) {
  const auto* own = access_of(view, id);
  const auto* other = access_of(view, strict);
  if (own == nullptr || other == nullptr) return {};
  const auto dropped = doors::dropped_demands(other->demands, own->demands);
  if (dropped.empty()) return {};
  return std::format("{} demands {} of its clients, but {} does not", node_text(strict), joined(dropped, " and "),
                     node_text(id));
}

std::map<node_id, std::string> refused_newcomers(const ensemble_view& view, node_id leader) {
  std::map<node_id, std::string> refused;
  for (const auto& node : view.nodes) {
    const auto text = view.members.find(node.id) == nullptr ? shortfall_text(view, node.id, leader) : "";
    if (text.empty()) continue;
    refused[node.id] =
        std::format("{}; give {} the same {}, restart it, and retry", text, node_text(node.id), keys_of_demands);
  }
  return refused;
}

void diagnose_access(const ensemble_view& view, std::vector<finding>& out) {
  for (const auto& node : view.nodes) {
    const auto* own = access_of(view, node.id);
    if (own == nullptr) continue;
    if (own->withdrawal.is_missed)
      out.push_back(missed_withdrawal(view, node.id));
    else if (auto found = lower_demands(view, node.id, *own))
      out.push_back(std::move(*found));
  }
}

}  // namespace troupe::status
