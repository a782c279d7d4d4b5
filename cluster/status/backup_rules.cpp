/// Findings about the scheduled backups.

#include <algorithm>

#include "cluster/status/commands.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

finding no_backups(const ensemble_view& view) {
  const node_commands node(view, command_node(view));
  finding found{"backup-not-configured", severity::info, 0, "no backups are configured"};
  if (node.deployed().started_by == deployment::kind::kubernetes) {
    found.remedies.push_back(
        {"Set the chart's value `backup.to`, or the key `backup` in the ConfigMap of a manifest. Then run `troupe "
         "backup init` in one pod."});
    return found;
  }
  found.remedies.push_back(
      {"Create a repository with `troupe backup init --repository=DIRECTORY`. Add `backup = {to = \"DIRECTORY\"}` to "
       "the configuration of every node, and restart one node at a time." +
           node.edit_note(),
       node.safe_restart()});
  return found;
}

/// The node that takes the backups, or else one that has the key `backup`.
node_id backup_node(const ensemble_view& view, const backup::status& state) {
  if (view.report_of(state.worker) != nullptr) return state.worker;
  const auto found =
      std::ranges::find_if(view.nodes, [](const auto& node) { return node.report && node.report->backups; });
  return found != view.nodes.end() ? found->id : node_id{0};
}

remedy remedy_for(backup::problem_kind cause, node_id id, const node_commands& node) {
  if (cause == backup::problem_kind::disk_space)
    return {"Free some space or inodes on the data disk of " + node_text(id) + ", where backup files are prepared.",
            node.on_node("df -h " + node.data_dir() + " && df -i " + node.data_dir()),
            {action::free_disk_space, {id}}};
  if (cause == backup::problem_kind::foreign_repository)
    return {"Give a clone its own repository. This lists the backups that are there.", node.for_node("backup list")};
  if (cause == backup::problem_kind::faulty_operation)
    return {"Correct the command, and restart the node. A corrected permission needs no restart. The server log of " +
                node_text(id) + " has the details.",
            "",
            {action::repair_repository, {id}}};
  return {"Check the mount, the free space and the credentials of the repository on " + node_text(id) +
              ". Its server log has the error.",
          node.for_node("backup list"),
          {action::repair_repository, {id}}};
}

bool has_key_problem(const backup::status& state) { return state.archive.cause == backup::problem_kind::key_mismatch; }

/// Each node compares its own keys with those of its peers, so the worker's report is not enough.
std::optional<finding> mismatched_keys(const ensemble_view& view) {
  for (const auto& node : view.nodes) {
    if (!node.report || !node.report->backups || !has_key_problem(*node.report->backups)) continue;
    const auto& archive = node.report->backups->archive;
    finding found{"backup-key-mismatch", archive.unavailable ? severity::critical : severity::warning, 0,
                  archive.problem};
    found.remedies.push_back(
        {"Give every node the same key file: the current key on the first line, and earlier keys below it. This lists "
         "the key of each backup.",
         node_commands(view, node.id).for_node("backup list")});
    return found;
  }
  return std::nullopt;
}

/// The work moves away from such nodes, so the backups look healthy until the last node with access stops.
void add_nodes_without_access(const ensemble_view& view, std::vector<finding>& out) {
  for (const auto& node : view.nodes) {
    if (!node.report || !node.report->backups) continue;
    const auto& archive = node.report->backups->archive;
    if (archive.cause != backup::problem_kind::unreachable_here) continue;
    finding found{"backup-unreachable", severity::warning, node.id,
                  archive.problem + ", so it could not take over the backups"};
    found.remedies.push_back(remedy_for(archive.cause, node.id, node_commands(view, node.id)));
    out.push_back(std::move(found));
  }
}

remedy start_repository(const node_commands& node) {
  return {"If the repository was never created, or is lost for good, create it.", node.for_node("backup init")};
}

/// The nodes cannot tell which of the two ensembles is the right one.
finding forked_backups(const std::string& other, node_id id, const node_commands& node) {
  finding found{"backup-forked", severity::warning, 0,
                "another ensemble has the timeline " + other +
                    " in the repository; the backups go on, but a restore needs --timeline"};
  found.remedies = {
      {"Compare the timelines. The other one may be a clone's, which needs its own repository or no key `backup`. It "
       "may also be this ensemble's own, from before a revert, an import or a move of all nodes.",
       node.for_node("backup list")},
      {"If these nodes have lost their data and started empty, restore the other timeline. This prints the plan; "
       "without --dry-run it restores, and gives up the writes since that start.",
       node.for_node("restore --replace --dry-run --timeline=" + other),
       {action::restore, {id}}},
      {"If this ensemble is the right one, stop the backups of the other one, and retire its timeline. Retention then "
       "removes those backups.",
       node.for_node("backup retire " + other),
       {action::retire_timeline, {id}},
       true}};
  return found;
}

/// Nothing while the backups are current, and also before the first one is due.
std::optional<finding> backup_failure(const backup::status& state, node_id id, const node_commands& node) {
  const auto& archive = state.archive;
  const std::string attention = "backups need attention: ";
  finding found{"backup-failing", severity::warning};
  if (archive.unavailable && archive.cause != backup::problem_kind::disk_space) {
    found.level = severity::critical;
    if (archive.cause == backup::problem_kind::faulty_operation ||
        archive.cause == backup::problem_kind::foreign_repository) {
      found.summary = "backups have stopped: " + archive.problem;
      found.remedies.push_back(remedy_for(archive.cause, id, node));
      return found;
    }
    found.summary = attention + "the repository is missing or unreadable";
    found.remedies.push_back(remedy_for(archive.cause, id, node));
    found.remedies.push_back(start_repository(node));
  } else if (archive.corrupted || archive.failed_verifications != 0) {
    found.summary = attention + "the newest backup has failed its restore test";
    found.remedies.push_back(
        {"A new base backup follows by itself. Find out what changes files in the repository, and "
         "test the new backup.",
         node.for_node("backup verify"),
         {action::wait}});
  } else if (archive.consecutive_failures != 0) {
    found.summary = attention + "the last " + std::to_string(archive.consecutive_failures) + " attempts have failed";
    found.remedies.push_back(remedy_for(archive.cause, id, node));
  } else if (archive.cause == backup::problem_kind::faulty_operation && !archive.problem.empty()) {
    found.summary = attention + archive.problem;
    found.remedies.push_back(remedy_for(archive.cause, id, node));
    return found;
  } else if (archive.cause == backup::problem_kind::other && !archive.problem.empty()) {
    found.summary = attention + archive.problem;
    found.remedies.push_back({"Correct the cause, and test the repository.",
                              node.for_node("backup verify"),
                              {action::repair_repository, {id}}});
    return found;
  } else {
    return std::nullopt;
  }
  if (!archive.problem.empty()) found.summary += ". Last error: " + archive.problem;
  return found;
}

finding late_backups(const backup::status& state, node_id id, const node_commands& node) {
  const auto lag = duration_text(state.lag_ms);
  const bool is_first = state.archive.base_name.empty();
  finding found{is_first ? "backup-absent" : "backup-late", severity::warning};
  found.summary = is_first ? "backups are late: this timeline has none yet, " + lag + " after the first transaction"
                           : "backups are late: the transactions of the last " + lag + " are not in the repository";
  if (state.worker == 0) found.summary += ", and no node takes backups";
  if (is_first && state.archive.busy) found.summary += "; the first base backup is in progress";
  found.remedies.push_back(remedy_for(state.archive.cause, id, node));
  return found;
}

finding archive_gap(const backup::status& state, const node_commands& node) {
  // No step brings back the transactions of a gap that a later base backup has closed, so it is no cause for an alert.
  finding found{"backup-gap", state.healthy ? severity::info : severity::warning};
  found.summary = "the log archive has " +
                  (state.archive.gaps == 1 ? "a gap" : std::to_string(state.archive.gaps) + " gaps") +
                  ", so some points in time cannot be restored";
  found.remedies.push_back(
      {"List the gaps. If files were deleted, put them back. If the repository was too slow, raise "
       "log-retain-bytes. If a disk was low, enlarge it.",
       node.for_node("backup list"),
       {action::wait}});
  found.remedies.push_back({"A gap disappears with the backups before it. This removes all but the newest backup now.",
                            node.for_node("backup prune --keep=1 --keep-days=0"),
                            {},
                            true});
  return found;
}

}  // namespace

void diagnose_backups(const ensemble_view& view, std::vector<finding>& out) {
  const auto* state = view.backups();
  if (state == nullptr) {
    const auto is_drill = [](const auto& node) { return node.report && node.report->deployed.is_drill; };
    if (std::ranges::any_of(view.nodes, is_drill)) return;
    // A node that is down may be the one that has the key.
    const auto has_reported = [](const auto& node) { return node.report && node.report->is_complete(); };
    if (view.is_serving() && std::ranges::all_of(view.nodes, has_reported)) out.push_back(no_backups(view));
    return;
  }
  const auto id = backup_node(view, *state);
  const node_commands node(view, id);
  if (auto found = mismatched_keys(view)) out.push_back(std::move(*found));
  add_nodes_without_access(view, out);
  // Without a leader no node tries again, so a repair of the repository would not end these findings.
  const auto add = [&](finding found) {
    if (!view.is_serving() && !view.is_mirroring())
      found.remedies.insert(found.remedies.begin(),
                            {"Backups resume once the ensemble has a leader.", "", {action::wait}});
    out.push_back(std::move(found));
  };
  if (auto found = backup_failure(*state, id, node)) add(std::move(*found));
  if (!state->archive.other_head.empty()) out.push_back(forked_backups(state->archive.other_head, id, node));
  if (state->late) add(late_backups(*state, id, node));
  if (state->archive.gaps != 0) out.push_back(archive_gap(*state, node));
}

}  // namespace troupe::status
