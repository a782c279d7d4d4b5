#include "persistence/backup/operations/online_recovery.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "cluster/members/members_file.hpp"
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/ownership/timelines.hpp"

namespace troupe::backup {

namespace {

/// An older survey is repeated before the first change, because the lost nodes may be back.
constexpr std::int64_t survey_lifetime_ms = 1'000;

/// True if the zxids tell which of the two has more writes.
bool are_comparable(const orders::position& nodes, const orders::position& archived) {
  if (conflicts(nodes, archived)) return false;
  if (same_timeline({nodes.history, nodes.mark}, {archived.history, archived.mark})) return true;
  // The nodes were recovered or restored, and have taken no backup since.
  return std::ranges::any_of(nodes.history.ancestors, [&](const zab::ancestor& one) {
    return one.id == archived.history.id && one.branch_zxid >= archived.last;
  });
}

}  // namespace

online_recovery::online_recovery(environment& env, node_channel& channel, online_request request)
    : env_(env), request_(std::move(request)), nodes_(env, channel, request_.timeout_ms), channel_(channel) {}

std::vector<node_id> online_recovery::nodes_where(const std::function<bool(const orders::node_state&)>& holds) const {
  std::vector<node_id> ids;
  for (const auto& node : nodes_.states())
    if (holds(node)) ids.push_back(node.id);
  return ids;
}

bool online_recovery::has_quorum_of(bool orders::node_state::*property) const {
  return std::ranges::any_of(nodes_.states(), [&](const orders::node_state& one) {
    return one.members.quorum(
        nodes_where([&](const auto& other) { return other.*property && other.data.mark == one.data.mark; }));
  });
}

/// They do not answer the command, but are connected to a node that does.
std::vector<node_id> online_recovery::hidden_nodes() const {
  std::vector<node_id> ids;
  for (const auto& absent : nodes_.absent()) {
    const auto sees_it = [&](const auto& node) { return std::ranges::count(node.connected, absent.first) != 0; };
    if (std::ranges::any_of(nodes_.states(), sees_it)) ids.push_back(absent.first);
  }
  return ids;
}

void online_recovery::survey() {
  const auto serving = [this] { return nodes_where(&orders::node_state::serving); };
  nodes_.survey(request_.members);
  const auto due_ms = env_.now_ms() + request_.settle_ms;
  while (env_.now_ms() < due_ms && !has_quorum_of(&orders::node_state::serving)) {
    if (serving().empty() && hidden_nodes().empty() && !has_quorum_of(&orders::node_state::intact)) break;
    env_.sleep_ms(reachable_nodes::poll_ms);
    nodes_.survey(request_.members);
  }
  surveyed_ms_ = env_.now_ms();
  if (!serving().empty())
    throw std::runtime_error("a quorum serves, with " + node_list_text(serving()) +
                             ". Nothing was changed; `troupe status` shows how to bring back the other nodes");
  if (!hidden_nodes().empty())
    throw std::runtime_error("this command gets no answer from " + node_list_text(hidden_nodes()) +
                             ", but other nodes do. Nothing was changed; check the firewall, upgrade an earlier "
                             "release, or stop what is not to take part");
}

const orders::node_state& online_recovery::newest_node() const {
  const auto* newest = nodes_.find(request_.self);
  const auto drills = nodes_where([](const auto& node) { return is_drill(node.data.mark); });
  const auto real = nodes_where([](const auto& node) { return !is_drill(node.data.mark) && node.offered().last != 0; });
  if (!drills.empty() && !real.empty())
    throw invalid_request("a restore drill includes " + node_list_text(drills) + ", but not " + node_list_text(real) +
                          ". Nothing was changed; remove the nodes of production from the members of the drill");
  for (const auto& node : nodes_.states())
    if (is_older(newest->offered(), node.offered())) newest = &node;
  const auto forks = nodes_where([&](const auto& node) { return conflicts(node.offered(), newest->offered()); });
  if (!forks.empty() && request_.choice != recovery_choice::repository)
    throw invalid_request("the history of " + node_list_text(forks) + " differs from that of " +
                          node_list_text({newest->id}) +
                          ": each has writes that the other lacks. Nothing was changed; stop the nodes whose data you "
                          "do not want, and run this command on one of the others");
  const auto fenced =
      nodes_where([&](const auto& node) { return node.fenced_by != 0 && node.data.mark == newest->data.mark; });
  if (!fenced.empty() && request_.choice == recovery_choice::undecided)
    throw invalid_request(
        "the data of " + node_list_text(fenced) +
        " is fenced: other nodes were recovered before, have later writes, and may serve. Nothing was "
        "changed. Only if those nodes are gone for good, choose --use=repository or --use=data");
  return *newest;
}

void online_recovery::consider_repository(online_plan& plan, std::vector<known_epoch>& epochs) const try {
  const auto known_archived = known_archived_zxid(env_, request_.data);
  const auto all = list_known_repository(env_, request_.data, false);
  if (all.bases.empty()) {
    if (const auto name = recorded_backups(env_, request_.data).base_name; !name.empty())
      throw persistence::storage_error("it has no base backup, although this node remembers " + name);
    return;
  }
  const auto& base = all.bases.back();
  plan.archived = {base.timeline, base.history, base.epochs, base.epoch, all.end_of(base)};
  epochs.push_back(known_epoch_of(env_.repository(), all));
  if (plan.from_repository) return;
  if (plan.newest.last != 0 && !are_comparable(plan.newest, plan.archived))
    throw invalid_request(
        "the repository is of another timeline or ensemble than the nodes; choose --use=repository or --use=data");
  plan.from_repository = plan.archived.last > plan.newest.last;
  if (const auto once_held = std::max(known_archived, all.last_listed()); once_held > plan.zxid())
    throw invalid_request("the repository once reached " + to_hex(once_held) +
                          ", but files are missing. Put them back, or accept the loss after " + to_hex(plan.zxid()) +
                          (plan.from_repository ? " with --use=repository" : " with --use=data"));
} catch (const persistence::storage_error& e) {
  throw std::runtime_error(
      std::string("the repository cannot be read, and may have later transactions than the nodes: ") + e.what() +
      ". Nothing was changed; make it readable, or accept the loss with --use=data");
}

void online_recovery::choose_members(online_plan& plan, const orders::node_state& newest) const {
  const auto& before = newest.members;
  auto& all = plan.members.members;
  for (const auto& node : nodes_.states()) all.push_back({.id = node.id});
  for (const auto& one : before.members)
    if (nodes_.absent().contains(one.id)) all.push_back({.id = one.id, .observer = true});
  for (auto& one : all) {
    const auto* known = before.find(one.id);
    one.address = known != nullptr && members::names_host(known->address) ? known->address : nodes_.address_of(one.id);
  }
  std::ranges::sort(all, {}, &zab::member::id);
  plan.members.version = before.version;
  // If only observers are left, they are a standby site. The other site must not get votes merely by coming back.
  if (nodes_where([&](const auto& node) { return before.votes(node.id); }).empty()) return;
  plan.wanted_voters = std::max(newest.wanted_voters, static_cast<std::uint8_t>(before.voters()));
}

online_plan online_recovery::plan() const {
  if (nodes_.find(request_.self) == nullptr)
    throw std::runtime_error(node_list_text({request_.self}) +
                             " does not answer at its peer port. Nothing was changed; start it, or wait until it has "
                             "loaded its data");
  const auto& newest = newest_node();
  online_plan plan{.newest = newest.offered(), .from_repository = request_.choice == recovery_choice::repository};
  std::vector<known_epoch> epochs;
  for (const auto& node : nodes_.states()) epochs.push_back({std::max(node.accepted_epoch, node.offered().epoch)});
  // A drill has the configuration of production, whose repository it must not inherit.
  if (request_.choice != recovery_choice::data && !is_drill(plan.newest.mark)) {
    if (env_.has_repository())
      consider_repository(plan, epochs);
    else if (recorded_backups(env_, request_.data).repository_id != 0)  // Beside a zoo.cfg, `backup` is only a flag.
      throw invalid_request(
          "this node has used a backup repository, which may have later transactions, but the configuration names "
          "none. Nothing was changed; name it with --repository=WHERE, or accept the loss with --use=data");
  }
  if (plan.zxid() == 0)
    throw std::runtime_error(plan.from_repository
                                 ? "the repository has no backup for this ensemble; nothing was changed"
                                 : "no reachable node has data. Nothing was changed; use `troupe restore`, or `troupe "
                                   "recover --data` for the corrupt data of a stopped node");
  plan.source = plan.from_repository ? request_.self : newest.id;
  plan.first_epoch = first_epoch(epochs, env_.now_ms());
  choose_members(plan, newest);
  return plan;
}

void online_recovery::execute(const online_plan& plan) {
  if (env_.now_ms() - surveyed_ms_ > survey_lifetime_ms) {
    online_recovery again(env_, channel_, request_);
    again.survey();
    const auto returned = again.nodes_where([this](const auto& node) { return nodes_.find(node.id) == nullptr; });
    if (!returned.empty())
      throw std::runtime_error("the plan is outdated, because " + node_list_text(returned) +
                               " can be reached now. Nothing was changed; run this command again");
  }
  nodes_.claim(plan.source);
  orders::order found{.what = orders::verb::found,
                      .members = plan.members,
                      .wanted_voters = plan.wanted_voters,
                      .first_epoch = plan.first_epoch};
  if (plan.from_repository) {
    if (request_.choice == recovery_choice::undecided && plan.newest.last != 0) found.target = plan.newest;
    found.target.last = plan.archived.last;
  }
  const auto founded = nodes_.found(found);
  nodes_.make_follow(plan.source, founded, plan.members, false, plan.wanted_voters);
  nodes_.await_write(founded.mark);
}

}  // namespace troupe::backup
