/// Findings about configuration files and releases that differ between the nodes.

#include <algorithm>
#include <charconv>
#include <format>
#include <map>
#include <tuple>

#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "cluster/status/member_rules.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

struct release_key {
  level_t level = 0;
  std::vector<unsigned> numbers;
  std::string name;

  bool operator<(const release_key& other) const {
    return std::tie(level, numbers, name) < std::tie(other.level, other.numbers, other.name);
  }
};

release_key release_of(const node_entry& node) {
  release_key key{node.known_level, {}, node.report->release};
  const char* end = key.name.data() + key.name.size();
  for (const char* at = key.name.data(); at != end;) {
    at = std::from_chars(at, end, key.numbers.emplace_back()).ptr;
    if (at != end) ++at;
  }
  return key;
}

void diagnose_releases(const ensemble_view& view, std::vector<finding>& out) {
  std::map<release_key, std::vector<node_id>> releases;
  for (const auto& node : view.nodes)
    if (node.connected && node.report && node.report->is_complete()) releases[release_of(node)].push_back(node.id);
  if (releases.size() < 2) return;
  std::vector<std::string> parts;
  parts.reserve(releases.size());
  for (const auto& [release, ids] : releases) {
    parts.push_back(release.name + " with feature level " + std::to_string(release.level) + " on " + nodes_text(ids));
  }
  const auto& oldest = releases.begin()->second;
  const auto next = oldest.front() == view.leader() ? oldest.back() : oldest.front();
  // The command runs on the machine of `next`, which lacks the record of another node's start.
  const bool is_foreground = node_commands(view, next).deployed().started_by == deployment::kind::foreground;
  const node_commands checker(view, is_foreground ? next : command_node(view));
  finding found{"mixed-releases", severity::warning, 0, "the nodes run different releases: " + joined(parts, "; ")};
  // A restart would keep a container's image.
  const bool is_container = node_commands(view, next).runs_in_container();
  auto command = is_container ? "" : node_commands(view, next).restart();
  std::vector<node_id> others;
  for (const auto& member : view.members.members)
    if (member.id != next) others.push_back(member.id);
  if (view.members.quorum(others))
    command.insert(
        0, checker.for_ensemble("status --safe-to-stop=" + std::to_string(next)) + (is_container ? "" : " && "));
  const std::string last_step =
      is_container ? ", by recreating its container with the new image once it is safe to stop." : ", and restart it.";
  found.remedies.push_back(
      {"Finish the rolling upgrade, one node at a time: install the release for " + node_text(next) + last_step,
       command,
       {action::upgrade_node, {next}}});
  out.push_back(std::move(found));
}

finding held_level(const ensemble_view& view, const node_report& report) {
  const node_commands node(view, report.id);
  finding found{"feature-level-held", severity::info, report.id,
                "max-feature-level on " + node_text(report.id) + " holds the ensemble at feature level " +
                    std::to_string(report.max_level) + " of " + std::to_string(report.known_level)};
  found.remedies.push_back({"To allow a higher level, remove max-feature-level from " + node.config_file() +
                                ", and restart the node." + node.edit_note(),
                            node.safe_restart()});
  return found;
}

/// The week begins with the last start of a member. So no rolling restart, such as the upgrade itself, can cause the warning.
void diagnose_level(const ensemble_view& view, std::vector<finding>& out) {
  constexpr std::int64_t warning_after_ms = std::int64_t{7} * 86'400'000;
  const auto* leader = view.report_of(view.leader());
  // The first leader of a new ensemble is about to raise the level by itself.
  if (leader == nullptr || leader->ensemble_level < base_level) return;
  auto allowed = leader->known_level;
  auto uptime_ms = leader->uptime_ms;
  for (const auto& member : view.members.members) {
    const auto* report = view.report_of(member.id);
    if (report == nullptr || !report->is_complete() || report->ensemble_level > leader->ensemble_level) return;
    allowed = std::min({allowed, report->known_level, report->max_level != 0 ? report->max_level : allowed});
    uptime_ms = std::min(uptime_ms, report->uptime_ms);
  }
  if (allowed <= leader->ensemble_level) return;
  finding found{"feature-level-not-raised", uptime_ms < warning_after_ms ? severity::info : severity::warning, 0,
                std::format("all members support feature level {}, but the ensemble is at level {}, so it lacks the "
                            "newer features and protections",
                            allowed, leader->ensemble_level)};
  found.remedies.push_back({"When you no longer need a rollback to the former release, raise the level.",
                            node_commands(view, command_node(view)).for_ensemble("raise-feature-level")});
  out.push_back(std::move(found));
}

/// Two nodes that have a secret connect only if both have proved it. A member that sends no report may still lack the secret.
void diagnose_optional_secrets(const ensemble_view& view, std::vector<finding>& out) {
  const auto has_secret = [&](const zab::member& one) {
    const auto* report = view.report_of(one.id);
    return report != nullptr && report->peer_secret >= secret_use::optional;
  };
  if (!std::ranges::all_of(view.members.members, has_secret)) return;
  for (const auto& member : view.members.members) {
    if (view.report_of(member.id)->peer_secret != secret_use::optional) continue;
    const node_commands node(view, member.id);
    finding found{"peer-secret-optional", severity::warning, member.id,
                  std::format("all members have the peer secret, but {} does not require it, so anyone who reaches its "
                              "peer port can act as a member that is down",
                              node_text(member.id))};
    const auto* edit = node.deployed().is_zoo_cfg ? "set quorum.auth.serverRequireSasl=true in"
                                                  : "remove `peer-secret-required = false` from";
    found.remedies.push_back({std::format("Run `troupe deploy` if you use it. Otherwise {} {}, and restart the node.{}",
                                          edit, node.config_file(), node.edit_note()),
                              node.safe_restart()});
    out.push_back(std::move(found));
  }
}

}  // namespace

void diagnose_configuration(const ensemble_view& view, std::vector<finding>& out) {
  const bool is_being_edited = diagnose_edited_files(view, out);
  for (const auto& node : view.nodes) {
    if (view.members.find(node.id) == nullptr) {
      if (node.connected && view.is_serving()) out.push_back(stranger(view, node.id));
      continue;
    }
    if (auto found = unnamed_machine(view, node.id)) out.push_back(std::move(*found));
    if (!node.report) continue;
    const auto& report = *node.report;
    if (report.members_file_differs && !report.members_edited && !is_being_edited)
      out.push_back(outdated_members(view, node.id));
    if (report.max_level != 0 && report.max_level < report.known_level && report.ensemble_level <= report.max_level)
      out.push_back(held_level(view, report));
  }
  diagnose_optional_secrets(view, out);
  diagnose_releases(view, out);
  diagnose_level(view, out);
}

}  // namespace troupe::status
