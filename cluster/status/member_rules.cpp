#include "cluster/status/member_rules.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "cluster/members/file_agreement.hpp"
#include "cluster/members/member_lines.hpp"
#include "cluster/status/commands.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

using members::members_file;

/// The membership in the syntax of the node's configuration file.
std::string members_setting(const zab::membership& members, bool is_zoo_cfg) {
  if (is_zoo_cfg) {
    auto lines = troupe::members::to_config(members);
    lines.erase(std::min(lines.rfind("\nversion="), lines.size()));
    std::ranges::replace(lines, '\n', ' ');
    return lines;
  }
  std::vector<std::string> entries;
  for (const auto& member : members.members) {
    if (member.leaving) continue;
    auto entry = "{id = " + std::to_string(member.id) + ", address = \"" + member.address.text() + "\"";
    if (member.observer) entry += ", role = \"observer\"";
    if (member.weight != 1) entry += ", weight = " + std::to_string(member.weight);
    if (member.group != 0) entry += ", group = " + std::to_string(member.group);
    entries.push_back(entry + "}");
  }
  return "members = [" + joined(entries, ", ") + "]";
}

/// The node as the file of another node lists it. Null if none does.
const zab::member* entry_of_peer(const ensemble_view& view, node_id id) {
  for (const auto& node : view.nodes) {
    if (node.id == id || !node.report) continue;
    const auto& listed = node.report->listed_members;
    if (const auto found = std::ranges::find(listed, id, &zab::member::id); found != listed.end()) return &*found;
  }
  return nullptr;
}

remedy write_members(const ensemble_view& view, node_id id, zab::membership list) {
  const node_commands node(view, id);
  // Another node's spelling of an address may not work on this machine.
  const auto* report = view.report_of(id);
  const zab::membership own{report ? report->listed_members : std::vector<zab::member>{}};
  for (auto& one : list.members) {
    const auto* entry = own.find(one.id);
    if (entry == nullptr && !own.members.empty()) entry = entry_of_peer(view, one.id);
    if (entry == nullptr || entry->address.port == 0) continue;
    one.address = entry->address;
    one.clients = entry->clients;
    one.election_port = entry->election_port;
  }
  if (node.deployed().started_by == deployment::kind::kubernetes)
    return {"Set the chart's value `replicaCount`, or the ConfigMap of a manifest, so that the pods get `" +
            members_setting(list, node.deployed().is_zoo_cfg) + "`."};
  return {"Write `" + members_setting(list, node.deployed().is_zoo_cfg) + "` into " + node.config_file() +
              (node.deployed().is_zoo_cfg ? ", one entry on each line" : "") + ", and reload the node." +
              node.edit_note(),
          node.reload()};
}

bool follows_file(const ensemble_view& view, node_id id) {
  const auto* report = view.report_of(id);
  return report != nullptr && !report->listed_members.empty();
}

/// A viewing node that follows its file has that file's addresses in `view.members`.
zab::membership recorded_members(const ensemble_view& view) {
  auto list = view.members;
  for (auto& one : list.members) {
    const auto recorded = std::ranges::find(view.recorded, one.id, &zab::member::id);
    if (recorded != view.recorded.end() && zab::names_host(recorded->address)) one.address = recorded->address;
  }
  return list;
}

bool all_voters_follow_files(const ensemble_view& view) {
  return std::ranges::all_of(view.nodes, [&](const node_entry& node) {
    return !node.report || !view.members.votes(node.id) || follows_file(view, node.id);
  });
}

/// A file that was cut short, or that of a clone, lacks most voters.
bool looks_like_mistake(const ensemble_view& view, const members_file& edit) {
  std::vector<node_id> listed;
  listed.reserve(edit.listed.members.size());
  for (const auto& one : edit.listed.members) listed.push_back(one.id);
  return !view.members.quorum(listed) || !all_voters_follow_files(view);
}

members::file_plan plan_of(const ensemble_view& view, const std::vector<members_file>& files) {
  std::vector<node_id> in_sync;
  for (const auto& node : view.nodes)
    if (view.sync_of(node.id) == sync_state::in_sync) in_sync.push_back(node.id);
  auto plan = members::plan_from_files(view.members, files, in_sync);
  if (members::has_same_members(plan.next, view.members)) plan.next = {};  // The view lacks the recorded addresses.
  return plan;
}

/// A file must list its own node, so a node that leaves agrees to that by listing itself as an observer.
remedy repeat_edit(const ensemble_view& view, node_id id, zab::membership list) {
  if (list.find(id) == nullptr) list.members.emplace_back(*view.members.find(id)).observer = true;
  auto result = write_members(view, id, list);
  result.text.insert(0, "Continue with " + node_text(id) + ". ");
  if (!follows_file(view, id)) result.text += " It also needs members-from-file, and a release that has this key.";
  return result;
}

void explain_missing_files(const ensemble_view& view, const members_file& edit, finding& found) {
  std::vector<node_id> different;
  std::vector<node_id> absent;
  for (const auto& node : view.nodes) {
    if (!view.members.votes(node.id) && !edit.listed.votes(node.id)) continue;
    const auto agrees = edit.listed.find(node.id) ? members::has_same_members : members::has_same_voters;
    if (!node.report)
      absent.push_back(node.id);
    else if (!agrees({node.report->listed_members}, edit.listed))
      different.push_back(node.id);
  }
  found.summary += "; the change waits until a quorum of the present and of the new voters serves with that list";
  if (!different.empty()) {
    found.summary += ", which is missing on " + nodes_text(different);
    const auto stays = [&](node_id id) { return edit.listed.find(id) != nullptr; };
    found.remedies.push_back(repeat_edit(view, *std::ranges::max_element(different, {}, stays), edit.listed));
  }
  add_start_remedies(view, absent, found.remedies);
}

}  // namespace

std::vector<members_file> followed_files(const ensemble_view& view) {
  std::vector<members_file> files;
  for (const auto& node : view.nodes)
    if (follows_file(view, node.id) && node.report->has_leader())
      files.push_back({node.id, {node.report->listed_members}, node.report->members_edited});
  return files;
}

bool awaits_vote(const ensemble_view& view, node_id id) {
  if (view.members.votes(id) || !follows_file(view, id)) return false;
  if (!zab::membership{view.report_of(id)->listed_members}.votes(id)) return false;
  // An observer whose file is only outdated waits for nothing.
  const auto promotes = [&](const members_file& file) { return file.edited && file.listed.votes(id); };
  if (std::ranges::any_of(followed_files(view), promotes)) return true;
  // A rolling upgrade must get past a server that the earlier release has left without a vote.
  return view.members.find(id) == nullptr && all_voters_follow_files(view);
}

bool diagnose_edited_files(const ensemble_view& view, std::vector<finding>& out) {
  const auto files = followed_files(view);
  const auto edit =
      std::ranges::find_if(files, [&](const auto& file) { return file.edited && view.members.find(file.node); });
  if (edit == files.end()) return false;
  finding found{"members-pending", severity::warning, 0,
                "the configuration file of " + node_text(edit->node) + " was edited, and lists the members " +
                    zab::ids_text(edit->listed)};
  const auto plan = plan_of(view, files);
  if (!plan.late.empty()) {
    found.summary += "; the change waits for " + nodes_text(plan.late) + " to be in sync";
    auto stopped = plan.late;
    std::erase_if(stopped, [&](node_id id) { return view.report_of(id) != nullptr; });
    add_start_remedies(view, stopped, found.remedies);
  } else if (!plan.refusal.empty()) {
    found.summary += "; the change is refused: " + plan.refusal;
    found.remedies.push_back({"Correct the files, and reload the nodes."});
  } else if (plan.next.members.empty() && view.members.former.empty()) {
    explain_missing_files(view, *edit, found);
  }
  if (found.remedies.empty())
    found.remedies.push_back({"Stop no node until the leader has made the change.", "", {action::wait}});
  auto undo = write_members(view, edit->node, view.members);
  undo.text.insert(0, "If the edit was a mistake, undo it on " + node_text(edit->node) + ". ");
  undo.step = {action::update_members_file, {edit->node}};
  found.remedies.insert(looks_like_mistake(view, *edit) ? found.remedies.begin() : found.remedies.end(),
                        std::move(undo));
  out.push_back(std::move(found));
  return true;
}

void add_shrink_remedy(const ensemble_view& view, const std::vector<node_id>& missing, std::vector<remedy>& to) {
  const auto* report = view.report_of(command_node(view));
  if (report == nullptr || !report->members_edited) return;
  const zab::membership listed{report->listed_members};
  std::vector<node_id> staying;
  std::vector<node_id> dropped;
  for (const auto& one : view.members.members)
    if (view.members.votes(one.id)) (listed.votes(one.id) ? staying : dropped).push_back(one.id);
  const auto stopped = std::ranges::find_first_of(dropped, missing);
  if (stopped == dropped.end() || view.members.quorum(staying)) return;
  const node_commands node(view, *stopped);
  to.push_back({"The edited file drops voters that may be the only ones with the latest writes. Mark " +
                    nodes_text(dropped) +
                    (node.deployed().is_zoo_cfg ? " with `:observer`" : " with `role = \"observer\"`") +
                    " in the file of each dropped node, and start those nodes once more. Stop them when they have lost "
                    "their votes.",
                node.start(),
                {action::start_nodes, missing}});
}

zab::membership members_for_file(const ensemble_view& view, node_id id) {
  return follows_file(view, id) ? view.members : recorded_members(view);
}

finding outdated_members(const ensemble_view& view, node_id id) {
  finding found{"members-differ", severity::warning, id,
                "`members` in the configuration file of " + node_text(id) +
                    " differs from the ensemble's membership (nodes " + zab::ids_text(view.members) +
                    "). The node depends on the file if it loses its data"};
  // A node that was moved only by its file could not start with the address of the membership.
  const auto recorded = recorded_members(view);
  for (const auto& one : recorded.members) {
    const auto* report = view.report_of(one.id);
    if (report == nullptr || !report->has_leader() || follows_file(view, one.id)) continue;
    if (!zab::names_host(report->listed_at) || report->listed_at.host == one.address.host) continue;
    found.remedies.push_back(
        {"If " + node_text(one.id) + " has moved from " + one.address.text() +
             " to the address in its file, record that. Skip this if that file is only outdated.",
         node_commands(view, command_node(view))
             .for_ensemble("member address " + std::to_string(one.id) + " " + shell_word(report->listed_at.text())),
         {action::record_address, {one.id}}});
  }
  found.remedies.push_back(write_members(view, id, members_for_file(view, id)));
  found.remedies.back().step = {action::update_members_file, {id}};
  auto files = followed_files(view);
  for (auto& file : files) file.edited = file.node == id;
  const auto agreed = plan_of(view, files).next;
  if (agreed.members.empty()) return found;
  std::vector<node_id> without_vote;
  for (const auto& one : agreed.members)
    if (agreed.votes(one.id) && !view.members.votes(one.id)) without_vote.push_back(one.id);
  if (!without_vote.empty())
    found.summary +=
        ". The files agree on a vote for " + nodes_text(without_vote) + ", but the ensemble has not given it";
  found.remedies.push_back({"If the files are right, apply them.", node_commands(view, id).for_node("member sync")});
  return found;
}

finding stranger(const ensemble_view& view, node_id id) {
  finding found{"not-a-member", severity::info, id, node_text(id) + " replicates the data, but is not a member"};
  found.remedies.push_back({"If " + node_text(id) + " was removed, stop it.", node_commands(view, id).stop()});
  if (follows_file(view, id))
    found.remedies.push_back(
        {"If it is new, list it in the files of the other nodes, and restart or reload them. If they list it already, "
         "follow the finding members-differ."});
  else
    found.remedies.push_back(
        {"If it is new, add it with its peer address.",
         node_commands(view, command_node(view)).for_ensemble("member add " + std::to_string(id) + " HOST:PORT")});
  return found;
}

}  // namespace troupe::status
