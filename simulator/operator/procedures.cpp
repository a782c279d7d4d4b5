/// What the manual tells an operator to do, step by step. A procedure is planned from what the operator sees at its beginning,
/// which may not be true any more when a step's turn comes.

#include <algorithm>
#include <utility>

#include "cluster/members/member_sync.hpp"
#include "cluster/members/members_file.hpp"
#include "simulator/operator/ensemble_operator.hpp"

namespace troupe::sim {

namespace {

constexpr std::int64_t ask_again_ms = 200;

/// A step that cannot fail.
template <class Action>
std::function<bool()> just(Action action) {
  return [action] {
    action();
    return true;
  };
}

void append(std::deque<std::function<bool()>>& to, std::deque<std::function<bool()>> more) {
  to.insert(to.end(), more.begin(), more.end());
}

void add_entry(std::vector<zab::member>& list, const zab::member& entry) {
  if (std::ranges::find(list, entry.id, &zab::member::id) == list.end()) list.push_back(entry);
}

void remove_entry(std::vector<zab::member>& list, node_id id) {
  std::erase_if(list, [&](const auto& m) { return m.id == id; });
}

}  // namespace

const std::vector<ensemble_operator::kind>& ensemble_operator::kinds() {
  static const std::vector<kind> all{
      {"add members", &ensemble_operator::add_members},  // first: every seed has it
      {"remove a member", &ensemble_operator::remove_member},
      {"replace a member", &ensemble_operator::replace_member},
      {"shrink to one node", &ensemble_operator::shrink_to_one},
      {"scale by member sync", &ensemble_operator::scale},
      {"promote or demote", &ensemble_operator::change_role},
      {"move to another machine", &ensemble_operator::move_machine},
      {"move by edited files", &ensemble_operator::move_by_files},
      {"replace two machines", &ensemble_operator::replace_two_machines},
      {"move to another port", &ensemble_operator::move_port},
      {"update files", &ensemble_operator::update_files},
      {"change members by files", &ensemble_operator::change_by_files},
      {"stop members", &ensemble_operator::stop_members},
      {"replace a disk", &ensemble_operator::replace_disk},
      {"replace a disk in calm", &ensemble_operator::replace_disk_in_calm},
      {"start a stray", &ensemble_operator::start_stray},
      {"lose a majority", &ensemble_operator::lose_majority},
  };
  return all;
}

// ---- steps that several procedures have

/// Asks until the members are as `edit` wants them.
ensemble_operator::step ensemble_operator::change(std::function<void(member_list&)> edit) {
  return [this, edit, ask_at_ms = std::int64_t{0}]() mutable {
    if (!is_settled()) return false;
    auto wanted = nodes_.membership().members;
    edit(wanted);
    if (wanted == nodes_.membership().members) return true;
    if (world_.now_ms() >= ask_at_ms && nodes_.reconfigure(wanted)) ask_at_ms = world_.now_ms() + ask_again_ms;
    return false;
  };
}

ensemble_operator::step ensemble_operator::pause_for(std::int64_t ms) {
  return [this, ms, until_ms = std::int64_t{0}]() mutable {
    if (until_ms == 0) until_ms = world_.now_ms() + ms;
    return world_.now_ms() >= until_ms;
  };
}

/// Their files are ahead of the ensemble: each lists the members that there will be, or the present ones and itself.
ensemble_operator::steps ensemble_operator::start_newcomers(const std::vector<node_id>& newcomers, node_id replaced) {
  steps out;
  const auto present = nodes_.membership().members;
  if (const auto alone = present.front().id; nodes_.at(alone).file.members.empty())
    out.push_back(just([=, this] {
      stop(alone);
      write_file(alone, {});
      start(alone);
      world_.count("operator: give a standalone node an address");
    }));
  auto future = present;
  if (chance_.one_in(2)) remove_entry(future, replaced);
  for (auto id : newcomers) add_entry(future, entry_of(id));
  const auto listed = chance_.one_in(4) ? present : future;
  const bool says_new = chance_.one_in(2);
  for (auto id : newcomers) {
    const bool keeps_data = installed_.contains(id) && chance_.one_in(3);
    out.push_back([=, this] {
      if (nodes_.membership().find(id)) return true;  // by another procedure
      const bool never_ran = nodes_.at(id).boot == 0;
      if (!keeps_data && !wipe(id)) return false;
      stop(id);
      if (says_new && never_ran) mark_new(id);
      write_file(id, listed);
      start(id);
      return true;
    });
  }
  if (chance_.one_in(3)) append(out, stop_members());
  return out;
}

/// After its removal. It may be left running, and may keep its data.
ensemble_operator::steps ensemble_operator::retire(node_id id) {
  if (chance_.one_in(4)) return {};
  steps out{just([=, this] { stop(id); })};
  if (chance_.one_in(2)) out.push_back([=, this] { return wipe(id); });
  return out;
}

// ---- members come and go

ensemble_operator::steps ensemble_operator::add_members() {
  auto newcomers = shuffled_spares();
  if (newcomers.empty()) return {};
  if (newcomers.size() > 1) newcomers.resize(chance_.one_of({1u, 2u, 2u}));
  auto out = start_newcomers(newcomers, 0);
  for (auto id : newcomers) {
    auto entry = entry_of(id);
    entry.observer = chance_.one_in(5);
    out.push_back(change([entry](auto& list) { add_entry(list, entry); }));
  }
  if (chance_.one_in(4)) append(out, update_files());
  return out;
}

ensemble_operator::steps ensemble_operator::remove_member() {
  const auto members = shuffled_members();
  if (members.size() < 2) return {};
  auto out = retire(members.front());
  const auto removal = change([id = members.front()](auto& list) { remove_entry(list, id); });
  out.insert(chance_.one_in(4) ? out.end() : out.begin(), removal);
  return out;
}

ensemble_operator::steps ensemble_operator::replace_member() {
  const auto spares = shuffled_spares();
  if (spares.empty()) return {};
  const auto old = shuffled_members().front();
  const auto entry = entry_of(spares.front());
  auto out = start_newcomers({entry.id}, old);
  if (chance_.one_in(2)) out.push_back(change([entry](auto& list) { add_entry(list, entry); }));
  out.push_back(change([entry, old](auto& list) {
    add_entry(list, entry);
    remove_entry(list, old);
  }));
  append(out, retire(old));
  return out;
}

ensemble_operator::steps ensemble_operator::shrink_to_one() {
  auto leaving = shuffled_members();
  const auto last = leaving.back();
  leaving.pop_back();
  if (leaving.empty() || !nodes_.votes(last)) return {};
  steps out;
  for (auto id : leaving) {
    out.push_back(change([id](auto& list) { remove_entry(list, id); }));
    append(out, retire(id));
  }
  out.push_back(just([=, this] {
    stop(last);
    start(last);
  }));
  return out;
}

/// As the Helm chart does it: `member sync --remove-only`, then machines stop or start, some on old disks, then `member sync`.
ensemble_operator::steps ensemble_operator::scale() {
  const bool grows = chance_.one_in(2);
  auto ids = grows ? shuffled_spares() : shuffled_members();
  if (!grows) ids.pop_back();
  if (ids.empty()) return {};
  ids.resize(1 + chance_.draw(ids.size()));
  auto wanted = nodes_.membership().members;
  for (const auto id : ids) grows ? add_entry(wanted, entry_of(id)) : remove_entry(wanted, id);
  const auto sync = [&](bool remove_only) -> step {
    const members::member_sync planner(wanted, remove_only);
    const auto apply = change([planner](auto& list) { list = planner.plan({list}).members; });
    return [this, planner, apply] { return planner.plan(nodes_.membership()).refusal.empty() && apply(); };
  };
  steps out{sync(true)};
  if (grows) {
    append(out, start_newcomers(ids, 0));
  } else {
    for (const auto id : ids) append(out, retire(id));
  }
  out.push_back(sync(false));
  return out;
}

ensemble_operator::steps ensemble_operator::change_role() {
  const auto id = shuffled_members().front();
  const bool observes = nodes_.votes(id);
  if (observes && nodes_.membership().voters() == 1) return {};
  return {change([=](auto& list) {
    for (auto& m : list)
      if (m.id == id) m.observer = observes;
  })};
}

// ---- addresses and files

/// The originals of a whole quorum hear of no replacement, so the operator has to erase them (docs/ensembles.md).
bool ensemble_operator::moves_a_quorum(node_id id) {
  auto moving = nodes_.ids();
  std::erase_if(moving, [&](node_id other) { return other != id && !may_have_forgotten(other); });
  return zab::could_have_committed_alone(nodes_.membership(), moving);
}

/// `member address`, then the node is started there: on its own disk or on a copy of its directory.
ensemble_operator::steps ensemble_operator::move_machine() {
  const auto id = shuffled_members().front();
  if (nodes_.at(id).file.members.empty()) return {};
  const auto host = ensemble::member_of(id).address.host + "-" + std::to_string(++addresses_);
  const bool copies = chance_.one_in(2);
  const auto announce = change([=](auto& list) {
    for (auto& m : list)
      if (m.id == id) m.address.host = host;
  });
  const auto relocate = [=, this] {
    const auto* member = nodes_.membership().find(id);
    auto& n = nodes_.at(id);
    if (member == nullptr || member->address.host != host) return false;
    const bool can_copy = copies && n.up && n.dying.empty() && has_data(id);
    if (can_copy) nodes_.take_copy(id);
    const bool is_witnessed = !moves_a_quorum(id);
    stop(id);
    if (can_copy && is_witnessed) keep_old_machine(id);
    if (can_copy) nodes_.put_copy_back(id);
    n.host = host;
    auto listed = n.file.members;
    remove_entry(listed, id);
    listed.push_back(*member);
    write_file(id, chance_.one_in(2) ? listed : nodes_.membership().members);
    start(id);
    return true;
  };
  return {announce, relocate};
}

/// Where files are followed: the others admit a copy at its new host by their files on disk, before they are reloaded.
ensemble_operator::steps ensemble_operator::move_by_files() {
  if (nodes_.membership().voters() < 3) return {};
  const auto id = shuffled_members().front();
  const auto host = ensemble::member_of(id).address.host + "-" + std::to_string(++addresses_);
  const auto follow_file = [this](node_id node, const member_list& listed) {
    write_file(node, listed);
    nodes_.at(node).file.members_from_file = true;
  };
  const auto reload_all = [this] {
    for (const auto& one : nodes_.membership().members) nodes_.reload(one.id);
  };
  // Until the first change of members, a file that an abandoned move leaves behind would decide for ever.
  const auto is_ready = [=, this] {
    const auto& now = nodes_.membership();
    return all_members_serve() && now.version != 0 && now.voters() >= 3 && now.votes(id) && !moves_a_quorum(id);
  };
  const auto prepare = [=, this] {
    if (!is_ready()) return false;
    for (const auto& one : nodes_.membership().members) follow_file(one.id, nodes_.membership().members);
    reload_all();
    return true;
  };
  const auto relocate = [=, this] {
    if (!is_ready()) return false;
    auto listed = nodes_.membership().members;
    std::ranges::find(listed, id, &zab::member::id)->address.host = host;
    nodes_.take_copy(id);
    stop(id);
    nodes_.put_copy_back(id);
    nodes_.at(id).host = host;
    for (const auto& one : listed) follow_file(one.id, listed);
    start(id);
    return true;
  };
  const auto has_joined = [=, this] { return nodes_.at(id).role != commit::role::looking; };
  if (nodes_.membership().version == 0) return {};
  return {prepare, relocate, has_joined, just(reload_all)};
}

/// One after the other, by the manual's "the same id, another address".
ensemble_operator::steps ensemble_operator::replace_two_machines() {
  auto ids = shuffled_members();
  if (nodes_.membership().voters() < 3) return {};
  ids.resize(2);
  steps out;
  for (const auto id : ids) {
    const auto host = ensemble::member_of(id).address.host + "-" + std::to_string(++addresses_);
    out.emplace_back([=, this] { return all_members_serve() && nodes_.membership().voters() >= 3 && wipe(id); });
    out.push_back(change([=](auto& list) {
      for (auto& m : list)
        if (m.id == id) m.address.host = host;
    }));
    out.push_back(just([=, this] {
      stop(id);
      nodes_.at(id).host = host;
      write_file(id, nodes_.membership().members);
      start(id);
    }));
  }
  return out;
}

/// The node follows by itself, and its file keeps the old port.
ensemble_operator::steps ensemble_operator::move_port() {
  const auto id = shuffled_members().front();
  if (nodes_.at(id).file.members.empty()) return {};
  const auto port = static_cast<std::uint16_t>(3000 + ++addresses_);
  return {change([=](auto& list) {
    for (auto& m : list)
      if (m.id == id) m.address.port = port;
  })};
}

/// Of some members, to the members of now or to those that the operator means to have.
ensemble_operator::steps ensemble_operator::update_files() {
  steps out;
  const auto spares = shuffled_spares();
  const bool ahead = !spares.empty() && chance_.one_in(3);
  for (auto id : shuffled_members()) {
    if (chance_.one_in(3)) continue;
    const bool restarts = chance_.one_in(2);
    out.push_back(just([=, this] {
      auto listed = nodes_.membership().members;
      // Until the log names the members, a further voter in the file would be a real one.
      if (ahead && knows_members(id)) add_entry(listed, entry_of(spares.front()));
      if (restarts || nodes_.at(id).file.members.empty()) stop(id);
      write_file(id, listed);
      start(id);
    }));
  }
  return out;
}

/// As with ZooKeeper: a node is added, dropped or both in every file, and the nodes are restarted or reloaded one by one.
ensemble_operator::steps ensemble_operator::change_by_files() {
  zab::membership wanted{nodes_.membership().members};
  const auto spares = shuffled_spares();
  const bool adds = !spares.empty() && !chance_.one_in(3);
  const bool drops = wanted.voters() >= 3 && (!adds || chance_.one_in(2));
  if (!is_settled() || (!adds && !drops)) return {};
  const node_id dropped = drops ? shuffled_members().front() : 0;
  remove_entry(wanted.members, dropped);
  if (adds) add_entry(wanted.members, entry_of(spares.front()));
  auto out = adds ? start_newcomers({spares.front()}, dropped) : steps{};
  for (const auto& member : wanted.members) {
    out.emplace_back([this, wanted, id = member.id, restarts = chance_.one_in(2)] {
      if (!knows_members(id)) return false;
      if (restarts) stop(id);
      write_file(id, wanted.members);
      nodes_.at(id).file.members_from_file = true;
      nodes_.reload(id);
      start(id);
      return true;
    });
  }
  out.emplace_back([=, this] { return is_settled() && members::has_same_voters(nodes_.membership(), wanted); });
  if (drops) append(out, retire(dropped));
  return out;
}

/// Any number of them, for maintenance.
ensemble_operator::steps ensemble_operator::stop_members() {
  auto ids = shuffled_members();
  ids.resize(1 + chance_.draw(ids.size()));
  steps out{just([=, this] {
              for (auto id : ids) stop(id);
            }),
            pause_for(chance_.between(100, 1500))};
  for (auto id : ids) out.push_back(just([=, this] { start(id); }));
  return out;
}

// ---- lost data

/// The node starts without data, with whatever its file says.
ensemble_operator::steps ensemble_operator::replace_disk() {
  const auto id = shuffled_members().front();
  if (nodes_.membership().quorum({id})) return {};
  const bool careful = !chance_.one_in(4);
  return {[=, this] { return (!careful || all_members_serve()) && wipe(id); }, just([=, this] { start(id); })};
}

/// 0: a single voter has nobody to get its data from.
node_id ensemble_operator::member_with_narrowest_file() {
  const auto members = shuffled_members();
  const auto id = *std::ranges::min_element(members, {}, [&](auto m) { return nodes_.at(m).file.members.size(); });
  return nodes_.membership().voters() > 1 ? id : 0;
}

/// All members serve, and the node's file has the address at which they call it.
bool ensemble_operator::is_called_when_wiped(node_id id) {
  const auto* member = nodes_.membership().find(id);
  const zab::membership listed{nodes_.at(id).file.members};
  return all_members_serve() && member != nullptr && listed.find(id) && listed.find(id)->address == member->address;
}

/// While nothing fails the other members call the wiped node in time, so that even a file which lists only that node is safe.
ensemble_operator::steps ensemble_operator::replace_disk_in_calm() {
  const auto id = member_with_narrowest_file();
  if (id == 0) return {};
  begin_calm();
  const auto replace = [=, this] {
    if (!is_called_when_wiped(id) || nodes_.membership().voters() == 1) return false;
    if (!wipe(id)) return false;
    nodes_.at(id).file.auto_bootstrap = true;
    start(id);
    return true;
  };
  return {pause_for(ask_again_ms), replace, [=, this] { return has_data(id); }};
}

/// The documented limit itself, for a single node: nobody reaches it, so it bootstraps. A new node may join it.
/// Afterwards both have to give way.
ensemble_operator::steps ensemble_operator::start_stray() {
  if (nodes_.membership().voters() < 3) return {};  // the others have to serve without it
  const auto id = member_with_narrowest_file();
  begin_calm();
  const auto isolate = [=, this] {
    if (!all_members_serve() || !nodes_.votes(id) || nodes_.membership().voters() < 3 || !wipe(id)) return false;
    write_file(id, {*nodes_.membership().find(id)});  // as it was before the ensemble grew
    for (auto other : nodes_.ids()) nodes_.links().cut(id, other);
    nodes_.at(id).file.auto_bootstrap = true;
    nodes_.expect_stray(id);
    start(id);
    return true;
  };
  steps out{pause_for(ask_again_ms), isolate, [=, this] { return nodes_.at(id).role == commit::role::leading; }};
  const auto machines = nodes_.ids();
  const auto spare = std::ranges::find_if(machines, [&](node_id other) { return !installed_.contains(other); });
  if (spare == machines.end()) return out;
  out.push_back(just([id, newcomer = *spare, this] {
    write_file(newcomer, {entry_of(id)});
    nodes_.links().heal();
    for (auto other : nodes_.ids())
      if (other != newcomer) nodes_.links().cut(id, other);
    start(newcomer);
  }));
  out.push_back(pause_for(ask_again_ms));
  return out;
}

/// One voter misses some writes, and all others get empty disks.
ensemble_operator::steps ensemble_operator::lose_majority() {
  auto voters = shuffled_members();
  std::erase_if(voters, [&](node_id id) { return !nodes_.votes(id); });
  if (voters.size() < 3) return {};
  const auto survivor = voters.back();
  voters.pop_back();
  steps out{just([=, this] { stop(survivor); }), pause_for(chance_.between(0, 500))};
  out.push_back([=, this] { return std::ranges::all_of(voters, [&](node_id id) { return wipe(id); }); });
  voters.push_back(survivor);
  chance_.shuffle(voters);
  for (auto id : voters) out.push_back(just([=, this] { start(id); }));
  return out;
}

}  // namespace troupe::sim
