/// Findings about clones, snapshots and replaced machines, which no repair of the network would help.

#include <algorithm>

#include "base/hex.hpp"
#include "cluster/members/addresses.hpp"
#include "cluster/status/commands.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

bool runs_in_pod(const node_commands& node) { return node.deployed().started_by == deployment::kind::kubernetes; }

remedy resync(const ensemble_view& view, node_id id, std::string text) {
  const node_commands node(view, id);
  // The request comes after the stop, so that a command that fails does not leave it for a later start.
  const auto request = "touch " + node.data_dir() + "/resync";
  return {std::move(text),
          runs_in_pod(node) ? node.on_node(request) + " && " + node.restart() : node.while_stopped(request),
          {action::resync_node, {id}}};
}

remedy keep_own_data(const ensemble_view& view, const std::vector<node_id>& wiped) {
  const node_commands other(view, wiped.front());
  const auto self = node_text(view.self);
  const auto recover = node_commands(view, view.self).for_node_with_input("recover");
  return {"If the data of " + nodes_text(wiped) + " was lost, " + self + " may have the only copy. Stop " +
              nodes_text(wiped) +
              ", and run this on each of those machines, or they would later serve a second tree. Then run `" +
              recover + "` on the machine of " + self +
              ", and start them again. Their present data moves to their folder `damaged`.",
          other.on_files("touch " + other.data_dir() + "/resync")};
}

finding fenced_node(const ensemble_view& view, const node_report& report) {
  const node_commands node(view, report.id);
  const auto name = node_text(report.id);
  finding found{"node-fenced", severity::critical, report.id,
                name + " does not serve, because a recovery or a restore has made a new ensemble with " +
                    node_text(report.fenced_by) + ". It still has its earlier data"};
  found.remedies.push_back(resync(
      view, report.id,
      "Run this on the machine of " + name +
          ", so that it joins the new ensemble. Writes that the recovery has missed move to its folder `damaged`, "
          "where `troupe diff` shows them."));
  found.remedies.push_back(
      {"Only if the recovery was a mistake: stop all recovered nodes, which gives up their writes, and lift the fence.",
       node.on_node("rm " + node.data_dir() + "/fenced") + " && " + node.restart(),
       {},
       true});
  return found;
}

std::optional<finding> forked_history(const ensemble_view& view, node_id id) {
  const auto refuses = [&](node_id one, node_id other) {
    const auto* report = view.report_of(one);
    return report != nullptr && std::ranges::count(report->forks, other) != 0;
  };
  std::vector<node_id> others;
  for (const auto& node : view.nodes)
    if (refuses(id, node.id) || refuses(node.id, id)) others.push_back(node.id);
  const bool is_outvoted = view.is_serving() || view.members.quorum(others);
  if (others.empty() || (!is_outvoted && view.report_of(id) == nullptr)) return std::nullopt;
  finding found{
      "history-forked", severity::warning, id,
      "the history of " + node_text(id) + " has forked from that of " + nodes_text(others) +
          ", so they refuse each other. One side runs on an abandoned copy, was rolled back, or has served alone"};
  if (!is_outvoted)
    found.remedies.push_back({"Start all other voters. If no side then has a quorum, choose one with `troupe diff`."});
  found.remedies.push_back(resync(
      view, id,
      "Run this on the machine of " + node_text(id) +
          ", so that it copies the data of the others. The writes that only this node has, even acknowledged ones, "
          "stay out of the ensemble: they move to its folder `damaged`, where `troupe diff` shows them. If its "
          "configuration file lists no other node, first add the members there."));
  return found;
}

finding misplaced_node(const ensemble_view& view, const node_report& report) {
  const auto name = node_text(report.id);
  const auto expected = report.expected_at.text();
  finding found{
      "node-misplaced", severity::warning, report.id,
      name + " runs on another data directory than the member last had, and does not answer at the member's address, " +
          expected};
  const remedy stop{"If this machine was replaced, or is a clone, stop it.", node_commands(view, report.id).stop()};
  if (!report.listed_members.empty()) {
    found.remedies.push_back({"If this machine is to be " + name +
                              ", write its address into the files of the other nodes, and reload them. If they have "
                              "it, stop any other machine that their server logs show as connected with this id. "
                              "Otherwise check DNS and the firewall, or start this node without data."});
    found.remedies.push_back(stop);
    return found;
  }
  const bool is_elsewhere =
      report.listed_at.port != 0 && !is_wildcard(report.listed_at) && report.listed_at != report.expected_at;
  if (!is_elsewhere)
    found.remedies.push_back(
        {"If this machine has that address, let the other nodes connect to it: check DNS and the firewall."});
  const auto address = is_elsewhere ? shell_word(report.listed_at.text()) : "HOST:PORT";
  const node_commands serving(view, view.is_serving() ? view.leader() : command_node(view));
  found.remedies.push_back({"If this machine is to be " + name + ", stop any node at " + expected +
                                ", and run this on " +
                                (view.is_serving() ? node_text(view.leader()) : "a node that serves") + ".",
                            serving.for_ensemble("member address " + std::to_string(report.id) + " " + address)});
  if (is_elsewhere)
    found.remedies.push_back({"If only its configuration file is out of date, write " + expected +
                                  " into it, and restart the node." + node_commands(view, report.id).edit_note(),
                              node_commands(view, report.id).restart()});
  found.remedies.push_back(stop);
  return found;
}

finding unlisted_member(const ensemble_view& view, node_id id) {
  const node_commands node(view, command_node(view));
  finding found{"node-unlisted", severity::warning, id,
                "this data was cloned or moved, and the configuration file has no address for " + node_text(id) +
                    ", which is a member"};
  if (view.is_serving())
    found.remedies.push_back(
        {"If it was left behind on purpose, remove it.", node.for_ensemble("member remove " + std::to_string(id))});
  found.remedies.push_back(
      {"If it still belongs, list it in " + node.config_file() + ", and restart this node." + node.edit_note(),
       node.safe_restart()});
  // This comes last, because on a member whose file was cut short it would fence the other members.
  if (!view.is_serving() && std::ranges::count(view.members.members, false, zab::is_unlisted) <= 1)
    found.remedies.push_back(
        {"Only if this machine is not a member, but has a copy for tests: make it an ensemble of its own.",
         runs_in_pod(node) ? node.for_node_with_input("recover")
                           : node.while_stopped("troupe recover --data=" + node.data_dir() + " --in-place --use=data"),
         {action::recover, {command_node(view)}}});
  return found;
}

std::string tree_text(const ensemble_view& view, node_id id) {
  const auto* report = view.report_of(id);
  if (report == nullptr) return "the tree of " + node_text(id);
  return "the tree of " + node_text(id) + " (" + std::to_string(report->znodes) + " znodes, up to zxid " +
         to_hex(report->last_logged) + ")";
}

}  // namespace

std::optional<finding> rival_trees(const ensemble_view& view) {
  const auto has_rivals = [](const node_entry& node) { return node.report && !node.report->rivals.empty(); };
  const auto first = std::ranges::find_if(view.nodes, has_rivals);
  if (first == view.nodes.end()) return std::nullopt;
  // One pair at a time. The finding comes back if a third tree is left.
  const auto [one, other] = std::pair<node_id, node_id>(std::minmax(first->id, first->report->rivals.front()));
  finding found{"trees-differ", severity::critical, 0,
                "the ensemble does not form, because " + tree_text(view, one) + " and " + tree_text(view, other) +
                    " each have writes of clients that the other lacks"};
  for (const auto& [kept, dropped] : {std::pair(one, other), std::pair(other, one)}) {
    found.remedies.push_back(resync(view, dropped,
                                    "To keep the tree of " + node_text(kept) + ", run this on the machine of " +
                                        node_text(dropped) + ". Its own tree moves to its folder `damaged`."));
    found.remedies.back().loses_data = true;
  }
  return found;
}

std::optional<finding> unnamed_machine(const ensemble_view& view, node_id id) {
  const auto host = view.unnamed_host_of(id);
  if (host.empty()) return std::nullopt;
  const auto name = node_text(id);
  finding found{"node-elsewhere", severity::warning, id,
                name + " has called from " + host + ", and does not answer at " +
                    view.members.find(id)->address.text() + ", its address in the configuration files"};
  found.remedies.push_back({"If that machine is to be " + name +
                            ", write its address into the files of all nodes, and reload them. If they have it, check "
                            "DNS and the firewall at its peer port."});
  found.remedies.push_back({"Otherwise start " + name +
                            " at the address in the files, where it gets its place back. Then stop the other machine, "
                            "and erase its copy of the data."});
  return found;
}

bool is_foreign(const ensemble_view& view, node_id id) {
  const auto* node = view.find(id);
  return node != nullptr && view.is_down(id) && is_other_ensemble(node->cause);
}

remedy rejoin_foreign_node(const ensemble_view& view, node_id id) {
  const auto name = node_text(id);
  const auto& members = view.members.members;
  // A drill or a recovered node serves too, while those that it cannot reach may be the real quorum.
  const auto reached = std::ranges::count_if(members, [&](const zab::member& one) { return !view.is_down(one.id); });
  // A bootstrap needs no observer, so an observer may have the data that the voters have lost, and may serve it after a failover.
  const bool may_be_standby = !view.members.votes(id) && view.find(id)->cause != connection_cause::unserved_restore_id;
  if (view.is_serving() && !may_be_standby && 2 * reached > std::ssize(members) &&
      !node_commands(view, view.leader()).deployed().is_drill)
    return resync(view, id,
                  "Run this on the machine of " + name +
                      ", which has the data of another ensemble, so that it copies the data of this one. Its own data "
                      "moves to its folder `damaged`.");
  return {"Run `troupe status` on the machine of " + name +
              ", which has the data of another ensemble. It shows whether that node serves, and else how it rejoins. "
              "If both sides serve, clients see two trees: stop all nodes of the side whose data you give up, create "
              "the file `resync` in their data directories, and only then start them.",
          "",
          {action::inspect_node, {id}}};
}

std::vector<remedy> rejoin_quorum(const ensemble_view& view) {
  std::vector<node_id> others;
  for (const auto& node : view.nodes)
    if (is_foreign(view, node.id) && node.cause != connection_cause::unserved_restore_id) others.push_back(node.id);
  if (others.empty() || !view.members.quorum(others)) return {};
  const auto join =
      resync(view, view.self,
             "A quorum has the data of another ensemble: " + nodes_text(others) +
                 ". If `troupe status` there shows that it serves the data that you want, run this on the machine of " +
                 node_text(view.self) + ", so that it joins. Its own data moves to its folder `damaged`.");
  // A bootstrap needs every voter, and no observer. Voters that have another id without a restore have started empty.
  const bool was_restored = view.find(others.front())->cause == connection_cause::other_restore_id;
  if (view.members.votes(view.self) || view.members.identity.id == 0 || was_restored)
    return {join, keep_own_data(view, others)};
  std::vector<node_id> voters;
  for (const auto& member : view.members.members)
    if (view.members.votes(member.id)) voters.push_back(member.id);
  return {keep_own_data(view, voters), join};
}

std::optional<finding> exclusion_of(const ensemble_view& view, node_id id) {
  const auto* report = view.report_of(id);
  if (report != nullptr && report->has_leader()) return std::nullopt;
  if (report != nullptr && report->fenced_by != 0) return fenced_node(view, *report);
  if (auto found = forked_history(view, id)) return found;
  if (report != nullptr && report->expected_at.port != 0) return misplaced_node(view, *report);
  const auto* member = view.members.find(id);
  if (member != nullptr && zab::is_unlisted(*member) && view.is_down(id)) return unlisted_member(view, id);
  return std::nullopt;
}

}  // namespace troupe::status
