#include "simulator/recovery/online_recovery_check.hpp"

#include <algorithm>
#include <list>

#include "simulator/recovery/oracle.hpp"

namespace troupe::sim {

void online_recovery_check::recover(running_command& command) {
  if (uses_repository_) command.machine.store = backups_->repository().inspect();
  const bool lacks_repository = backups_ != nullptr && !uses_repository_;
  const auto& plan =
      command.plan({.choice = lacks_repository ? backup::recovery_choice::data : backup::recovery_choice::undecided});
  for (const auto& survivor : survivors_)
    if (!plan.members.votes(survivor.first))
      throw std::runtime_error("the operator declines a plan without a survivor");
  command.sleep(chance_.one_of({0, 0, 0, 1'500}));
  command.execute();
  if (epoch_of(nodes_.watch().committed().back().zxid) <= plan.first_epoch)
    world_.breach("loss_as_announced", "recover returns before the new ensemble has committed a write");
  world_.count("command: recover online");
  if (plan.from_repository) world_.count("online recovery from the repository");
  if (plan.awaits_lease) world_.count("online recovery awaits the lease");
}

node_id online_recovery_check::any_survivor() {
  return std::next(survivors_.begin(), static_cast<std::ptrdiff_t>(chance_.draw(survivors_.size())))->first;
}

void online_recovery_check::run() {
  if (!wait_until_healthy()) return;
  before_ = nodes_.membership();
  for (const auto id : nodes_.ids()) {
    if (before_.find(id) == nullptr) {
      stop(id);
      continue;
    }
    survivors_[id] = 0;
    nodes_.at(id).file.members = before_.members;
    nodes_.at(id).file.members_from_file = false;
  }
  if (!run_commands(1, false).has_found_quorum) world_.breach("ensembles_apart", "recover ignores a serving quorum");
  if (backups_ != nullptr) backups_->expect_failures();
  lose_quorum();
  run_commands(chance_.between(1, 2), true);
  // An earlier command may have done enough, and the state may change once while the operator reads the plan.
  auto result = run_commands(1, false);
  for (int left = 2; left > 0 && result.has_failed(); --left) result = run_commands(1, false);
  const oracle judge(world_, nodes_);
  if (result.has_failed()) return judge.on_failure("recover", result.error, true);
  add_spares();
  for (const auto& survivor : survivors_) judge.require_recovered(nodes_.watch().last_committed(), survivor.second);
  judge.require_recovered(nodes_.watch().last_committed(), archived_);
  if (uses_repository_) judge_timelines();
}

/// The survivors may be down for the last writes, which then only the repository has.
void online_recovery_check::lose_quorum() {
  auto left = running_members();
  chance_.shuffle(left);
  std::vector<node_id> lost;
  while (before_.quorum(left) || (left.size() > 1 && chance_.one_in(5))) {
    lost.push_back(left.back());
    survivors_.erase(left.back());
    left.pop_back();
  }
  const bool lag = chance_.one_in(2);
  for (const auto id : left) {
    if (lag) stop(id);
    pass(chance_.between(0, 500));
    ask_for_write();
  }
  pass(chance_.one_of({0, 2, 2'000}));
  for (const auto id : lost) stop(id);
  for (auto& [id, acknowledged] : survivors_) {
    const auto last = nodes_.at(id).on_disk.durable().state().last;
    for (const auto& record : nodes_.history_up_to(last))
      if (nodes_.watch().is_committed(record.zxid)) acknowledged = record.zxid;
    start(id);
  }
  if (backups_ == nullptr) return;
  uses_repository_ = backups_->repository().is_intact();
  if (uses_repository_)
    archived_ = backups_->repository().inspect().list_readable().last_listed();
  else
    backups_->stop();
}

online_recovery_check::command_result online_recovery_check::run_commands(int count, bool with_faults) {
  std::list<running_command> running;
  for (int made = 0; made < count; ++made) {
    const auto self = any_survivor();
    running.emplace_back(world_, nodes_, orders_, self, chance_(), [this](running_command& own) { recover(own); });
  }
  orders_.cuts_power = with_faults;
  if (count > 1) world_.count("two operators recover at once");
  command_result result;
  bool has_served = any_node_serves();
  for (int faults_left = with_faults ? chance_.between(0, 2) : 0; !running.empty();) {
    pass(10);
    orders_.advance();
    require_one_serving_ensemble();
    has_served = has_served || any_node_serves();
    if (faults_left > 0 && std::ranges::any_of(running, &running_command::acts) && chance_.one_in(30)) {
      --faults_left;
      if (chance_.one_in(3)) {
        running.pop_front();
        world_.count("online recovery killed");
      } else {
        strike_node();
      }
    }
    running.remove_if([&](running_command& one) {
      const bool has_ended = one.advance();
      if (has_ended) result = {one.error(), one.has_found_quorum()};
      if (one.has_found_quorum()) oracle(world_, nodes_).on_failure("recover", one.error(), !has_served);
      return has_ended;
    });
  }
  for (const auto& survivor : survivors_) start(survivor.first);
  return result;
}

bool online_recovery_check::any_node_serves() const {
  return std::ranges::any_of(
      nodes_.nodes(), [](const auto& one) { return one.second->up && one.second->role != commit::role::looking; });
}

void online_recovery_check::strike_node() {
  const auto id = any_survivor();
  world_.count("node dies in an online recovery");
  nodes_.crash(id, chance_.one_in(2));
  if (survivors_.size() == 1 || chance_.one_in(2)) return;
  stop(id);
  survivors_.erase(id);
}

void online_recovery_check::require_one_serving_ensemble() {
  for (const auto& [id, n] : nodes_.nodes())
    if (n->up && n->role == commit::role::leading && !nodes_.belongs(id))
      world_.breach("ensembles_apart", "node " + std::to_string(id) + " leads an ensemble that was recovered");
}

void online_recovery_check::add_spares() {
  for (const auto& one : before_.members) {
    if (survivors_.contains(one.id)) continue;
    nodes_.wipe(one.id);
    if (backups_ != nullptr) backups_->set_record(one.id, {});
    start(one.id);
  }
  const auto had_vote = [&](const auto& survivor) { return before_.votes(survivor.first); };
  const auto wanted = std::ranges::any_of(survivors_, had_vote) ? before_.voters() : survivors_.size();
  std::string why;
  const auto is_complete = [&] {
    why = "a spare has no vote";
    return nodes_.converged(&why) && nodes_.membership().former.empty() && nodes_.membership().voters() >= wanted;
  };
  if (!wait_for(is_complete, nodes_.converges_within_ms()))
    world_.breach("converges", "after an online recovery " + why);
}

/// The new ensemble takes the repository over, and the moments of both timelines stay restorable.
void online_recovery_check::judge_timelines() {
  std::string why;
  const auto due_ms = world_.now_ms() + backups::settles_within_ms;
  while (!backups_->settled(&why)) {
    if (world_.now_ms() > due_ms) return world_.breach("backups_current", "after an online recovery " + why);
    pass(100);
  }
  oracle(world_, nodes_).require_restorable(backups_->repository().inspect(), true, chance_);
  world_.count("online recovery starts a timeline");
}

}  // namespace troupe::sim
