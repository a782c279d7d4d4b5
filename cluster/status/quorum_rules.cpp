/// Findings about the quorum: why there is no leader, which nodes are missing or behind, and what the next failure would cost.

#include <algorithm>
#include <iterator>
#include <map>

#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "cluster/status/links.hpp"
#include "cluster/status/member_rules.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

using zab::discovery_verdict;
using zab::voter_data;

/// Who takes part in the next election.
struct electorate {
  explicit electorate(const ensemble_view& view) {
    for (const auto& node : view.nodes) {
      if (!view.members.votes(node.id)) continue;
      (view.is_down(node.id) ? missing : present).push_back(node.id);
      if (!node.report || view.is_down(node.id)) continue;
      if (node.report->data != voter_data::intact) forgetful[node.id] = node.report->data;
      if (node.report->repairing) repairing.push_back(node.id);
      if (node.report->last_logged != 0 || node.report->data != voter_data::blank) is_new = false;
      if (node.report->waiting) waiting = node.report->waiting;
    }
    if (present.empty()) is_new = false;
    if (!waiting) return;
    // Only the elected leader can tell that a voter runs on older data, and it also knows voters that send no reports.
    for (const auto& voter : waiting->forgetful) forgetful[voter.id] = voter.data;
  }

  std::vector<node_id> present;
  std::vector<node_id> missing;
  std::vector<node_id> repairing;
  std::map<node_id, voter_data> forgetful;
  std::optional<discovery_wait> waiting;
  bool is_new = true;  ///< no voter present has ever had data
};

std::string data_text(node_id id, voter_data data) {
  if (data == voter_data::copied) return node_text(id) + " runs on a copy of its data";
  if (data == voter_data::outdated) return node_text(id) + " runs on older data than it had";
  return node_text(id) + (data == voter_data::lost ? " has lost its data" : " has no data");
}

std::string forgetful_text(const electorate& voters) {
  std::vector<std::string> parts;
  parts.reserve(voters.forgetful.size());
  for (const auto& [id, data] : voters.forgetful) parts.push_back(data_text(id, data));
  return joined(parts, ", ");
}

/// "node 3 (zoo3:2681) is unreachable: Connection refused"
std::string unreachable_text(const ensemble_view& view, node_id id) {
  auto text = node_text(id);
  const auto* member = view.members.find(id);
  if (member != nullptr && member->address.port != 0) text += " (" + member->address.text() + ")";
  const auto* node = view.find(id);
  const bool has_reason = node != nullptr && !node->connection_problem.empty();
  if (view.report_of(id) != nullptr) text += " runs, but";
  text += " is unreachable" + (has_reason ? ": " + node->connection_problem : "");
  if (has_reason && node->cause == connection_cause::unserved_restore_id)
    text += ". If it has no data, it joins once `members` in its file has the current addresses";
  return text;
}

std::string missing_text(const ensemble_view& view, const electorate& voters) {
  std::vector<std::string> parts;
  parts.reserve(voters.missing.size());
  for (const auto id : voters.missing) parts.push_back(unreachable_text(view, id));
  return joined(parts, "; ");
}

/// A process that hangs, or that has other TLS settings or another secret, still accepts connections.
bool may_listen(const ensemble_view& view, node_id id) {
  const auto* node = view.find(id);
  if (node == nullptr) return true;
  return node->process != process_state::stopped && node->cause != connection_cause::refused;
}

remedy restart_hanging_node(const ensemble_view& view, node_id id) {
  return {"If the process of " + node_text(id) +
              " hangs, restart it. Its server log shows whether it is only loading its data.",
          node_commands(view, id).forced_restart(),
          {action::start_nodes, {id}}};
}

remedy confirm_copy(const ensemble_view& view, node_id id) {
  const node_commands node(view, id);
  return {"If " + node_text(id) +
              " was moved, and never ran again on its old files, erase those and declare the copy to be the original. "
              "For a clone at other addresses, erase nothing and only run the command.",
          node.on_node("rm " + node.data_dir() + "/log/original") + " && " + node.restart()};
}

void add_copy_remedies(const ensemble_view& view, const electorate& voters, std::vector<remedy>& to) {
  std::vector<node_id> empty;
  for (const auto& [id, data] : voters.forgetful)
    if (data == voter_data::blank || data == voter_data::lost) empty.push_back(id);
  if (view.members.quorum(empty)) return;  // The originals would wait too.
  for (const auto& [id, data] : voters.forgetful)
    if (data == voter_data::copied) to.push_back(confirm_copy(view, id));
}

/// An observer may have more transactions than the voters that are left, and so may the backup repository.
/// A node that has lost its data has an empty log, but `recover` also reads the files that the node has set aside.
void add_offline_recovery(const ensemble_view& view, const electorate& voters, std::vector<remedy>& to) {
  const node_report* newest = nullptr;
  std::string all_data;
  std::vector<node_id> set_aside;
  for (const auto& member : view.members.members) {
    const auto* report = view.report_of(member.id);
    const auto forgetful = voters.forgetful.find(member.id);
    const bool is_lost = forgetful != voters.forgetful.end() && forgetful->second == voter_data::lost;
    if (report == nullptr || (report->last_logged == 0 && !is_lost)) continue;
    if (is_lost) set_aside.push_back(member.id);
    if (newest == nullptr || report->last_logged > newest->last_logged) newest = report;
    all_data += " --data=" + node_commands(view, member.id).data_dir();
  }
  if (newest == nullptr) return;
  const node_commands node(view, newest->id);
  const std::string condition = "Only if the missing data is gone for good: ";
  std::string loss = " Writes that were only in the missing data are lost, and all sessions expire.";
  std::string options = " --in-place";
  if (newest->backups) {
    options += " " + node.config_option();
    loss += " If the backup repository has later writes, the command asks you to choose.";
  }
  if (node.shares_machine_with_all()) {
    to.push_back({condition + "make a new ensemble from the data that is left." + loss,
                  node.for_ensemble("down") + " && troupe recover" + all_data + options + " && " + node.start(),
                  {action::recover, {newest->id}},
                  true});
    return;
  }
  std::erase(set_aside, newest->id);
  std::string copying;
  std::string copies;
  if (!set_aside.empty())
    copying = "copy the folder `damaged` from the data directory of " + nodes_text(set_aside) +
              " to the paths that the command names, ";
  for (const auto id : set_aside) copies += " --data=" + node.data_dir() + "/damaged-" + std::to_string(id);
  const bool is_pod = node.deployed().started_by == deployment::kind::kubernetes;
  const std::string stopping =
      is_pod ? "stop all nodes with the chart's value diagnosticMode.enabled, " : "stop all nodes, ";
  to.push_back({condition + stopping + copying + "run this for " + node_text(newest->id) +
                    ", and start the other nodes with empty data directories." + loss,
                node.on_files("troupe recover --data=" + node.data_dir() + copies + options),
                {action::recover, {newest->id}},
                true});
}

void add_recovery(const ensemble_view& view, const electorate& voters, std::vector<remedy>& to) {
  std::vector<node_id> intact;
  for (const auto& node : view.nodes)
    if (node.report && node.report->data == voter_data::intact && !voters.forgetful.contains(node.id))
      intact.push_back(node.id);
  if (!voters.missing.empty() && view.members.quorum(intact)) return;  // They only cannot reach each other.
  bool has_data = false;
  bool has_corrupt_data = false;
  for (const auto& node : view.nodes) {
    if (!node.report) continue;
    has_data |= node.report->last_logged != 0;
    has_corrupt_data |= node.report->repairing || node.report->data == voter_data::lost;
  }
  // Only a recovery from the directories can join what is readable in each of them.
  if (has_corrupt_data) add_offline_recovery(view, voters, to);
  if (!has_data) return;
  to.push_back(
      {"Only if the missing data is gone for good: make the running nodes a new ensemble. The command prints its "
       "plan, and asks. Writes that were only in the missing data are lost, and all sessions expire.",
       node_commands(view, command_node(view)).for_node_with_input("recover"),
       {action::recover, {command_node(view)}},
       true});
}

/// For voters that all run, but refuse each other. Only the operator knows which restore was meant.
remedy choose_data(const ensemble_view& view, const std::vector<node_id>& foreign) {
  const node_commands node(view, foreign.front());
  return {"Unless `troupe status` on " + nodes_text(foreign) +
              " shows a leader, choose the data to keep: after a restore, that of one restored node. Stop all nodes "
              "that have other data, run this on each of them, and only then start them. Their data moves to the "
              "folder `damaged`.",
          node.on_files("touch " + node.data_dir() + "/resync")};
}

finding lack_of_voters(const ensemble_view& view, const electorate& voters) {
  // During a membership change, the former voters count too.
  const auto all = voters.present.size() + voters.missing.size();
  const auto count = std::to_string(voters.present.size()) + " of " + std::to_string(all) + " voters";
  finding found;
  found.summary = view.self != 0 ? node_text(view.self) + " is in contact with only " + count : count + " answer";
  found.summary += "; " + missing_text(view, voters);
  // A recovery would make a second ensemble beside that quorum, and fence it.
  found.remedies = rejoin_quorum(view);
  if (!found.remedies.empty()) {
    if (view.members.identity.id == 0)
      found.remedies.push_back(
          {"If this node was restored to replace the tree of that quorum, repeat the restore on one of its voters "
           "instead, with --replace.",
           "",
           {action::restore},
           true});
    return found;
  }
  if (!voters.missing.empty() && std::ranges::all_of(voters.missing, [&](node_id id) { return is_foreign(view, id); }))
    found.remedies.push_back(choose_data(view, voters.missing));
  auto unknown = voters.missing;
  std::erase_if(unknown, [&](node_id id) { return view.report_of(id) != nullptr; });
  if (view.self != 0 && view.members.quorum(unknown) && !node_commands(view, view.self).shares_machine_with_all())
    found.summary += ". If only the network has failed, they may be serving: run `troupe status` on their machines";
  add_shrink_remedy(view, voters.missing, found.remedies);
  add_start_remedies(view, voters.missing, found.remedies);
  add_recovery(view, voters, found.remedies);
  return found;
}

/// Without an ensemble id, the data may come from an import that only one node has got.
void add_second_import(const ensemble_view& view, const electorate& voters, std::vector<remedy>& to) {
  if (voters.is_new || voters.missing.empty() || view.members.identity.id != 0) return;
  std::vector<node_id> empty;
  for (const auto& [id, data] : voters.forgetful)
    if (data == voter_data::blank) empty.push_back(id);
  if (empty.empty() || empty.size() == voters.present.size()) return;
  to.push_back({"If the data comes from `troupe import`, and no node has served it yet: stop " + nodes_text(empty) +
                    ", move the data directory away, and import the same copies there too. A majority of the voters "
                    "with the import is enough.",
                "",
                {action::decide, empty}});
}

finding lack_of_intact_data(const ensemble_view& view, const electorate& voters) {
  finding found;
  if (voters.is_new) {
    found.summary = "the first start of an ensemble needs every voter; " + missing_text(view, voters);
  } else if (voters.missing.empty()) {
    found.summary = "every voter runs, but no majority has intact data: " + forgetful_text(voters);
  } else {
    found.summary = "a majority of the voters runs, but " + forgetful_text(voters) +
                    ". Such a voter counts only if every voter is present, and " + missing_text(view, voters);
  }
  add_start_remedies(view, voters.missing, found.remedies);
  add_second_import(view, voters, found.remedies);
  add_copy_remedies(view, voters, found.remedies);
  if (voters.missing.empty()) found.remedies.push_back({"Restart these nodes with their original data directories."});
  add_recovery(view, voters, found.remedies);
  return found;
}

/// An observer that has data while no voter has any; 0 if there is none.
node_id observer_with_only_copy(const ensemble_view& view) {
  node_id found = 0;
  for (const auto& member : view.members.members) {
    const auto* report = view.report_of(member.id);
    if (report == nullptr || report->last_logged == 0) continue;
    if (view.members.votes(member.id)) return 0;
    found = member.id;
  }
  return found;
}

finding failed_bootstrap(const ensemble_view& view, const electorate& voters, discovery_verdict verdict) {
  const node_commands node(view, command_node(view));
  finding found;
  if (verdict == discovery_verdict::members_differ) {
    found.summary = "the ensemble cannot bootstrap, because the nodes list different voters in `members`";
    found.remedies.push_back({"Give every node the same `members`, and restart each changed node."});
  } else if (verdict == discovery_verdict::bootstrap_not_allowed) {
    found.summary =
        "no voter has data, and auto-bootstrap is false on at least one voter, or the backup repository has backups or "
        "cannot be read";
    found.remedies.push_back(
        {"With the key `backup`, read each node's server log, which says if the repository is the cause. If the "
         "repository cannot be read, create or mount it; the nodes then go on by themselves."});
    found.remedies.push_back({"If these nodes belong to an existing ensemble, start its other nodes."});
    found.remedies.push_back({"If some nodes have ZooKeeper's data, import it there; see docs/from-zookeeper.md."});
    found.remedies.push_back({"If all data is lost, restore a backup.",
                              node.for_node_with_input("restore --replace"),
                              {action::restore, {command_node(view)}},
                              true});
    if (view.backups() != nullptr)
      found.remedies.push_back(
          {"Only for a new ensemble whose backup repository was never created: create it. The nodes then start with an "
           "empty tree, unless the repository has backups.",
           node.for_node("backup init"),
           {action::decide},
           true});
    found.remedies.push_back(
        {"Only if there is no data to restore: bootstrap a new ensemble with an empty tree. Mark "
         "every node as new, as this does for " +
             node_text(command_node(view)) + ".",
         node.on_node("touch " + node.data_dir() + "/new") + " && " + node.restart(),
         {action::decide},
         true});
  } else {
    found.summary = "a peer has data of an existing ensemble that the voters present lack";
    if (const auto standby = observer_with_only_copy(view); standby != 0 && voters.missing.empty())
      found.remedies.push_back(
          {"If the voters have lost their data, " + node_text(standby) +
               " may have the only copy. This prints the plan of a recovery; without --dry-run it recovers.",
           node_commands(view, command_node(view)).for_node("recover --dry-run")});
    found.remedies.push_back({"Check that `members` lists all nodes, and start them with their data."});
    found.remedies.push_back(
        {"If that peer is left over from before a restore, stop it, and restart the nodes that have no data."});
    add_recovery(view, voters, found.remedies);  // That peer may be an observer, with the only copy.
  }
  return found;
}

finding election_in_progress(const ensemble_view& view, const electorate& voters) {
  finding found;
  found.summary = "a majority of the voters runs, and is electing a leader or synchronizing with it";
  if (!voters.repairing.empty())
    found.summary += "; until corrupt log records are repaired there is no vote from " + nodes_text(voters.repairing);
  if (!voters.missing.empty()) found.summary += "; " + missing_text(view, voters);
  add_start_remedies(view, voters.missing, found.remedies);
  for (const auto id : voters.present) {
    const auto* report = view.report_of(id);
    if (report == nullptr || report->health.disk_speed == health::state::ok) continue;
    found.summary += "; the disk of " + node_text(id) + " is slow or hangs";
    found.remedies.push_back(report->checkpoint_stalled ? repair_checkpoint_volume(view, id)
                                                        : repair_slow_disk(view, id));
  }
  found.remedies.push_back({"If this lasts longer than a minute, read why each attempt ends.",
                            node_commands(view, command_node(view)).for_http_port("why"),
                            {action::wait}});
  return found;
}

finding lack_of_connections(const ensemble_view& view, const electorate& voters, const std::vector<node_id>& involved) {
  finding found;
  found.summary = "a majority of the voters runs, but there is no connection between " +
                  pairs_text(view, involved, link_state::down, link_state::down);
  found.remedies.push_back(repair_network(view, involved, link_state::down, link_state::down));
  add_start_remedies(view, voters.missing, found.remedies);
  return found;
}

/// ZooKeeper may still serve on the other machines, so a recovery is offered only once the nodes have served.
std::optional<finding> lack_of_migrated_voters(const ensemble_view& view, const electorate& voters) {
  const auto missing = unmigrated_members(view);
  auto migrated = voters.present;
  std::erase_if(migrated, [&](node_id id) { return std::ranges::count(missing, id) != 0; });
  if (missing.empty() || view.members.quorum(migrated)) return std::nullopt;
  finding found;
  found.summary = "the nodes serve once a majority of the voters has migrated from ZooKeeper, and runs; missing: " +
                  nodes_text(missing);
  found.remedies.push_back(migrate_machines(view, missing));
  if (view.members.identity.id != 0)
    add_recovery(view, voters, found.remedies);
  else
    found.remedies.push_back(
        {"To stay with ZooKeeper, stop the nodes, and run `troupe migrate in --cancel` beside each."});
  return found;
}

/// Nothing if the voters that have room on their disks are a quorum.
std::optional<finding> lack_of_disk_space(const ensemble_view& view, const electorate& voters) {
  std::vector<node_id> full;
  std::vector<node_id> others;
  for (const auto id : voters.present) (waits_for_disk_space(view, id) ? full : others).push_back(id);
  if (view.members.quorum(others)) return std::nullopt;
  finding found;
  found.summary = "a majority of the voters runs, but the disk is full on " + nodes_text(full);
  if (!voters.missing.empty()) found.summary += "; " + missing_text(view, voters);
  found.remedies.push_back(make_room_and_wait(full));
  add_start_remedies(view, voters.missing, found.remedies);
  return found;
}

finding reason_for_no_leader(const ensemble_view& view, const electorate& voters) {
  if (auto found = lack_of_migrated_voters(view, voters)) return std::move(*found);
  if (!view.members.quorum(voters.present)) return lack_of_voters(view, voters);
  if (auto found = lack_of_disk_space(view, voters)) return std::move(*found);
  const auto verdict = voters.waiting ? voters.waiting->verdict : discovery_verdict::too_few_voters;
  if (verdict == discovery_verdict::members_differ || verdict == discovery_verdict::bootstrap_not_allowed ||
      verdict == discovery_verdict::ensemble_exists)
    return failed_bootstrap(view, voters, verdict);
  if (verdict == discovery_verdict::writes_may_be_lost) return lack_of_intact_data(view, voters);
  // Judged by the reports and not by the verdict, which is absent between two attempts of a leader.
  auto intact = voters.present;
  std::erase_if(intact, [&](node_id id) { return voters.forgetful.contains(id); });
  if (!voters.missing.empty() && !view.members.quorum(intact)) return lack_of_intact_data(view, voters);
  auto involved = voters.present;
  // An observer cannot see what is wrong between voters that it does not reach.
  if (view.self != 0 && !view.members.votes(view.self)) involved.push_back(view.self);
  if (!pairs_text(view, involved, link_state::down, link_state::down).empty())
    return lack_of_connections(view, voters, involved);
  return election_in_progress(view, voters);
}

/// The voters that a voter without intact data waits for: those that are down, or else those that run without contact to the leader.
std::vector<node_id> awaited_by(node_id id, const ensemble_view& view, const electorate& voters) {
  if (!voters.forgetful.contains(id)) return {};
  const auto own_sync = view.sync_of(id);
  // A quorum of the others is enough for a rebuilt voter, unless the ensemble has not bound its instances yet.
  const bool is_rebuilt = voters.forgetful.at(id) >= voter_data::blank;
  if (is_rebuilt && own_sync == sync_state::copying && view.members.quorum(view.voters_in_sync())) return {};
  if (!voters.missing.empty() || !view.is_serving()) return voters.missing;
  if (own_sync != sync_state::unknown && own_sync != sync_state::catching_up)
    return {};  // It waits only after it has copied.
  const auto is_apart = [&](node_id other) {
    if (other == id || view.sync_of(other) != sync_state::unknown) return false;
    if (state_of_link(view, other, view.leader()) == link_state::down) return true;
    const auto role = view.role_of(other);
    return !voters.forgetful.contains(other) && (role == node_role::looking || role == node_role::read_only);
  };
  std::vector<node_id> apart;
  std::ranges::copy_if(voters.present, std::back_inserter(apart), is_apart);
  return apart;
}

remedy reconnect_to_leader(const ensemble_view& view, node_id id) {
  return {"Check the disk of " + node_text(id) + ", its connection to the leader and its recent events.",
          node_commands(view, id).for_http_port("why"),
          {action::check_disk_and_connection, {id}, {{id, view.leader()}}}};
}

void diagnose_waiting_voters(const ensemble_view& view, const electorate& voters, std::vector<finding>& out) {
  if (voters.is_new) return;
  for (const auto& [id, data] : voters.forgetful) {
    const auto awaited = awaited_by(id, view, voters);
    if (awaited.empty()) continue;
    finding found{"voter-waiting", severity::warning, id,
                  data_text(id, data) + ", so it waits for the other voters; missing: " + nodes_text(awaited)};
    if (voters.missing.empty())
      found.remedies.push_back(reconnect_to_leader(view, awaited.front()));
    else
      add_start_remedies(view, awaited, found.remedies);
    if (data == voter_data::copied) found.remedies.push_back(confirm_copy(view, id));
    out.push_back(std::move(found));
  }
}

remedy await_start(node_id id) {
  return {"Wait until " + node_text(id) + " has read its data. A restart would begin that again.", "", {action::wait}};
}

finding node_starting(const ensemble_view& view, node_id id, severity level) {
  return {"node-starting",
          level,
          id,
          node_text(id) + " is starting: " + view.find(id)->connection_problem,
          {await_start(id)}};
}

/// Returns true if the voters that are starting complete a quorum, so that nothing but time is needed.
bool diagnose_starting_quorum(const ensemble_view& view, const electorate& voters, std::vector<finding>& out) {
  auto starting = voters.missing;
  std::erase_if(starting, [&](node_id id) { return process_of(view, id) != process_state::starting; });
  for (const auto id : starting) out.push_back(node_starting(view, id, severity::critical));
  auto expected = voters.present;
  expected.insert(expected.end(), starting.begin(), starting.end());
  return !starting.empty() && view.members.quorum(expected);
}

finding node_down(const ensemble_view& view, node_id id) {
  if (process_of(view, id) == process_state::starting) return node_starting(view, id, severity::warning);
  finding found{"node-down", severity::warning, id, unreachable_text(view, id)};
  add_start_remedies(view, {id}, found.remedies);
  if (view.report_of(id) != nullptr || is_foreign(view, id) || is_stopped_by_disk(view, id)) return found;
  if (process_of(view, id) == process_state::unknown && may_listen(view, id))
    found.remedies.push_back(restart_hanging_node(view, id));
  if (!view.is_serving() && view.is_mirroring()) {  // Mirrors refuse membership changes.
    found.remedies.push_back({"If its machine is gone for good, start a replacement with an empty data directory."});
    return found;
  }
  found.remedies.push_back(
      {"If its machine is gone for good, start a replacement with an empty data directory; for another address, see "
       "docs/ensembles.md#replace-a-node. Or remove the node.",
       node_commands(view, command_node(view)).for_ensemble("member remove " + std::to_string(id))});
  return found;
}

/// Nothing if the node is in sync, or if nothing is known about it.
std::optional<finding> node_behind(const ensemble_view& view, node_id id) {
  const auto sync = view.sync_of(id);
  const auto role = view.role_of(id);
  const node_commands node(view, id);
  const auto lag = view.lag_of(id);
  const auto lag_text = lag ? " by " + std::to_string(*lag) + " transactions" : std::string();
  finding found{"node-lagging", severity::warning, id};
  if (waits_for_disk_space(view, id)) {
    found.id = "node-not-serving";
    found.summary = node_text(id) + " does not serve, because its disk is full";
    found.remedies.push_back(make_room_and_wait({id}));
  } else if (sync == sync_state::lagging) {
    found.summary = node_text(id) + " is lagging" + lag_text +
                    (role == node_role::looking ? ", so it serves no clients" : ", so its clients read stale data");
    found.remedies.push_back({"Check its disk and its network connection to the leader, " + node_text(view.leader()) +
                                  ". Slow writes would show in its recent events.",
                              node.for_http_port("why"),
                              {action::check_disk_and_connection, {id}, {{id, view.leader()}}}});
  } else if (sync == sync_state::catching_up || sync == sync_state::copying) {
    found.summary = node_text(id) +
                    (sync == sync_state::copying ? " is copying the leader's data" : " is catching up") +
                    ", and does not serve yet";
    if (const auto progress = view.join_progress_of(id); !progress.empty()) found.summary += " (" + progress + ")";
    found.remedies.push_back({"Wait until it is in sync before you stop another node.", "", {action::wait}});
  } else if (role == node_role::looking || role == node_role::read_only) {
    found.id = "node-not-serving";
    const auto* report = view.report_of(id);
    found.summary = node_text(id) + (report != nullptr && report->repairing
                                         ? " is fetching corrupt log records from its peers"
                                         : " runs, but does not follow the leader, " + node_text(view.leader()));
    found.remedies.push_back({"If this lasts, check its disk, its connection to the leader and its recent events.",
                              node.for_http_port("why"),
                              {action::check_disk_and_connection, {id}, {{id, view.leader()}}}});
    found.remedies.push_back({"If it hangs, restart it.", node.forced_restart()});
  } else {
    return std::nullopt;
  }
  return found;
}

remedy gain_fault_tolerance(const ensemble_view& view) {
  const node_commands node(view, command_node(view));
  const auto& members = view.members.members;
  const auto is_unequal = [](const zab::member& one) { return !one.observer && (one.weight != 1 || one.group != 0); };
  if (std::ranges::any_of(members, is_unequal)) {
    const bool has_three_voters = std::ranges::count(members, false, &zab::member::observer) >= 3;
    return {std::string(has_three_voters ? "With these weights or groups the quorum depends on one voter."
                                         : "A third voter is needed, and all must have equal votes first.") +
                " Remove `weight` and `group` from `members` in the files of all nodes, reload the nodes, and apply "
                "the change.",
            node.for_node("member sync"),
            {action::equalize_votes}};
  }
  std::vector<remedy> repairs;
  for (const auto& one : members) {
    if (!one.observer || is_outgrown(view, one.id)) continue;
    // The leader refuses a vote to an observer that is not in sync. A leader of an earlier release does not report that.
    if (view.sync_of(one.id) == sync_state::in_sync || view.report_of(view.leader()) == nullptr) {
      return {"Give the observer, " + node_text(one.id) + ", a vote.",
              node.for_ensemble("member promote " + std::to_string(one.id)),
              {action::promote_observer, {one.id}}};
    }
    const auto fault = view.is_down(one.id) ? node_down(view, one.id) : node_behind(view, one.id);
    repairs.push_back(fault ? fault->remedies.at(0) : reconnect_to_leader(view, one.id));
    repairs.back().text.insert(0, "The observer, " + node_text(one.id) + ", can get a vote once it is in sync. ");
  }
  if (!repairs.empty()) return repairs.front();
  return {"Start another node with as much `memory` as the others, and add it as a voter.",
          node.for_ensemble("member add ID HOST:PORT"),
          {action::add_voter}};
}

void diagnose_fault_tolerance(const ensemble_view& view, const electorate& voters, std::vector<finding>& out) {
  if (view.members.voters() < 2) return;
  std::vector<node_id> good;
  std::vector<node_id> lacking = voters.missing;
  for (const auto id : voters.present) {
    // A node of an earlier release under a leader of an earlier release is not known to be out of sync.
    const bool is_good = view.sync_of(id) == sync_state::in_sync || view.role_of(id) == node_role::unknown;
    (is_good ? good : lacking).push_back(id);
  }
  const auto is_needed = [&](node_id id) {
    auto rest = good;
    std::erase(rest, id);
    return !can_serve(view, rest, link_state::interrupted);
  };
  if (std::ranges::none_of(good, is_needed)) return;
  finding found{"no-fault-tolerance", severity::warning, 0,
                "one more failure costs the quorum: " + std::to_string(good.size()) + " of " +
                    std::to_string(view.members.voters()) + " voters are in sync"};
  add_start_remedies(view, voters.missing, found.remedies);
  if (const auto pairs = pairs_text(view, voters.present, link_state::slow, link_state::down); !pairs.empty()) {
    found.summary += ", and the connection is down or unreliable between " + pairs;
    found.remedies.push_back(repair_network(view, voters.present, link_state::slow, link_state::down));
  } else if (lacking.empty()) {
    found.remedies.push_back(gain_fault_tolerance(view));
  } else if (voters.missing.empty()) {
    found.remedies.push_back(
        {"Stop no node until all voters are in sync; still out of sync: " + nodes_text(lacking) + ".",
         "",
         {action::wait}});
  }
  out.push_back(std::move(found));
}

}  // namespace

process_state process_of(const ensemble_view& view, node_id id) {
  const auto* node = view.find(id);
  return node != nullptr ? node->process : process_state::unknown;
}

void add_start_remedies(const ensemble_view& view, const std::vector<node_id>& ids, std::vector<remedy>& to) {
  std::map<std::string, std::vector<node_id>> by_command;
  std::vector<node_id> running;
  for (const auto id : ids) {
    if (const auto excluded = exclusion_of(view, id))
      to.push_back(excluded->remedies.front());
    else if (process_of(view, id) == process_state::starting)
      to.push_back(await_start(id));
    else if (is_stopped_by_disk(view, id))
      to.push_back(repair_disk_and_start(view, id));
    else if (is_foreign(view, id))
      to.push_back(rejoin_foreign_node(view, id));
    else if (is_outgrown(view, id) && view.is_down(id))
      to.push_back(raise_memory(view, id));
    else if (process_of(view, id) == process_state::hangs)
      to.push_back(restart_hanging_node(view, id));
    else if (process_of(view, id) != process_state::stopped &&
             std::ranges::any_of(view.nodes, [&](const auto& peer) { return refuses_credentials(view, id, peer.id); }))
      to.push_back(match_credentials({id}));
    else
      (view.report_of(id) != nullptr ? running : by_command[node_commands(view, id).start()]).push_back(id);
  }
  if (!running.empty()) {
    to.push_back({"Check the firewall and the network at the peer port of " + nodes_text(running) +
                      ", and that all nodes have the same peer TLS settings, secret and ensemble id.",
                  "",
                  {action::start_nodes, running}});
  }
  for (const auto& [command, nodes] : by_command) {
    auto text = "Start " + nodes_text(nodes) + ".";
    if (!std::ranges::all_of(nodes, [&](node_id id) { return process_of(view, id) == process_state::stopped; })) {
      text += nodes.size() == 1 ? " If it runs" : " If they run";
      text += " already, check the server log and the network";
      if (std::ranges::any_of(nodes, [&](node_id id) { return may_listen(view, id); }))
        text +=
            ", and that all nodes have the same peer TLS settings, secret and ensemble id. Restart a process that does "
            "not answer";
      text += '.';
    }
    to.push_back({std::move(text), command, {action::start_nodes, nodes}});
  }
  // The status of that node may point back at this one, until the stopped nodes run.
  std::stable_partition(to.begin(), to.end(), [](const remedy& one) { return one.step.what != action::inspect_node; });
}

void diagnose_quorum(const ensemble_view& view, std::vector<finding>& out) {
  // The remedies for a lost quorum would choose a tree without saying so.
  if (auto rivals = rival_trees(view)) return out.push_back(std::move(*rivals));
  const electorate voters(view);
  if (!view.is_serving() && !view.is_mirroring()) {
    for (const auto& member : view.members.members)
      if (auto excluded = exclusion_of(view, member.id))
        out.emplace_back(std::move(*excluded)).level = severity::critical;
    // The remedies for a lost quorum would make a second ensemble beside the recovered one.
    if (std::ranges::count(out, "node-fenced", &finding::id) != 0) return;
    if (diagnose_starting_quorum(view, voters, out)) return;
    auto found = reason_for_no_leader(view, voters);
    found.id = "no-quorum";
    found.level = severity::critical;
    found.summary = "no leader can be found: " + found.summary;
    out.push_back(std::move(found));
    return diagnose_waiting_voters(view, voters, out);
  }
  for (const auto& member : view.members.members) {
    if (auto excluded = exclusion_of(view, member.id)) {
      out.insert(out.begin(), std::move(*excluded));
    } else if (view.is_down(member.id)) {
      out.push_back(node_down(view, member.id));
    } else if (view.is_serving() && awaited_by(member.id, view, voters).empty()) {
      if (auto found = node_behind(view, member.id)) out.push_back(std::move(*found));
    }
  }
  if (!view.is_serving()) return;
  diagnose_waiting_voters(view, voters, out);
  diagnose_fault_tolerance(view, voters, out);
}

}  // namespace troupe::status
