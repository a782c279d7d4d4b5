#include "persistence/backup/operations/replacement.hpp"

#include <algorithm>
#include <format>

#include "base/hex.hpp"
#include "persistence/backup/operations/replacement_input.hpp"
#include "persistence/directory/small_files.hpp"

namespace troupe::backup {

namespace {

/// An older survey is repeated before the first change, because the lost nodes may be back.
constexpr std::int64_t survey_lifetime_ms = 1'000;
/// How long the nodes may take to notice a disaster, or to elect a leader after all.
constexpr std::int64_t election_settles_ms = 15'000;
/// How long they may take to report a connection that has just been opened or closed.
constexpr std::int64_t connections_settle_ms = 3'000;
/// A node whose rehearsal takes longer is left out.
constexpr std::int64_t rehearsal_timeout_ms = 30'000;

bool is_rehearsing(const orders::node_state& node) { return node.rehearsed.at == orders::rehearsal::stage::running; }

bool has_quorum_of(const ensemble_survey& nodes, const std::function<bool(const orders::node_state&)>& property) {
  return std::ranges::any_of(nodes.states, [&](const orders::node_state& one) {
    return one.members.quorum(
        nodes.ids_where([&](const auto& other) { return property(other) && other.data.mark == one.data.mark; }));
  });
}

/// Those of the data directory, and those of the file. An id may occur with two addresses.
zab::membership members_to_ask(const replacement_input& now) {
  if (!now.here.peer_address) return {};
  auto all = now.directory.members;
  all.members.insert(all.members.end(), now.here.listed.members.begin(), now.here.listed.members.end());
  // Behind NAT, a machine may not reach its own public address.
  all.members.push_back({.id = now.here.id, .address = *now.here.peer_address});
  return all;
}

/// A standalone node has no peer port at which to ask it. Without data it waits beside its backups, and has nothing to give up.
bool has_transactions(environment& env, const std::filesystem::path& data) try {
  return node_log(env.open_node(data)).last() != 0;
} catch (const persistence::storage_error&) {
  return true;  // The operator's consent is needed in doubt.
}

}  // namespace

replacement::replacement(environment& env, node_channel& channel, replacement_request request, std::int64_t timeout_ms)
    : env_(env), channel_(channel), request_(request), nodes_(env, channel, timeout_ms) {}

bool replacement::has_settled() const {
  const auto& nodes = now_.nodes;
  if (request_.kind != replacement_kind::recover_running)
    return nodes.hidden().empty() && (!now_.runs || nodes.serving_without(now_.here.id).empty());
  if (has_quorum_of(nodes, &orders::node_state::serving)) return true;
  const auto can_elect = [](const orders::node_state& node) { return node.intact && !node.waits_for_space; };
  return nodes.ids_where(&orders::node_state::serving).empty() && nodes.hidden().empty() &&
         !has_quorum_of(nodes, can_elect);
}

const replacement_input& replacement::survey() {
  now_.here = channel_.here();
  now_.directory = state_of_directory(env_, now_.here);
  const auto first = members_to_ask(now_);
  const auto settles_ms =
      request_.kind == replacement_kind::recover_running ? election_settles_ms : connections_settle_ms;
  for (std::optional<std::int64_t> began_ms;; env_.sleep_ms(reachable_nodes::poll_ms)) {
    now_.nodes = nodes_.survey(first, request_.kind != replacement_kind::recover_stopped);
    now_.runs = channel_.runs_here();
    now_.now_ms = env_.now_ms();
    if (!began_ms) began_ms = now_.now_ms;
    const auto waited_ms = now_.now_ms - *began_ms;
    if (waited_ms < rehearsal_timeout_ms && std::ranges::any_of(now_.nodes.states, is_rehearsing)) continue;
    if (has_settled() || waited_ms >= settles_ms) break;
  }
  // The survey may have waited for another command that has replaced the data.
  now_.directory = state_of_directory(env_, now_.here);
  now_.directory.serving = now_.runs && !now_.here.peer_address && has_transactions(env_, now_.here.data);
  return now_;
}

const announced_replacement& replacement::plan(restore_request moment, const progress& told) {
  const bool restores = request_.kind == replacement_kind::restore;
  if (restores ? now_.reaches_only_some() : request_.choice != recovery_choice::data || !request_.ignore_lease)
    now_.repository = view_repository(env_, now_.here.data, {now_.here.data});
  plan_ = {plan_replacement(now_, request_)};
  if (restores)
    prepare_restore(std::move(moment), told);
  else
    date_recovery();
  return plan_;
}

/// The nodes do not report the time of a transaction, but the transaction log on this machine has it.
void replacement::date_recovery() try {
  if (plan_.zxid() == plan_.archived.last) plan_.time_ms = now_.repository.last_epoch.time_ms;
  const auto& own = now_.nodes.find(now_.here.id)->data;
  if (plan_.time_ms != 0 || plan_.from_repository || own.last == 0 || own.mark != plan_.newest.mark) return;
  if (const auto last = node_log(env_.open_node(now_.here.data)).record_at(own.last)) plan_.time_ms = time_of(*last);
  plan_.time_is_exact = own.last == plan_.zxid();
} catch (const std::runtime_error& e) {
  env_.warn(std::string("the age of the data is unknown: ") + e.what());
}

void replacement::prepare_restore(restore_request request, const progress& told) {
  request.drill = now_.directory.data.mark.drill;
  request.into = {now_.here.data};
  request.replace = true;
  request.node_runs = now_.runs;
  request.epoch_of_peers = plan_.epoch_of_nodes;
  request.repeatable = now_.here.peer_address && plan_.members.members.empty();
  plan_.restored = restore_.emplace(env_, request).plan(told);
  // Only now is it known whose disk is too small.
  now_.restored_tree_bytes = plan_.restored.restored->tree().memory_bytes();
  plan_.restored.restored.reset();
  static_cast<replacement_plan&>(plan_) = plan_replacement(now_, request_);
  const auto& point = plan_.restored.point;
  plan_.lost_until = point.left_out_until;
  if (now_.nodes.find(now_.here.id) != nullptr) plan_.restored.replaced.clear();
  for (const auto& old : plan_.restored.replaced) plan_.lost_until = std::max(plan_.lost_until, old.last.value_or(0));
  for (const auto& one : now_.nodes.states) {
    if (one.data.last == 0) continue;
    if (relate(restore_->source(), one.data.origin()) != relation::same) {
      plan_.of_other_history.push_back(one.id);
      continue;
    }
    plan_.lost_until = std::max(plan_.lost_until, one.data.last);
    if (one.data.last > point.zxid && point.archive_ends_early && !request.when.allow_gap)
      throw archive_gap("only " + to_hex(point.zxid) + " can be reached here, but " + node_list_text({one.id}) +
                        " has transactions up to " + to_hex(one.data.last) +
                        " that may be from before that moment; run this command on its machine");
  }
}

void replacement::require_consent() const {
  if (plan_.replaces_serving && !request_.replace_serving)
    throw invalid_request(
        "the ensemble still serves. Nothing was changed; add --replace to give up its present tree, or bring back "
        "single znodes with `troupe undelete`");
}

/// New data fences the old nodes, so a quorum that has formed while the operator read the plan must stop the command.
void replacement::require_current_plan() {
  if (env_.now_ms() - now_.now_ms <= survey_lifetime_ms) return;
  replacement again(env_, channel_, request_);
  again.now_.repository = now_.repository;
  again.now_.restored_tree_bytes = now_.restored_tree_bytes;
  again.plan_ = {plan_replacement(again.survey(), request_)};
  again.require_consent();
  const auto returned = again.now_.nodes.ids_where([this](const auto& node) { return !now_.nodes.find(node.id); });
  if (!returned.empty())
    throw std::runtime_error("the plan is outdated, because " + node_list_text(returned) +
                             " can be reached now. Nothing was changed; run this command again");
  for (const auto& [id, reason] : again.plan_.left_out)
    if (!plan_.left_out.contains(id))
      throw std::runtime_error("the plan is outdated, because " + node_list_text({id}) + " cannot take new data now: " +
                               reason + ". Nothing was changed; run this command again");
}

void replacement::while_paused(const std::function<void(const ordered_directory&)>& work) {
  channel_.while_paused([&](const ordered_directory& directory) {
    if (nodes_.still_answers(now_.here.id))
      throw invalid_request(node_list_text({now_.here.id}) + " still answers while the node on " +
                            now_.here.data.string() +
                            " is paused, so that node is a clone. Nothing was changed; give it `members` of its own");
    work(directory);
  });
}

lineage replacement::recover(orders::order found) {
  found.first_epoch = plan_.first_epoch;
  if (plan_.from_repository) {
    if (request_.choice == recovery_choice::undecided && plan_.newest.last != 0) found.target = plan_.newest;
    found.target.last = plan_.archived.last;
  }
  found = nodes_.order_for(plan_.source, std::move(found));
  // Only the command reads the repository.
  if (plan_.from_repository) while_paused([&](const auto& directory) { carry_out(env_, found, directory); });
  auto founded = nodes_.await_founding(found, !plan_.from_repository);
  nodes_.make_follow(founded, plan_.members, false, plan_.wanted_voters);
  return founded;
}

/// This node stays paused until the others have let go of the old ensemble.
lineage replacement::restore(const orders::order& found, std::filesystem::path& set_aside) {
  lineage founded;
  const auto write = [&](const std::filesystem::path& staged, persistence::medium& on, const progress& told) {
    const auto result = restore_.value().execute_in(staged, told);
    if (const auto checkpoint = on.open(staged / "state" / "data.mdb", persistence::medium::mode::read))
      require_room_for_checkpoint(now_.nodes, plan_, checkpoint->size());
    // The first epoch needs every voter of the plan, so the others would give up their data and wait for a dead one.
    nodes_.require_followers();
    founded = {result.history, result.mark};
    if (found.members.voters() > 1) persistence::write_origin(staged, {make_zxid(result.epoch, 1), true}, on);
    if (!found.members.members.empty()) record_order(found, staged, now_.here.listed, on);
  };
  while_paused([&](const ordered_directory& directory) {
    set_aside = directory.replace(write);
    nodes_.make_follow(founded, plan_.members, true, plan_.wanted_voters);
  });
  return founded;
}

/// The first epoch needs every voter. So the nodes that are left recover the restored data, which loses nothing that the plan keeps.
lineage replacement::found_again_without(const std::vector<node_id>& lost_voters) try {
  env_.warn(
      std::format("the restore goes on without {}: no answer for {} s. A node that is left out joins when it "
                  "starts without data, or after `touch DATA-DIR/resync`",
                  node_list_text(lost_voters), reachable_nodes::silent_follower_ms / 1000));
  const auto& left = nodes_.begin_again();
  plan_.wanted_voters = std::max(plan_.wanted_voters, static_cast<std::uint8_t>(plan_.members.voters()));
  for (auto& one : plan_.members.members)
    one = {.id = one.id, .observer = one.observer || left.find(one.id) == nullptr, .address = one.address};
  for (const auto& node : left.states) {
    plan_.epoch_of_nodes = std::max({plan_.epoch_of_nodes, node.accepted_epoch, node.data.epoch});
    if (plan_.members.votes(node.id) && is_older(left.find(plan_.source)->data, node.data)) plan_.source = node.id;
  }
  plan_.first_epoch = first_epoch({{plan_.epoch_of_nodes}}, env_.now_ms());
  nodes_.tolerate_losses(plan_.members);
  nodes_.claim(plan_.source);
  return recover({.what = orders::verb::found, .members = plan_.members, .wanted_voters = plan_.wanted_voters});
} catch (const std::runtime_error& e) {
  throw std::runtime_error(std::format("the data is restored, but the attempt to go on without {} has failed: {}",
                                       node_list_text(lost_voters), e.what()));
}

std::filesystem::path replacement::execute() {
  require_consent();
  if (plan_.awaits_lease) await_lease_expiry(env_, now_.repository.lease, now_.now_ms);
  require_current_plan();
  for (const auto& node : plan_.left_out) nodes_.leave_out(node.first);
  nodes_.claim(plan_.source);
  const orders::order found{
      .what = orders::verb::found, .members = plan_.members, .wanted_voters = plan_.wanted_voters};
  std::filesystem::path set_aside;
  const bool awaits_service = now_.runs && now_.here.peer_address;
  if (restore_ && awaits_service) nodes_.tolerate_losses(plan_.members);
  const auto founded = restore_ ? restore(found, set_aside) : recover(found);
  if (!awaits_service) return set_aside;
  for (auto lost = nodes_.await_write(founded.mark); !lost.empty();)
    lost = nodes_.await_write(found_again_without(lost).mark);
  return set_aside;
}

}  // namespace troupe::backup
