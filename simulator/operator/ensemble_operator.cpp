#include "simulator/operator/ensemble_operator.hpp"

#include <algorithm>
#include <utility>

#include "cluster/zab/discovery_quorum.hpp"
#include "persistence/directory/small_files.hpp"

namespace troupe::sim {

namespace {

constexpr std::int64_t look_every_ms = 10;
constexpr std::int64_t step_timeout_ms = 3000;
constexpr std::size_t most_procedures = 2;
/// An ensemble without a quorum has this long to serve by mistake before it is recovered.
constexpr std::int64_t recover_after_ms = 2500;
/// A request to change members that is still on its way shows within this many looks.
constexpr int looks_until_finished = 20;

std::filesystem::path directory_of(node_id id) { return small_storage(id).directory; }

bool lists_former_address(const std::vector<zab::member>& listed, const zab::membership& members) {
  return std::ranges::any_of(listed, [&](const auto& one) {
    const auto* member = members.find(one.id);
    return member != nullptr && member->address != one.address;
  });
}

}  // namespace

ensemble_operator::ensemble_operator(world& w, ensemble& e, faults& f, std::function<void()> before_recovery)
    : world_(w), nodes_(e), faults_(f), before_recovery_(std::move(before_recovery)) {
  for (const auto& one : kinds()) habits_.insert(habits_.end(), chance_.one_of({0u, 1u, 1u, 3u}), one);
  habits_.insert(habits_.end(), 2, kinds().front());
  const bool says_new = chance_.one_in(2);
  const auto& first = nodes_.membership().members;
  for (const auto& m : first) {
    installed_.insert(m.id);
    if (says_new) mark_new(m.id);
  }
  if (first.size() == 1 && chance_.one_in(2)) nodes_.at(first.front().id).file.members.clear();
  world_.after(look_every_ms * 1000, [this] { tick(); });
}

// ---- when to act

void ensemble_operator::tick() {
  world_.after(look_every_ms * 1000, [this] { tick(); });
  if (settled_looks_ >= looks_until_finished) return;
  if (!finishing_ && !calm_ && replacements_.empty() && chance_.one_in(60)) boot_retired_machines();
  if (!replacements_.empty() && world_.now_ms() < old_machines_run_until_ms_) return;
  stop_retired_machines();
  if (nodes_.leader() != 0) has_served_ = true;
  if (!is_quorum_lost()) quorum_seen_ms_ = world_.now_ms();
  if (world_.now_ms() - quorum_seen_ms_ > recover_after_ms) return recover();
  if (finishing_) return tidy_up();
  for (auto it = running_.begin(); it != running_.end();) it = advance(*it) ? std::next(it) : running_.erase(it);
  if (running_.empty()) end_calm();
  if (running_.empty() && chance_.one_in(50))  // members that an abandoned procedure left stopped
    for (auto id : shuffled_members()) start(id);
  if (has_served_ && !calm_ && running_.size() < most_procedures && begins_.happens(look_every_ms)) begin_procedure();
}

void ensemble_operator::begin_procedure() {
  const auto& chosen = habits_[chance_.draw(habits_.size())];
  auto planned = (this->*chosen.plan)();
  if (planned.empty()) return;
  world_.trace([&] { return std::string("operator begins: ") + chosen.name; });
  running_.push_back({chosen.name, std::move(planned), world_.now_ms()});
}

/// False: the procedure is over, finished or not.
bool ensemble_operator::advance(procedure& p) {
  if (world_.now_ms() < p.due_ms) return true;
  const bool done = p.left.front()();
  if (done) {
    p.left.pop_front();
    p.due_ms = world_.now_ms() + chance_.between(0, chance_.one_in(4) ? 600 : 60);
  }
  if (p.left.empty()) {
    world_.count(std::string("operator: ") + p.name);
    return false;
  }
  if (done ? !chance_.one_in(20) : world_.now_ms() - p.due_ms < step_timeout_ms) return true;
  world_.count("operator: stop halfway");
  world_.trace([&] { return std::string("operator gives up: ") + p.name; });
  return false;
}

void ensemble_operator::begin_calm() {
  running_.clear();
  calm_ = true;
  faults_.suspend();
}

void ensemble_operator::end_calm() {
  if (!std::exchange(calm_, false)) return;
  for (auto id : installed_) {
    // A stray that has not bootstrapped yet may still join the ensemble, like any wiped node.
    const auto& n = nodes_.at(id);
    if (nodes_.is_stray(id) && n.on_disk.durable().state().last == 0) nodes_.wipe(id);
  }
  avoid_second_ensemble();
  nodes_.links().heal();
  faults_.resume();
}

void ensemble_operator::keep_old_machine(node_id id) {
  if (has_data(id)) old_machines_.push_back(nodes_.machine_of(id));
}

/// Half of an even number of voters cannot tell their own replacement from that of the other half (docs/ensembles.md).
bool ensemble_operator::may_boot(const ensemble::machine& old) {
  if (!nodes_.is_retired(old.instance) || nodes_.is_retired(nodes_.at(old.id).instance)) return false;
  const auto& members = observer::members_in(old.view);
  if (members.voters() % 2 == 1 && members.former.empty()) return true;
  return std::ranges::none_of(nodes_.ids(),
                              [&](node_id id) { return id != old.id && members.votes(id) && !has_data(id); });
}

/// Or it is not a member, and may follow from anywhere.
bool ensemble_operator::is_at_member_address(const ensemble::machine& old) {
  const auto* member = nodes_.membership().find(old.id);
  return !is_settled() || member == nullptr || member->address.host == old.host || nodes_.at(old.id).host == old.host;
}

/// Whatever else is in progress. They may be cut off from the nodes that know of their retirement. A directory at its member's
/// address rejoins, and with all voters present several of them are a rollback, which is left to `clone_check`.
void ensemble_operator::boot_retired_machines() {
  chance_.shuffle(old_machines_);
  std::set<node_id> booted;
  std::vector<ensemble::machine> chosen;
  const auto finds_all_voters = [&](const ensemble::machine& one) {
    const auto& list = observer::members_in(one.view);
    return std::ranges::all_of(list.members, [&](const auto& m) { return !list.votes(m.id) || booted.contains(m.id); });
  };
  for (const auto& old : std::exchange(old_machines_, {})) {
    if (may_boot(old) && !chance_.one_in(4) && booted.insert(old.id).second) {
      chosen.push_back(old);
      if (std::ranges::none_of(chosen, finds_all_voters)) continue;
      chosen.pop_back();
      booted.erase(old.id);
    }
    old_machines_.push_back(old);
  }
  const bool could_rejoin = std::ranges::any_of(chosen, [&](const auto& old) { return is_at_member_address(old); });
  if (could_rejoin && chosen.size() == 1 && all_members_serve() && nodes_.membership().voters() >= 3 &&
      chance_.one_in(2)) {
    nodes_.take_back(chosen.front().instance);
    nodes_.take_back(nodes_.at(chosen.front().id).instance);
    world_.count("earlier directory put back");
  } else if (could_rejoin || chance_.one_in(2)) {
    nodes_.isolate(booted);
  }
  for (const auto& old : chosen) {
    world_.trace([&] { return "a retired machine of node " + std::to_string(old.id) + " boots"; });
    world_.count("retired machine booted");
    replacements_.push_back({nodes_.switch_to(old), nodes_.at(old.id).in_service});
  }
  for (const auto id : booted) start(id);
  old_machines_run_until_ms_ = world_.now_ms() + chance_.between(100, 600);
}

void ensemble_operator::stop_retired_machines() {
  if (replacements_.empty()) return;
  for (const auto& [machine, in_service] : std::exchange(replacements_, {})) {
    world_.trace([&, id = machine.id] { return "node " + std::to_string(id) + " is back on its present machine"; });
    old_machines_.push_back(nodes_.switch_to(machine));
    nodes_.at(machine.id).in_service = in_service;
    nodes_.start(machine.id);
  }
  nodes_.isolate({});
}

void ensemble_operator::finish() {
  stop_retired_machines();
  running_.clear();
  end_calm();
  finishing_ = true;
  // An abandoned edit must not take effect after the operator has stopped the nodes that it adds.
  for (const auto id : installed_)
    if (std::exchange(nodes_.at(id).file.members_from_file, false) || may_follow_old_file_.contains(id))
      nodes_.reload(id);
  correct_files_ms_ = world_.now_ms() + step_timeout_ms;
}

bool ensemble_operator::finished(std::string* why) const {
  if (settled_looks_ >= looks_until_finished) return true;
  *why = "the operator waits for a leader and for the end of a change of members";
  return false;
}

/// Without a leader nobody can tell who the members are, so every node runs.
void ensemble_operator::tidy_up() {
  // `troupe member` returns only with the outcome of its change, which may wait for any slow sync of the leader before it is proposed.
  const auto is_busy = [&](const node& leader) {
    return leader.stalled || leader.busy_until_us > world_.now_us() || leader.processor->is_changing_members();
  };
  settled_looks_ = is_settled() && !is_busy(nodes_.at(nodes_.leader())) ? settled_looks_ + 1 : 0;
  const auto members = newest_members();
  bool all_placed = true;
  for (auto id : installed_) {
    // A stray gives way only to an ensemble that serves.
    if (nodes_.is_stray(id) && nodes_.leader() == 0 && world_.now_ms() >= correct_files_ms_) wipe(id);
    // An observer can be added while it refuses to connect. Its server log says to move the old ensemble's data away.
    const bool has_old_data = nodes_.at(id).lineage < nodes_.lineage();
    if (has_old_data && members.find(id) && nodes_.leader() != 0 && wipe(id)) write_file(id, members.members);
    if (const auto* member = members.find(id)) all_placed &= place(*member, members);
    if (!nodes_.at(id).in_service && nodes_.at(id).lineage >= nodes_.lineage()) start(id);
  }
  if (!all_placed) settled_looks_ = 0;
  if (settled_looks_ < looks_until_finished) return;
  for (auto id : installed_)
    if (!members.find(id)) stop(id);
}

/// Completes a move. A member that has not heard of its own new address may be out of everybody's reach, and gets a new file.
/// So does an empty member of a recovered ensemble, which joins only at the addresses in its file.
/// False: it is not at its address yet.
bool ensemble_operator::place(const zab::member& member, const zab::membership& members) {
  if (member.address.port == 0) return true;  // A standalone node has no address.
  auto& n = nodes_.at(member.id);
  const auto* in_own_view = n.up ? n.zab->members().find(member.id) : nullptr;
  const bool knows_address = in_own_view != nullptr && in_own_view->address == member.address;
  const bool awaits_join = nodes_.lineage() != 0 && !has_data(member.id);
  const bool is_reachable = knows_address && !(awaits_join && lists_former_address(n.file.members, members));
  if (n.host == member.address.host && (is_reachable || n.file.members.empty())) return true;
  if (n.host == member.address.host && (!n.up || world_.now_ms() < correct_files_ms_)) return false;
  if (nodes_.is_stray(member.id)) nodes_.wipe(member.id);
  auto listed = members.members;
  // A member that leaves is needed until the change ends, and its own file must list it.
  std::erase_if(listed, [&](const auto& m) { return m.leaving && m.id != member.id; });
  for (auto& m : listed) m.leaving = false;
  std::ranges::sort(listed, {}, &zab::member::id);
  if (n.host == member.address.host && n.file.members == listed) return true;
  stop(member.id);
  n.host = member.address.host;
  write_file(member.id, listed);
  return false;
}

// ---- what the operator sees

bool ensemble_operator::is_settled() {
  std::string why;
  if (!nodes_.led(&why)) return false;
  const auto& leader = nodes_.at(nodes_.leader());
  const auto& members = leader.zab->members();
  return !leader.paused && members.former.empty() && members.members == nodes_.membership().members &&
         leader.zab->committed() >= leader.members_logged;
}

bool ensemble_operator::all_members_serve() {
  return is_settled() && std::ranges::all_of(nodes_.membership().members, [&](const auto& m) {
           const auto& n = nodes_.at(m.id);
           const bool healthy = n.up && !n.paused && !n.stalled && n.dying.empty() && n.host == m.address.host;
           return healthy && nodes_.belongs(m.id) && n.role != commit::role::looking;
         });
}

bool ensemble_operator::has_data(node_id id) {
  const auto& log = nodes_.at(id).on_disk.durable().state();
  return nodes_.belongs(id) && log.current_epoch != 0 && log.last != 0;
}

bool ensemble_operator::knows_members(node_id id) {
  return persistence::read_directory(directory_of(id), nodes_.at(id).on_disk.medium()).members->has_value();
}

/// Those of the leader, or else of the node with the newest history, which wins every election.
zab::membership ensemble_operator::newest_members() {
  const auto leader = nodes_.leader();
  const auto& best = nodes_.at(leader != 0 ? leader : best_survivor(nodes_.ids()));
  return best.up && has_data(best.id) ? best.zab->members() : nodes_.membership();
}

bool ensemble_operator::may_have_forgotten(node_id id) {
  auto& n = nodes_.at(id);
  if (!has_data(id) || *persistence::read_directory(directory_of(id), n.on_disk.medium()).is_copy) return true;
  const auto& best = nodes_.at(best_survivor(nodes_.ids()));
  return best.up && !best.zab->is_bound({id, n.instance});
}

bool ensemble_operator::is_quorum_lost() {
  if (!has_served_ || nodes_.leader() != 0) return false;
  // The first leader may have stopped before its first transaction. Then there is nothing to recover.
  if (std::ranges::none_of(nodes_.ids(), [&](node_id id) { return has_data(id); })) return false;
  // An observer may have a newer members record than any node that can be elected.
  auto candidates = nodes_.ids();
  std::erase_if(candidates, [&](node_id id) { return nodes_.at(id).up && !nodes_.at(id).zab->members().may_lead(id); });
  if (lacks_quorum(newest_members())) return true;
  if (candidates.empty()) return false;
  const auto& best = nodes_.at(best_survivor(candidates));
  return best.up && has_data(best.id) && !best.zab->members().former.empty() && lacks_quorum(best.zab->members());
}

bool ensemble_operator::lacks_quorum(const zab::membership& members) {
  std::vector<node_id> forgetful;
  bool any_wiped = false;
  for (auto id : nodes_.ids()) {
    if (!members.votes(id) || !may_have_forgotten(id)) continue;
    const auto instance = nodes_.at(id).instance;
    any_wiped |= !has_data(id) || (instance != 0 && !zab::began_with_data(instance));
    forgetful.push_back(id);
  }
  return any_wiped && zab::could_have_committed_alone(members, forgetful);
}

node_id ensemble_operator::best_survivor(const std::vector<node_id>& among) {
  return *std::ranges::max_element(among, {}, [&](node_id id) {
    const bool counts = has_data(id);
    const auto& log = nodes_.at(id).on_disk.durable().state();
    return std::tuple(counts, log.current_epoch, log.last);
  });
}

std::vector<node_id> ensemble_operator::shuffled_members() {
  auto ids = nodes_.ids();
  std::erase_if(ids, [&](node_id id) { return !nodes_.membership().find(id); });
  chance_.shuffle(ids);
  return ids;
}

std::vector<node_id> ensemble_operator::shuffled_spares() {
  auto ids = nodes_.ids();
  std::erase_if(ids, [&](node_id id) { return nodes_.membership().find(id); });
  chance_.shuffle(ids);
  return ids;
}

// ---- single actions

/// The node as a voter, on the machine where it is.
zab::member ensemble_operator::entry_of(node_id id) {
  auto entry = ensemble::member_of(id);
  entry.address.host = nodes_.at(id).host;
  return entry;
}

/// A running node reads it at its next start.
void ensemble_operator::write_file(node_id id, member_list members) {
  std::erase_if(members, [](const auto& m) { return m.leaving; });
  if (!zab::membership{members}.find(id)) members.push_back(entry_of(id));
  for (auto& m : members)
    if (m.address.port == 0) m.address = entry_of(m.id).address;
  std::ranges::sort(members, {}, &zab::member::id);
  world_.trace([&] {
    std::string text = "the file of node " + std::to_string(id) + " lists";
    for (const auto& m : members) text += " " + m.address.text() + (m.observer ? " (observer)" : "");
    return text;
  });
  auto& n = nodes_.at(id);
  n.file.members = std::move(members);
  if (std::exchange(n.file.members_from_file, false)) may_follow_old_file_.insert(id);
  installed_.insert(id);
  if (!has_data(id)) nodes_.stop(id);  // `avoid_second_ensemble` judges it by this file
  avoid_second_ensemble();
}

void ensemble_operator::start(node_id id) {
  nodes_.at(id).in_service = true;
  nodes_.start(id);
}

void ensemble_operator::stop(node_id id) {
  nodes_.at(id).in_service = false;
  nodes_.stop(id);
}

bool ensemble_operator::wipe(node_id id) {
  if (std::ranges::none_of(nodes_.ids(), [&](node_id other) { return other != id && has_data(other); })) return false;
  // Such a node cannot tell the ensemble that it helped to bootstrap from an interrupted bootstrap, and would begin again.
  const auto misses_founding_record = [&](node_id other) {
    return nodes_.belongs(other) && nodes_.at(other).on_disk.durable().state().current_epoch != 0 &&
           !knows_members(other);
  };
  if (has_data(id) && std::ranges::any_of(nodes_.ids(), misses_founding_record)) return false;
  stop(id);
  keep_old_machine(id);
  nodes_.wipe(id);
  avoid_second_ensemble();
  return true;
}

void ensemble_operator::mark_new(node_id id) {
  auto& disk = nodes_.at(id).on_disk;
  disk.heal();
  persistence::mark_new(directory_of(id), disk.medium());
  world_.trace([&] { return "node " + std::to_string(id) + " is marked new"; });
}

/// Nodes without data bootstrap if their file lists no voter with data, or if a quorum of its voters is marked new. Only a call
/// from a member stops them, and under faults none may come in time.
void ensemble_operator::avoid_second_ensemble() {
  if (calm_) return;
  const auto is_new = [&](node_id id) {
    return persistence::read_directory(directory_of(id), nodes_.at(id).on_disk.medium()).is_new;
  };
  for (auto id : installed_) {
    auto& n = nodes_.at(id);
    if (has_data(id) || n.lineage < nodes_.lineage()) continue;
    const zab::membership listed{n.file.members};
    std::vector<node_id> marked;
    bool finds_data = false;
    for (const auto& m : listed.members) {
      if (!listed.votes(m.id)) continue;
      finds_data |= has_data(m.id);
      if (is_new(m.id)) marked.push_back(m.id);
    }
    if (is_new(id) && (!finds_data || listed.quorum(marked))) {
      nodes_.stop(id);
      n.on_disk.heal();
      n.on_disk.medium().move(directory_of(id) / persistence::new_node_file, {});
      world_.trace([&] { return "node " + std::to_string(id) + " is not marked new any more"; });
    }
    if (finds_data || !n.file.auto_bootstrap) continue;
    if (!nodes_.is_stray(id)) nodes_.stop(id);
    n.file.auto_bootstrap = false;
    world_.count("operator: auto-bootstrap = false");
    world_.trace([&] { return "the file of node " + std::to_string(id) + " says auto-bootstrap = false"; });
  }
}

/// The new ensemble gets some of the machines. Nodes on the others keep their old data and files, and may come back.
void ensemble_operator::recover() {
  running_.clear();
  if (!finishing_) end_calm();
  auto emptied = nodes_.ids();
  std::erase_if(emptied, [&](node_id id) { return !may_have_forgotten(id); });
  for (auto id : nodes_.ids()) stop(id);
  before_recovery_();

  auto machines = nodes_.ids();
  chance_.shuffle(machines);
  auto named = machines;  // the operator may overlook a directory
  std::erase_if(named, [&](node_id id) { return !has_data(id); });
  named.resize(1 + chance_.draw(named.size()));

  machines.resize(chance_.one_of({1u, 3u, 3u}));
  std::ranges::sort(machines);
  member_list members;
  for (auto id : machines) members.push_back(entry_of(id));
  const auto into = chance_.one_in(2) ? machines : std::vector{machines[chance_.draw(machines.size())]};
  nodes_.recover(named, into, members);
  has_served_ = false;
  quorum_seen_ms_ = world_.now_ms();

  emptied.insert(emptied.end(), machines.begin(), machines.end());
  for (auto id : emptied) {
    if (!has_data(id)) nodes_.wipe(id);
    installed_.erase(id);
  }
  for (auto id : machines) {
    nodes_.at(id).file.auto_bootstrap = true;
    write_file(id, members);
  }
  for (auto id : installed_)
    if (nodes_.belongs(id) || chance_.one_in(2)) start(id);
}

}  // namespace troupe::sim
