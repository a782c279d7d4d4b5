#include "simulator/operator/remedy_steps.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "cluster/status/findings.hpp"
#include "cluster/status/member_rules.hpp"
#include "persistence/directory/small_files.hpp"

namespace troupe::sim {

namespace {

using status::action;

constexpr std::size_t ample_memory_bytes = std::size_t{1} << 30;

std::string counter_of(action what) {
  constexpr std::array names{"decide",
                             "wait",
                             "start nodes",
                             "repair network",
                             "check disk and connection",
                             "free disk space",
                             "repair disk",
                             "repair checkpoint volume",
                             "raise memory",
                             "renew certificate",
                             "repair files",
                             "update members file",
                             "upgrade node",
                             "promote observer",
                             "add voter",
                             "equalize votes",
                             "repair repository",
                             "record address",
                             "inspect node",
                             "resync node",
                             "recover",
                             "restore",
                             "retire timeline"};
  return std::string("remedy: ") + names.at(static_cast<std::size_t>(what));
}

bool changes_votes(action what) {
  return what == action::promote_observer || what == action::add_voter || what == action::equalize_votes;
}

}  // namespace

remedy_steps::result remedy_steps::follow(const status::remedy& advice, const status::ensemble_view& view) {
  const auto& step = advice.step;
  const bool checks_first = advice.command.find("--safe-to-stop") != std::string::npos;
  if (checks_first && !status::safe_to_stop(view, step.nodes.at(0)).safe) return result::not_now;
  if (step.what == action::add_voter && spare_machine() == 0) return result::no_machine;
  if (changes_votes(step.what) && nodes_.leader() == 0) return result::not_now;
  world_.trace([&] { return "---- the operator follows: " + advice.text; });
  if (!take(step, view)) return result::nothing_to_repair;
  world_.count(counter_of(step.what));
  return result::repaired;
}

bool remedy_steps::take(const status::remedy_step& step, const status::ensemble_view& view) {
  if (step.what == action::add_voter) return add_voter();
  if (step.what == action::equalize_votes) {
    auto members = nodes_.membership().members;
    for (auto& member : members) {
      member.weight = 1;
      member.group = 0;
    }
    return nodes_.reconfigure(members);
  }
  bool has_repaired = false;
  for (const auto& [a, b] : step.connections) has_repaired |= repair_connection(a, b);
  for (const auto id : step.nodes) has_repaired |= take_on_node(step.what, nodes_.at(id), view);
  return has_repaired;
}

bool remedy_steps::take_on_node(action what, node& one, const status::ensemble_view& view) {
  switch (what) {
    case action::start_nodes:
      return revive(one);
    case action::free_disk_space:
      return std::exchange(one.nearly_full, false);
    case action::check_disk_and_connection: {
      const bool was_slow = repair_disk(one);
      return repair_checkpoint_volume(one) || was_slow;
    }
    case action::repair_disk:
      return repair_disk(one);
    case action::repair_checkpoint_volume:
      return repair_checkpoint_volume(one);
    case action::raise_memory:
      if (std::exchange(one.file.memory_bytes, ample_memory_bytes) == ample_memory_bytes)
        return view.is_down(one.id) && revive(one);
      one.forsaken = false;
      restart(one);
      return true;
    case action::renew_certificate:
      one.stats->certificate_ends_s = 0;
      return std::exchange(one.certificate_expires_s, 0) != 0;
    case action::repair_files: {
      const bool was_broken = !one.file.ensemble.empty() || !one.file.peer_secret.empty();
      one.file.ensemble.clear();
      one.file.peer_secret.clear();
      return was_broken;
    }
    case action::record_address:
      if (const auto listed = view.report_of(one.id)->listed_at; listed.host == one.host) {
        auto members = nodes_.membership().members;
        std::ranges::find(members, one.id, &zab::member::id)->address = listed;
        return nodes_.reconfigure(members);
      }
      [[fallthrough]];  // The node has not moved, so its file is out of date.
    case action::update_members_file:
      one.file.members = status::members_for_file(view, one.id).members;
      nodes_.reload(one.id);
      return true;
    case action::upgrade_node:
      if (std::exchange(one.installed_release, known_level) == known_level) return false;
      restart(one);
      return true;
    case action::promote_observer: {
      auto members = nodes_.membership().members;
      const auto promoted = std::ranges::find(members, one.id, &zab::member::id);
      return std::exchange(promoted->observer, false) && nodes_.reconfigure(members);
    }
    case action::repair_repository: {
      if (repository_ == nullptr) return false;
      const bool had_outage = repository_->has_outage();
      repository_->end_faults();
      return had_outage;
    }
    case action::resync_node:
      nodes_.crash(one.id, false);
      one.on_disk.medium().replace(small_storage(one.id).directory / persistence::resync_file, "");
      restart(one);
      return true;
    case action::inspect_node:
    case action::recover:
    case action::restore:
    case action::retire_timeline:
    case action::decide:
    case action::wait:
    case action::repair_network:
    case action::add_voter:
    case action::equalize_votes:
      break;
  }
  return false;
}

/// "Start the node. If it runs already, check the network. Restart a process that does not answer."
bool remedy_steps::revive(node& one) {
  // A machine that is not a member stays off: its file may describe an ensemble of its own.
  const bool was_out_of_service = nodes_.membership().find(one.id) != nullptr && !std::exchange(one.in_service, true);
  if (std::exchange(one.forsaken, false) || one.paused || was_out_of_service) {
    restart(one);
    return true;
  }
  bool has_repaired = false;
  for (const auto other : nodes_.ids()) has_repaired |= repair_connection(one.id, other);
  return has_repaired;
}

bool remedy_steps::repair_connection(node_id a, node_id b) {
  if (!nodes_.links().is_cut(a, b)) return false;
  nodes_.links().repair(a, b);
  return true;
}

bool remedy_steps::repair_disk(node& one) {
  const bool had_slow_syncs = std::exchange(one.disk_is_shared, false) && world_.set.slow_sync_us != 0;
  const bool was_bad = had_slow_syncs || one.busy_after_write_us != 0 || (one.up && one.stalled);
  one.busy_after_write_us = 0;
  nodes_.resume_disk(one.id);
  return was_bad;
}

bool remedy_steps::repair_checkpoint_volume(node& one) {
  const bool has_hung = one.checkpoint_hangs || (one.up && one.stalled);
  nodes_.resume_disk(one.id);
  nodes_.resume_checkpoint(one.id);
  return has_hung;
}

void remedy_steps::restart(node& one) {
  nodes_.crash(one.id, false);
  one.paused = false;
  nodes_.start(one.id);
}

node_id remedy_steps::spare_machine() const {
  const auto is_spare = [&](node_id id) { return nodes_.membership().find(id) == nullptr; };
  const auto found = std::ranges::find_if(nodes_.ids(), is_spare);
  return found != nodes_.ids().end() ? *found : node_id{0};
}

/// The first call starts the machine, as `member add` waits for it.
bool remedy_steps::add_voter() {
  auto& spare = nodes_.at(spare_machine());
  auto members = nodes_.membership().members;
  members.push_back(ensemble::member_of(spare.id));
  std::ranges::sort(members, {}, &zab::member::id);
  if (spare.up && spare.file.members == members) return nodes_.reconfigure(members);
  nodes_.wipe(spare.id);
  spare.host = ensemble::member_of(spare.id).address.host;
  spare.file.members = members;
  spare.file.auto_bootstrap = false;
  for (const auto& one : members)
    spare.file.memory_bytes = std::max(spare.file.memory_bytes, nodes_.config_of(one.id).memory_bytes);
  spare.in_service = true;
  spare.forsaken = false;
  nodes_.start(spare.id);
  return true;
}

}  // namespace troupe::sim
