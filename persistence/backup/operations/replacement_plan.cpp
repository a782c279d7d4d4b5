#include "persistence/backup/operations/replacement_plan.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "cluster/health/memory_budget.hpp"
#include "cluster/members/members_file.hpp"

namespace troupe::backup {

namespace {

using orders::node_state;

using reasons_by_node = std::map<node_id, std::string>;

std::string mib_text(std::uint64_t bytes) { return std::to_string(bytes >> 20) + " MiB"; }

/// Empty if the node can follow, or has not rehearsed.
std::string reason_to_leave_out(const orders::rehearsal& tried, std::uint64_t checkpoint_bytes) {
  if (tried.at == orders::rehearsal::stage::none) return {};
  if (tried.at == orders::rehearsal::stage::running)
    return "it has not finished its checks in time; its disk may be hanging";
  if (!tried.problem.empty() || tried.room_bytes >= checkpoint_bytes) return tried.problem;
  return "its disk has room for " + mib_text(tried.room_bytes) +
         " in addition to the present data, but the new tree needs " + mib_text(checkpoint_bytes);
}

reasons_by_node unable_nodes(const ensemble_survey& nodes, std::uint64_t checkpoint_bytes) {
  reasons_by_node unable;
  for (const auto& node : nodes.states)
    if (auto reason = reason_to_leave_out(node.rehearsed, checkpoint_bytes); !reason.empty())
      unable[node.id] = std::move(reason);
  return unable;
}

/// One line for each node.
std::string inability_text(const reasons_by_node& unable) {
  std::string text;
  for (const auto& [id, reason] : unable) text += node_list_text({id}) + " cannot take new data: " + reason + "\n";
  return text;
}

/// A checkpoint does not fill its pages completely.
std::uint64_t estimated_checkpoint_bytes(const replacement_input& now, replacement_kind kind) {
  auto tree_bytes = now.restored_tree_bytes;
  if (kind != replacement_kind::restore)
    for (const auto& node : now.nodes.states) tree_bytes = std::max(tree_bytes, node.tree_bytes);
  return tree_bytes / 4 * 5;
}

/// If only full disks prevent a quorum, the ensemble has lost nothing. A recovery would end its sessions for no gain.
void require_more_than_full_disks(const ensemble_survey& nodes) {
  for (const auto& one : nodes.states) {
    const auto is_fellow_voter = [&](const node_state& node) {
      return node.intact && node.fenced_by == 0 && node.data.mark == one.data.mark && one.members.votes(node.id);
    };
    const auto full = nodes.ids_where([&](const auto& node) { return is_fellow_voter(node) && node.waits_for_space; });
    if (!full.empty() && one.members.quorum(nodes.ids_where(is_fellow_voter)))
      throw std::runtime_error(
          "a majority of the voters runs with its data, but the disk is full on " + node_list_text(full) +
          ". Nothing was changed, and no recovery is needed: make room there, and the ensemble "
          "resumes by itself. `troupe status` shows what takes the space. If you cannot make room on a node, "
          "stop that node, and run this command again");
  }
}

void require_able_own_node(const replacement_plan& plan, node_id own) {
  if (plan.left_out.contains(own))
    throw std::runtime_error(inability_text(plan.left_out) + "Nothing was changed; repair " + node_list_text({own}) +
                             ", or run this command on the machine of another node");
}

/// A copy of the configuration on another machine names the real nodes, and gives no rights to their data.
void require_own_node(const replacement_input& now) {
  const auto name = node_list_text({now.here.id});
  if (const auto* own = now.nodes.find(now.here.id);
      own != nullptr && (!now.runs || own->data.mark != now.directory.data.mark))
    throw invalid_request(name + " runs, but not on " + now.here.data.string() +
                          " of this machine. Nothing was changed; run this command beside that node, with its own "
                          "configuration. A drill needs `members` of its own");
}

void require_no_other_quorum(const replacement_input& now, replacement_kind kind) {
  const auto serving = now.nodes.ids_where(&node_state::serving);
  if (kind != replacement_kind::restore && !serving.empty())
    throw quorum_serves("a quorum serves, with " + node_list_text(serving) +
                        ". Nothing was changed; `troupe status` shows how to bring back the other nodes");
  if (const auto apart = now.nodes.serving_without(now.here.id); !apart.empty())
    throw invalid_request("a quorum serves, with " + node_list_text(apart) + ", and " + node_list_text({now.here.id}) +
                          " of this machine is not connected to it. Nothing was changed; run this command on the "
                          "machine of a voter that serves. A drill or a clone needs `members` of its own");
}

void require_all_answers(const replacement_input& now, replacement_kind kind) {
  const bool must_answer = kind == replacement_kind::recover_running || (now.runs && now.here.peer_address);
  if (must_answer && now.nodes.find(now.here.id) == nullptr)
    throw std::runtime_error(node_list_text({now.here.id}) +
                             " does not answer at its peer port. Nothing was changed; start it, or wait until it has "
                             "loaded its data");
  if (const auto hidden = now.nodes.hidden(); !hidden.empty())
    throw std::runtime_error("this command gets no answer from " + node_list_text(hidden) +
                             ", but other nodes do. Nothing was changed; check the firewall, upgrade an earlier "
                             "release, or stop what is not to take part");
}

void require_drill_apart(const replacement_input& now) {
  auto drills = now.nodes.ids_where([](const node_state& node) { return node.data.mark.drill; });
  if (drills.empty() && now.directory.data.mark.drill) drills = {now.here.id};
  const auto real =
      now.nodes.ids_where([](const node_state& node) { return !node.data.mark.drill && node.offered().last != 0; });
  if (!drills.empty() && !real.empty())
    throw invalid_request("a restore drill includes " + node_list_text(drills) + ", but not " + node_list_text(real) +
                          ". Nothing was changed; give the drill `members` of its own, or stop its nodes");
}

const node_state& newest_node(const ensemble_survey& nodes, const node_state& own) {
  const auto* newest = &own;
  for (const auto& node : nodes.states)
    if (is_older(newest->offered(), node.offered())) newest = &node;
  return *newest;
}

void require_one_current_history(const ensemble_survey& nodes, const node_state& newest, recovery_choice choice) {
  const auto forks =
      nodes.ids_where([&](const node_state& node) { return conflicts(relate(node.offered(), newest.offered())); });
  if (!forks.empty() && choice != recovery_choice::repository)
    throw invalid_request("the timeline of " + node_list_text(forks) + " differs from that of " +
                          node_list_text({newest.id}) +
                          ": each has writes that the other lacks. Nothing was changed; stop the nodes whose data you "
                          "do not want, and run this command on one of the others");
  const auto is_fenced = [&](const node_state& node) {
    return node.fenced_by != 0 && node.data.mark == newest.data.mark;
  };
  if (choice == recovery_choice::undecided && (is_fenced(newest) || std::ranges::any_of(nodes.states, is_fenced)))
    throw invalid_request(
        "the data is fenced: other nodes were recovered before, have later writes, and may serve. Nothing was "
        "changed. Only if those nodes are gone for good, choose --use=repository or --use=data");
}

void choose_source(replacement_plan& plan, const repository_view& repository, recovery_choice choice) {
  plan.from_repository = choice == recovery_choice::repository;
  // A drill has the configuration of production, whose repository it does not inherit unless the operator says so.
  if (!plan.from_repository && (choice == recovery_choice::data || plan.newest.mark.drill)) return;
  if (!repository.named && repository.remembered)  // Beside a zoo.cfg, `backup` is only a flag.
    throw invalid_request(
        "this node has used a backup repository, which may have later transactions, but the command names "
        "none. Nothing was changed; name it with --repository=WHERE, or accept the loss with --use=data");
  if (repository.is_forked)
    throw several_heads(repository.problem + ". With --use=data, this command ignores the repository");
  if (!repository.problem.empty())
    throw persistence::storage_error(
        "the repository cannot be read, and may have later transactions than the nodes: " + repository.problem +
        ". Nothing was changed; make it readable, or accept the loss with --use=data");
  plan.archived = repository.end;
  if (plan.from_repository) return;
  if (plan.newest.last != 0 && plan.archived.last != 0 && !are_comparable(plan.newest, plan.archived))
    throw invalid_request(
        "the repository is of another timeline or ensemble than the nodes; choose --use=repository or --use=data");
  plan.from_repository = plan.archived.last > plan.newest.last;
  if (repository.once_held > plan.zxid())
    throw invalid_request("the repository once reached " + to_hex(repository.once_held) +
                          ", but files are missing or corrupted. Nothing was changed; put the files back, or accept "
                          "the loss with " +
                          (plan.from_repository ? "--use=repository" : "--use=data"));
}

/// The first epoch needs every voter, so members that do not take part become observers. Without that epoch nothing would fence
/// their old data. `all_vote`: observers that take part become voters.
void choose_members(replacement_plan& plan, const replacement_input& now, const node_state& planner, bool all_vote) {
  const auto& before = planner.members;
  const auto& addresses = now.nodes.addresses;
  const auto takes_part = [&](node_id id) {
    return id == now.here.id || (now.nodes.find(id) != nullptr && !plan.left_out.contains(id));
  };
  const bool changes_votes =
      all_vote || std::ranges::any_of(before.members, [&](auto& one) { return !one.observer && !takes_part(one.id); });
  for (const auto& [id, address] : addresses) {
    const auto* known = before.find(id);
    if (known == nullptr && !(all_vote && takes_part(id))) continue;
    auto one = known != nullptr ? *known : zab::member{.id = id};
    if (known == nullptr || !zab::names_host(one.address)) one.address = address;
    if (changes_votes)
      one = {.id = id, .observer = !takes_part(id) || (one.observer && !all_vote), .address = one.address};
    plan.members.members.push_back(one);
  }
  plan.members.version = before.version;
  // If only observers are left, they are a standby site. The other site must not get votes merely by coming back.
  if (std::ranges::none_of(before.members, [&](auto& one) { return before.votes(one.id) && takes_part(one.id); }))
    return;
  plan.wanted_voters = std::max(planner.wanted_voters, static_cast<std::uint8_t>(changes_votes ? before.voters() : 0));
}

/// Restored data fences the ensemble of the repository, which may have moved to the nodes that the command cannot reach.
void guard_unreachable_nodes(replacement_plan& plan, const replacement_input& now, const node_state& own) {
  if (own.fenced_by != 0 && now.nodes.find(own.fenced_by) == nullptr)
    throw invalid_request("the data is fenced: " + node_list_text({own.fenced_by}) +
                          " was recovered before, and may serve. Nothing was changed; run this command there. Only if "
                          "that ensemble is gone for good, add --ignore-lease");
  const auto& owner = now.repository.end.history;
  const auto may_hold_lease = [&](const node_state& node) {
    const auto& its = node.data.history;
    return node.serving && (owner.id == 0 || (are_related(its, owner) && !owner.descends_from(its.id)));
  };
  plan.awaits_lease = now.reaches_only_some() && !own.data.mark.drill && now.repository.lease.expires_ms > now.now_ms &&
                      std::ranges::none_of(now.nodes.states, may_hold_lease);
}

/// A node holds the whole tree in memory, beside its own overhead. A tree that was full under the same limit passes, because it has
/// stopped growing a tenth below that limit.
void require_memory_for_tree(const replacement_plan& plan, const replacement_input& now) {
  if (now.restored_tree_bytes == 0) return;
  const auto needed_bytes = now.restored_tree_bytes + health::memory_budget::least_overhead_bytes;
  const auto advised_bytes = needed_bytes * 100 / health::memory_budget::warning_percent;
  std::map<node_id, std::uint64_t> limits{{now.here.id, now.here.memory_bytes}};
  for (const auto& node : now.nodes.states)
    if (node.memory_bytes != 0 && !plan.left_out.contains(node.id)) limits[node.id] = node.memory_bytes;
  for (const auto& [id, limit] : limits)
    if (limit != 0 && limit < needed_bytes)
      throw std::runtime_error("a node with the restored tree needs " + mib_text(needed_bytes) + " of memory, but " +
                               node_list_text({id}) + " has " + mib_text(limit) +
                               ". Nothing was changed; raise the key `memory` of each node to more than " +
                               mib_text(advised_bytes) + ", and restart the nodes");
}

void plan_restore(replacement_plan& plan, const replacement_input& now, const node_state& own,
                  const replacement_request& request) {
  require_memory_for_tree(plan, now);
  if (!own.members.votes(now.here.id))
    throw invalid_request(
        node_list_text({now.here.id}) +
        " is not a voter. Nothing was changed; run this command on the machine of a voter. An observer copies the "
        "restored data, at the latest after `touch DATA-DIR/resync`. If no voter is left, run `troupe recover` first");
  plan.replaces_serving = now.directory.serving;
  if (!now.here.peer_address) return;
  plan.replaces_serving = !now.nodes.ids_where(&node_state::serving).empty();
  auto present = now.nodes.ids_where([&](const node_state& node) { return !plan.left_out.contains(node.id); });
  if (!now.runs) present.push_back(now.here.id);
  // The voters that are left out must not be a quorum, or both would serve. This node may have missed a change of the members.
  if (own.members.quorum(present) && newest_node(now.nodes, own).members.quorum(present))
    return choose_members(plan, now, own, false);
  if (now.nodes.states.empty() && !now.here.listed.quorum(present)) {
    if (request.accepts_data_loss) return;
    throw invalid_request(
        "no node runs, so this restore would change only " + node_list_text({now.here.id}) +
        ", and the other voters would go on with their present data. Nothing was changed; start the nodes, with or "
        "without data, and run this command again. To restore one stopped machine at a time, add --accept-data-loss");
  }
  if (!plan.left_out.empty())
    throw std::runtime_error(
        inability_text(plan.left_out) + "A restore needs a majority of the voters, but only " +
        node_list_text(present) +
        " can take part. Nothing was changed; repair or start the other nodes, and run this command again");
  throw invalid_request("a restore needs a majority of the voters, but reaches only " + node_list_text(present) +
                        ". Nothing was changed; start the other nodes, with or without data. Only if they are gone "
                        "for good, run `troupe recover` first");
}

/// If the newest node is left out, another node must have the same writes. Otherwise the recovery would lose them.
node_id source_of_recovery(const replacement_plan& plan, const ensemble_survey& nodes, const node_state& newest) {
  if (!plan.left_out.contains(newest.id)) return newest.id;
  const auto equals = nodes.ids_where([&](const node_state& node) {
    return !plan.left_out.contains(node.id) && !is_older(node.offered(), newest.offered());
  });
  if (!equals.empty()) return equals.front();
  throw std::runtime_error(inability_text(plan.left_out) + "Nothing was changed, because " +
                           node_list_text({newest.id}) +
                           " has the latest writes. Repair that node, or stop it to recover without those writes");
}

void plan_recovery(replacement_plan& plan, const replacement_input& now, const node_state& own,
                   const replacement_request& request) {
  const bool is_stopped = request.kind == replacement_kind::recover_stopped;
  const ensemble_survey nobody;
  const auto& survivors = is_stopped ? nobody : now.nodes;
  const auto& newest = newest_node(survivors, own);
  require_one_current_history(survivors, newest, request.choice);
  plan.newest = newest.offered();
  choose_source(plan, now.repository, request.choice);
  const auto present_voters =
      now.nodes.ids_where([&](const node_state& node) { return newest.members.votes(node.id); });
  const bool lacks_voters = newest.members.voters() > present_voters.size() + now.named_directories;
  // A drill fences nobody.
  plan.awaits_lease =
      lacks_voters && !request.ignore_lease && !plan.newest.mark.drill && now.repository.lease.expires_ms > now.now_ms;
  if (is_stopped) return;
  if (plan.zxid() == 0)
    throw std::runtime_error(plan.from_repository
                                 ? "the repository has no backup for this ensemble; nothing was changed"
                                 : "no reachable node has data. Nothing was changed; use `troupe restore`, or `troupe "
                                   "recover --data` for the corrupt data of a stopped node");
  plan.first_epoch = first_epoch({{plan.epoch_of_nodes}, now.repository.last_epoch}, now.now_ms);
  if (!plan.from_repository) plan.source = source_of_recovery(plan, now.nodes, newest);
  choose_members(plan, now, newest, true);
}

}  // namespace

const node_state* ensemble_survey::find(node_id id) const {
  const auto found = std::ranges::find(states, id, &node_state::id);
  return found == states.end() ? nullptr : &*found;
}

std::vector<node_id> ensemble_survey::ids_where(const std::function<bool(const node_state&)>& holds) const {
  std::vector<node_id> ids;
  for (const auto& node : states)
    if (holds(node)) ids.push_back(node.id);
  return ids;
}

std::vector<node_id> ensemble_survey::hidden() const {
  std::vector<node_id> ids;
  for (const auto& one : absent) {
    const auto sees_it = [&](const node_state& node) { return std::ranges::count(node.connected, one.first) != 0; };
    if (std::ranges::any_of(states, sees_it)) ids.push_back(one.first);
  }
  return ids;
}

std::vector<node_id> ensemble_survey::serving_without(node_id id) const {
  const auto* own = find(id);
  return ids_where([&](const node_state& node) {
    // A practice node has the id of a member that is connected, so both ends must see the connection.
    const bool is_seen = own == nullptr || std::ranges::count(own->connected, node.id) != 0;
    return node.serving && node.id != id && (!is_seen || std::ranges::count(node.connected, id) == 0);
  });
}

replacement_plan plan_replacement(const replacement_input& now, const replacement_request& request) {
  require_own_node(now);
  require_no_other_quorum(now, request.kind);
  require_all_answers(now, request.kind);
  require_drill_apart(now);
  if (request.kind == replacement_kind::recover_running) require_more_than_full_disks(now.nodes);
  replacement_plan plan{.source = now.here.id,
                        .left_out = unable_nodes(now.nodes, estimated_checkpoint_bytes(now, request.kind))};
  require_able_own_node(plan, now.here.id);
  for (const auto& node : now.nodes.states)
    plan.epoch_of_nodes = std::max({plan.epoch_of_nodes, node.accepted_epoch, node.offered().epoch});
  const auto* answer = now.nodes.find(now.here.id);
  const auto& own = answer != nullptr ? *answer : now.directory;
  if (request.kind == replacement_kind::restore)
    plan_restore(plan, now, own, request);
  else
    plan_recovery(plan, now, own, request);
  if (request.kind == replacement_kind::restore && !request.ignore_lease) guard_unreachable_nodes(plan, now, own);
  return plan;
}

void require_room_for_checkpoint(const ensemble_survey& nodes, const replacement_plan& plan,
                                 std::uint64_t checkpoint_bytes) {
  auto unable = unable_nodes(nodes, checkpoint_bytes);
  std::erase_if(unable, [&](const auto& node) { return plan.left_out.contains(node.first); });
  if (!unable.empty())
    throw std::runtime_error(inability_text(unable) +
                             "Nothing was changed; make room on that disk, or stop the node to restore without it");
}

first_restore_plan plan_first_restore(const local_node& here, bool has_data, const ensemble_survey& nodes) {
  if (has_data) return {"the data directory is already in use"};
  first_restore_plan plan;
  for (const auto& member : here.listed.members) {
    if (member.id == here.id) continue;
    if (!here.listed.votes(here.id) || (member.id < here.id && here.listed.votes(member.id)))
      return {"only the voter with the lowest id restores, and this node copies the data from the leader"};
    const auto* node = nodes.find(member.id);
    if (node != nullptr && (node->serving || node->offered().last != 0))
      return {node_list_text({member.id}) + " has data, so the ensemble exists"};
    if (node == nullptr || node->corrupt) plan.awaited.push_back(member.id);
  }
  return plan;
}

bool are_comparable(const orders::position& nodes, const orders::position& archived) {
  if (conflicts(relate(nodes, archived))) return false;
  if (relate(nodes.origin(), archived.origin()) == relation::same) return true;
  // The nodes were recovered or restored, and have taken no backup since.
  return std::ranges::any_of(nodes.history.ancestors, [&](const zab::ancestor& one) {
    return one.id == archived.history.id && one.branch_zxid >= archived.last;
  });
}

std::string node_list_text(const std::vector<node_id>& ids) {
  return (ids.size() == 1 ? "node " : "nodes ") + joined(ids, ", ", [](node_id id) { return std::to_string(id); });
}

}  // namespace troupe::backup
