#include "simulator/recovery/recovery_operator.hpp"

#include <algorithm>
#include <array>

#include "persistence/backup/operations/maintenance.hpp"
#include "persistence/backup/operations/manual_backup.hpp"
#include "persistence/backup/operations/manual_restore_test.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/log/commit_point.hpp"

namespace troupe::sim {

namespace {

/// Not a std::exception, because a command cannot handle SIGKILL.
struct command_killed {};

}  // namespace

recovery_operator::recovery_operator(world& w, ensemble& e, backups& b, std::function<void()> step,
                                     std::function<void()> before_new_ensemble)
    : world_(w),
      nodes_(e),
      backups_(b),
      repository_(b.repository()),
      step_(std::move(step)),
      before_new_ensemble_(std::move(before_new_ensemble)),
      chance_(w.chance_of("recovery")),
      encrypts_(chance_.one_in(2)),
      founded_ms_(w.now_ms()) {
  change_key();
}

void recovery_operator::poll() {
  if (world_.now_ms() < due_ms_ || nodes_.watch().committed().empty()) return;
  // The operator deals with the finding first. `fork` runs commands beside two heads.
  if (has_several_heads()) {
    due_ms_ = world_.now_ms() + 100;
    return;
  }
  using self = recovery_operator;
  static constexpr std::array commands{&self::back_up,  &self::back_up,    &self::back_up_other_ensemble,
                                       &self::verify,   &self::prune,      &self::undelete,
                                       &self::undelete, &self::change_key, &self::check,
                                       &self::check,    &self::restore,    &self::restore,
                                       &self::recover,  &self::recover,    &self::fork,
                                       &self::fork};
  (this->*commands[chance_.draw(commands.size())])();
  repository_.take_stray_upload();
  if (chance_.one_in(4)) oracle_.require_restorable(repository_.inspect(), repository_.is_intact(), chance_);
  due_ms_ = world_.now_ms() + chance_.between(0, 2'000'000 / world_.set.recovery);
}

void recovery_operator::pass_time(std::int64_t ms) {
  for (const auto end_ms = world_.now_ms() + ms; world_.now_ms() < end_ms;) step_();
}

void recovery_operator::count_request() {
  if (--requests_left_ < 0) throw command_killed{};
}

bool recovery_operator::run(const std::string& name, command_machine& machine, const std::function<void()>& command,
                            const excuse& is_excused) {
  world_.trace([&] { return "the operator runs " + name; });
  const auto request_ms = chance_.one_of({0, 0, 5, 40});
  requests_left_ = chance_.one_in(5) ? chance_.between(0, chance_.one_of({12, 30})) : INT64_MAX;
  saw_gap_ = false;
  const bool minds_gaps = name == "verify" || name == "undelete";
  machine.pass_time = [this](std::int64_t ms) { pass_time(ms); };
  if (machine.store)
    machine.store = repository_.open([this, request_ms, minds_gaps, seen = UINT64_MAX]() mutable {
      repository_.take_stray_upload();  // A mount can vanish during a command, which is not the worker's fault.
      count_request();
      pass_time(chance_.between(0, request_ms));
      if (minds_gaps && repository_.is_intact() && std::exchange(seen, repository_.changes()) != repository_.changes())
        saw_gap_ |= std::ranges::any_of(backup::coverage_of(listing()).gaps,
                                        [&](const auto& gap) { return !gap.new_timeline; });
    });
  const auto changes = repository_.changes();
  try {
    command();
    world_.count("command: " + name);
    return true;
  } catch (const command_killed&) {
    world_.count("command killed");
    return !chance_.one_in(4) && run(name, machine, command, is_excused);
  } catch (const std::runtime_error& e) {
    // NOLINTNEXTLINE(bugprone-exception-copy-constructor-throws): the copy only allocates the name of the check.
    if (world_.broken()) throw *world_.broken();
    world_.trace([&] { return "  " + name + " fails: " + e.what(); });
    world_.count("command failed: " + name);
    const bool intact =
        !machine.store || (repository_.is_intact() && !repository_.misses_pruned_object(e.what(), changes));
    oracle_.on_failure(name, e.what(), intact && !is_a<backup::several_heads>(e) && !is_excused(e));
    return false;
  }
}

bool recovery_operator::has_several_heads() const { return backup::heads_of(listing().timelines).size() > 1; }

bool recovery_operator::owns_repository() const {
  const auto all = listing();
  return !has_several_heads() && !all.bases.empty() && all.bases.back().timeline == timeline_ &&
         all.bases.back().history.id != 0;
}

std::filesystem::path recovery_operator::mount_node(command_machine& machine, node_id id) {
  auto data = machine.directory_for(id);
  machine.mount(data, nodes_.at(id).on_disk);
  machine.records[data] = backups_.recorded_by(id);
  return data;
}

void recovery_operator::back_up() {
  auto& n = nodes_.at(nodes_.any_node(chance_));
  command_machine machine(world_, chance_());
  machine.store = repository_.inspect();
  const auto data = mount_node(machine, n.id);
  const auto is_sound = [&] { return !n.damaged && n.on_disk.durable().state().current_epoch != 0; };
  const bool was_ready = is_sound() && owns_repository();
  const auto instance = n.instance;
  const auto known = was_ready ? persistence::read_commit_point(data, machine.medium_of(data)) : 0;
  const auto began_us = world_.now_us();
  const auto may_lag = [&] {
    const bool has_served = n.up && n.role != commit::role::looking && n.turned_us < began_us;
    return !has_served || known < listing().last_listed();
  };
  bool is_rightly_refused = false;
  const auto command = [&] {
    try {
      backup::manual_backup operation(machine, {data});
      const auto taken = operation.execute();
      if (taken.last < operation.plan().committed)
        world_.breach("loss_as_announced", "the backup " + taken.name + " ends before " +
                                               persistence::zxid_text(operation.plan().committed));
    } catch (const backup::node_lags&) {
      is_rightly_refused = may_lag();
      throw;
    }
  };
  run("backup now", machine, command, [&](const std::runtime_error&) {
    return is_rightly_refused || !was_ready || !is_sound() || n.instance != instance;
  });
}

/// A machine of the replaced ensemble still runs its cron job.
void recovery_operator::back_up_other_ensemble() {
  if (!former_node_ || !owns_repository()) return;
  memory_repository copy(world_);
  copy.copy_from(repository_);
  command_machine machine(world_, chance_());
  machine.store = copy.inspect();
  const auto data = machine.directory_for(1);
  machine.mount_copy(data, former_node_);
  const auto all = listing();
  const auto own = all.series;
  // If the repository has lost the only backup of the current timeline, a retired one stands in until any current one has a backup.
  const bool stays_head = !all.timelines.at(own).is_retired();
  try {
    const auto taken = backup::manual_backup(machine, {data}).execute();
    if (backup::series_of(taken.name) == own ||
        (stays_head && !std::ranges::contains(backup::heads_of(copy.inspect().list_readable().timelines), own)))
      world_.breach("listed_is_restorable", "the backup " + taken.name + " of another ensemble displaces ours");
    world_.count("backup of another ensemble kept apart");
  } catch (const persistence::storage_error& e) {
    world_.trace([&] { return std::string("  the backup of another ensemble fails: ") + e.what(); });
  }
}

void recovery_operator::verify() {
  if (listing().bases.empty()) return;
  command_machine machine(world_, chance_());
  machine.store = repository_.inspect();
  if (!repository_.is_intact() && chance_.one_in(2)) {
    // No time passes, so no corruption can be unknown afterwards.
    backup::verify_all(machine, {}, backup::no_progress, [] { return false; });
    return oracle_.require_restorable(repository_.inspect(), true, chance_);
  }
  run(
      "verify", machine, [&] { backup::run_restore_test(machine, {}, ""); },
      [&](const std::runtime_error& error) { return is_a<backup::archive_gap>(error) && saw_gap_; });
}

void recovery_operator::prune() {
  const auto end = [&] {
    const auto all = listing();
    return all.bases.empty() ? 0 : all.end_of(all.bases.back());
  };
  const auto before = end();
  command_machine machine(world_, chance_());
  machine.store = repository_.inspect();
  const backup::retention rule{.keep = chance_.between<std::size_t>(1, 3)};
  run(
      "prune", machine, [&] { backup::prune_repository(machine, rule, false); },
      [](const std::runtime_error&) { return false; });
  if (repository_.is_intact() && end() < before)
    world_.breach("loss_as_announced", "after prune, a restore no longer reaches " + persistence::zxid_text(before));
}

void recovery_operator::change_key() {
  if (!encrypts_ || !repository_.add_key()) return;
  backups_.restart_workers();
  world_.count("backup key changed");
}

}  // namespace troupe::sim
