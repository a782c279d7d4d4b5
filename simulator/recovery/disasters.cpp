/// `check`, `restore` and `recover`. They work on copies of the disks, so that a seed can try many disasters and go on after each.
/// A copy of a running node's disk is what kill -9 would leave.

#include <algorithm>

#include "persistence/backup/operations/recovery.hpp"
#include "persistence/repair/directory_check.hpp"
#include "server/node/startup.hpp"
#include "simulator/recovery/forked_ensemble.hpp"
#include "simulator/recovery/recovery_operator.hpp"

namespace troupe::sim {

/// Returns why the node refuses its files or repairs them; empty if it does neither.
std::string recovery_operator::start_on(node_id id, disk& device) try {
  const auto file = nodes_.config_of(id);
  const auto plan = actors::plan_start(file, persistence::read_directory(file.data_dir, device.medium()));
  const auto opened = open_storage(device, shrunk(plan.storage));
  actors::links_of(file, plan.config, opened, device.medium());
  return opened.healing;
} catch (const persistence::storage_error& e) {
  return e.what();
}

void recovery_operator::check() {
  auto& n = nodes_.at(nodes_.any_node(chance_));
  command_machine machine(world_, chance_());
  const auto data = machine.directory_for(n.id);
  auto& copy = machine.mount_copy(data, n.on_disk.live_snapshot());
  if (chance_.one_in(2)) copy.power_cut();
  if (!n.damaged && copy.durable().state().accepted_epoch == 0) return;
  std::string hit;
  if (!chance_.one_in(4)) hit = chance_.one_in(3) ? copy.rot() : copy.rot_any_file();
  if (hit.empty() && chance_.one_in(4)) hit = copy.lose_newest_checkpoint_commit();
  world_.trace([&] { return "the operator checks a copy of " + data.string() + " " + hit; });
  std::string error;
  try {
    persistence::directory_check checked(data, machine.medium_of(data));
    checked.check_checkpoint();
    checked.check_log();
    checked.check_together();
    checked.check_other_files();
  } catch (const std::exception& e) {
    error = e.what();
  }
  oracle_.require_agreement(error, start_on(n.id, copy), n.damaged || !hit.empty());
  if (error.starts_with((data / "members").string())) world_.count("check finds corrupt members");
  world_.count(error.empty() ? "command: check" : "command failed: check");
}

void recovery_operator::restore() {
  if (listing().bases.empty()) return;
  const bool replaces = stops_ensemble();
  const auto before = listing();
  const auto ranges = backup::coverage_of(before).ranges;
  if (ranges.empty()) return start_ensemble();
  const auto range = ranges[chance_.draw(ranges.size())];
  auto moments = nodes_.history_up_to(range.last);
  std::erase_if(moments, [&](const auto& record) { return record.zxid < range.first; });
  if (moments.empty()) return start_ensemble();
  const auto& moment = moments[chance_.draw(moments.size())];

  command_machine machine(world_, chance_());
  machine.store = repository_.inspect();
  backup::restore_request request{.into = new_directories(machine), .replace = true};
  auto shown = epoch_of(before.last_listed());
  if (auto& first = nodes_.at(1); replaces && chance_.one_in(2)) {
    machine.mount_copy(request.into.front(), first.on_disk.live_snapshot());
    if (!first.damaged) shown = std::max(shown, first.on_disk.durable().state().accepted_epoch);
  }
  auto& when = request.when;
  const auto kind = chance_.draw(3);
  if (kind == 0) when.zxid = moment.zxid;
  if (kind == 1) when.time_ms = std::max(range.first_ms, backup::time_of(moment));
  when.allow_gap = kind != 0;
  backup::restore_result result;
  log_records history;
  const auto command = [&] {
    if (!replaces) machine.pass_time = [](std::int64_t) {};  // The wait for a new epoch would use up the seed.
    const backup::ensemble_restore operation(machine, request);
    const auto announced = operation.plan().point;
    if (repository_.is_intact()) oracle_.require_point(when, announced, before);
    result = operation.execute();
    history = oracle_.require_created(machine, announced.zxid);
    if (repository_.is_intact()) oracle_.require_new_epoch(history, shown);
  };
  const auto is_excused = [&](const std::runtime_error& error) {
    if (is_a<backup::ambiguous_time>(error)) return oracle_.is_ambiguous(when, ranges);
    const auto left = backup::coverage_of(listing()).ranges;
    const bool moment_pruned =
        kind != 2 && std::ranges::count(left, range.first, &backup::restorable_range::first) == 0;
    return moment_pruned && (is_a<backup::unreachable_moment>(error) || is_a<backup::archive_gap>(error));
  };
  if (!run("restore", machine, command, is_excused)) return start_ensemble();
  if (replaces) replace_ensemble(machine, std::move(history), result.mark.text());
  start_ensemble();
}

remains recovery_operator::strike(node& n, disk& copy) {
  if (n.damaged) return {};
  const auto& held = copy.durable();
  const bool has_data = held.state().last != 0;
  remains left{held.checkpoint(), held.state().base, held.state().last,
               has_data,          has_data,          held.state().accepted_epoch};
  const auto how = chance_.one_of({rot_kind::flip_bit, rot_kind::zero_sector, rot_kind::truncate});
  std::string hit;
  switch (chance_.draw(5)) {
    case 0:
      hit = copy.rot(rot_place::checkpoint, how);
      left.checkpoint_intact = false;
      break;
    case 1:
      hit = copy.rot(chance_.one_of({rot_place::journal, rot_place::log_record, rot_place::log_epochs}), how);
      left.log_intact = false;
      break;
    case 2:
      hit = copy.rot_any_file();
      left.log_intact &= !hit.starts_with("journal") && !hit.starts_with("high-water");
      break;
    default:
      break;
  }
  // A supervisor restarts the node, which sets corrupt files aside.
  if (chance_.one_in(2) && n.on_disk.durable().state().current_epoch != 0) hit += "; started: " + start_on(n.id, copy);
  world_.trace([&] {
    return "a copy of node " + std::to_string(n.id) + " has the checkpoint " + persistence::zxid_text(left.checkpoint) +
           " and the log from " + persistence::zxid_text(left.log_after) + " to " +
           persistence::zxid_text(left.log_last) + " " + hit;
  });
  return left;
}

void recovery_operator::recover() {
  const bool replaces = stops_ensemble();
  command_machine machine(world_, chance_());
  // This operator works on copies beside the ensemble, or has stopped every node.
  backup::recovery_request request{
      .data = {}, .into = new_directories(machine), .choice = backup::recovery_choice::data, .ignore_lease = true};
  auto survivors = nodes_.ids();
  chance_.shuffle(survivors);
  survivors.resize(1 + chance_.draw(survivors.size()));
  std::vector<remains> left;
  left.reserve(survivors.size());
  for (const auto id : survivors) {
    request.data.push_back(mount_node(machine, id));
    left.push_back(
        strike(nodes_.at(id), machine.mount_copy(request.data.back(), nodes_.at(id).on_disk.live_snapshot())));
  }
  const auto recoverable = oracle_.recoverable_from(left);
  if (replaces || chance_.one_in(2)) {
    machine.store = repository_.inspect();
    const bool uses_archive = chance_.one_in(3) && !listing().bases.empty();
    request.choice = uses_archive ? backup::recovery_choice::repository : backup::recovery_choice::data;
  }
  const auto archived = listing().last_listed();
  log_records history;
  std::string mark;
  const auto command = [&] {
    if (!replaces) machine.pass_time = [](std::int64_t) {};
    backup::recovery operation(machine, request);
    operation.survey();
    for (const auto& problem : {operation.data().problem, operation.archive().problem})
      if (!problem.empty()) machine.warn(problem);
    oracle_.require_recovered(operation.data().zxid, recoverable);
    const auto plan = operation.plan();
    if (plan.loss == backup::recovery_loss::nothing && repository_.is_intact() &&
        plan.source->zxid < std::max(archived, recoverable))
      world_.breach("loss_as_announced", "recover announces no loss, although the other source has more");
    operation.execute(plan);
    history = oracle_.require_created(machine, plan.source->zxid);
    mark = plan.founded.mark.text();
    for (const auto& one : left)
      if (one.log_intact) oracle_.require_new_epoch(history, one.epoch);
    if (machine.store && repository_.is_intact()) oracle_.require_new_epoch(history, epoch_of(archived));
  };
  const auto is_excused = [&](const std::runtime_error&) {
    return request.choice != backup::recovery_choice::repository && recoverable == 0;
  };
  if (run("recover", machine, command, is_excused) && replaces) replace_ensemble(machine, std::move(history), mark);
  start_ensemble();
}

void recovery_operator::fork() {
  if (!snapshot_ || chance_.one_in(3)) snapshot_ = idle_copy_of(nodes_.at(nodes_.any_node(chance_)));
  if (!snapshot_ || !repository_.is_intact() || !owns_repository()) return;
  forked_ensemble(world_, nodes_, repository_, chance_, *snapshot_).play();
}

std::vector<std::filesystem::path> recovery_operator::new_directories(command_machine& machine) {
  std::vector<std::filesystem::path> all;
  all.reserve(nodes_.ids().size());
  for (const auto id : nodes_.ids()) all.push_back(machine.directory_for(id));
  if (!chance_.one_in(3)) all.resize(1);
  return all;
}

/// False: the command is only a drill beside the running ensemble.
bool recovery_operator::stops_ensemble() {
  constexpr std::int64_t shortest_life_ms = 1500;
  if (world_.now_ms() - founded_ms_ < shortest_life_ms || !chance_.one_in(3)) return false;
  backups_.stop_second_ensemble();
  for (const auto id : nodes_.ids()) {
    nodes_.at(id).in_service = false;
    if (chance_.one_in(2))
      nodes_.stop(id);
    else
      nodes_.crash(id, chance_.one_in(2));
  }
  return true;
}

void recovery_operator::replace_ensemble(command_machine& machine, log_records history, const std::string& mark) {
  const bool is_ahead = history.back().zxid > nodes_.watch().last_committed();
  if (!is_ahead) world_.count("no input shows the epochs of the replaced ensemble");
  auto survivor = is_ahead && owns_repository() && chance_.one_in(2) ? idle_copy_of(nodes_.at(nodes_.any_node(chance_)))
                                                                     : std::nullopt;
  backups_.before_new_ensemble();
  if (survivor) backups_.start_second_ensemble(std::move(*survivor));
  before_new_ensemble_();
  // An ensemble with higher epochs and no backup looks like a later restore.
  former_node_ = is_ahead || owns_repository() ? nodes_.at(1).on_disk.live_snapshot() : nullptr;
  world_.count(timeline_.empty() ? "ensemble replaced" : "ensemble replaced again");
  nodes_.begin_lineage(std::move(history), machine.created(), nodes_.at(1).file.members);
  for (const auto id : nodes_.ids()) {
    const bool has_data = machine.created().contains(id);
    if (!has_data) nodes_.wipe(id);
    backups_.set_record(id, has_data ? machine.records[machine.directory_for(id)] : backup::archive_state{});
  }
  timeline_ = mark;
  snapshot_.reset();
  founded_ms_ = world_.now_ms();
}

std::optional<second_ensemble::data> recovery_operator::idle_copy_of(node& n) {
  if (n.damaged) return std::nullopt;
  const auto last = n.on_disk.durable().state().last;
  if (last == 0 || !nodes_.watch().is_committed(last)) return std::nullopt;
  return second_ensemble::data{n.id, n.on_disk.live_snapshot(), last, backups_.recorded_by(n.id)};
}

void recovery_operator::start_ensemble() {
  for (const auto id : nodes_.ids())
    if (!std::exchange(nodes_.at(id).in_service, true)) nodes_.start(id);
}

}  // namespace troupe::sim
