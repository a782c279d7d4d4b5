#include "simulator/recovery/forked_ensemble.hpp"

#include <algorithm>
#include <array>
#include <format>

#include "cluster/commit/transaction_builder.hpp"
#include "persistence/backup/operations/ensemble_restore.hpp"
#include "persistence/backup/operations/maintenance.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/log/commit_point.hpp"
#include "server/node/startup.hpp"
#include "simulator/checks/tree_hash.hpp"

namespace troupe::sim {

namespace {

constexpr std::int64_t fork_round_ms = 10'000;
constexpr int max_fork_rounds = 60;

/// As coordinator::current_status, for a worker that is alive and does not lag.
bool is_healthy(const backup::archive_state& state) {
  return state.restorable() && state.failed_verifications == 0 && state.problem.empty();
}

backup::worker_settings settings_of_fork(random_stream& chance) {
  constexpr std::int64_t day_ms = 86'400'000;
  return {.when = {.every_ms = chance.one_in(2) ? day_ms : 3 * fork_round_ms,
                   .log_every_ms = fork_round_ms,
                   .verify_every_ms = day_ms},
          .keep = chance.between<std::size_t>(1, 4),
          .keep_log = chance.between<std::size_t>(0, 2),
          .pieces_to_merge = 2,
          .lag_timeout_ms = day_ms,
          .longest_retry_ms = 0};
}

}  // namespace

forked_ensemble::forked_ensemble(world& w, ensemble& e, const memory_repository& original, random_stream& chance,
                                 second_ensemble::data snapshot)
    : world_(w),
      nodes_(e),
      chance_(chance),
      snapshot_(std::move(snapshot)),
      repository_(w),
      now_ms_(wall_start_ms + w.now_ms()) {
  repository_.copy_from(original);
}

forked_ensemble::writer::writer(world& w, const std::shared_ptr<const disk::image>& files, log_records records)
    : device(w.chance_of("disk of a fork")), history(std::move(records)) {
  device.roll_back(files);
}

void forked_ensemble::play() {
  auto& original = writers_.emplace_back(world_, snapshot_.files, nodes_.history_up_to(snapshot_.committed));
  const auto reader = persistence::only_read(original.device.medium());
  const backup::node_files files(small_storage(snapshot_.id).directory, *reader);
  if (zab::epoch_id_of(original.history.back()) == 0 || backup::node_log(files).is_replaced() ||
      backup::node_log(files).last() != snapshot_.committed)
    return;
  world_.trace([&] { return "a fork goes on from " + persistence::zxid_text(snapshot_.committed); });
  if (chance_.one_in(3)) repository_.let_listing_lag();
  const auto before = repository_.inspect().list().series;
  snapshot_.known.archived = std::min(snapshot_.known.archived, snapshot_.committed);
  start(original, snapshot_.known, chance_.one_in(2));
  lead_next_epoch(original);
  settle(original, true);
  world_.count(backup::series_of(original.state().base_name) == before ? "fork continues the archive"
                                                                       : "fork starts a timeline");
  if (chance_.one_in(2)) {
    world_.trace([] { return std::string("the fork reboots"); });
    start(original, original.state(), false);
    lead_next_epoch(original);
    settle(original, false);
  }
  const auto pinned = backup::pin_backup(*operators_machine(), "");
  run_beside_clone(original);
  writers_.erase(chance_.one_in(2) && writers_.back().is_current() ? writers_.begin() : std::next(writers_.begin()));
  auto& left = writers_.front();
  settle(left, true);
  if (!std::ranges::contains(repository_.inspect().list().every_base(), pinned, &backup::manifest::name))
    world_.breach("listed_is_restorable", "the pinned backup " + pinned + " was removed");
  archive_with_faulty_operation(left);
}

void forked_ensemble::start(writer& one, backup::archive_state known, bool keeps_token) {
  if (!keeps_token) known.lease_token = 0;
  known.checked_ms = 0;  // The original's clock may have been ahead.
  one.started_ms = now_ms_;
  one.process.emplace(backup_process::machine{snapshot_.id, one.device, [this] { return now_ms_; }}, repository_,
                      chance_, settings_of_fork(chance_), known);
}

std::unique_ptr<command_machine> forked_ensemble::operators_machine() {
  auto machine = std::make_unique<command_machine>(world_, chance_());
  machine->clock_offset_ms = now_ms_ - machine->now_ms();
  machine->store = repository_.inspect();
  return machine;
}

void forked_ensemble::work() {
  now_ms_ += fork_round_ms;
  repository_.update_listing();
  std::vector<std::pair<backup_process*, backup::lane>> running;
  for (auto& one : writers_) {
    if (!one.process) continue;
    one.process->worker().advance({.committed = one.history.back().zxid}, now_ms_);
    for (const auto lane : backup::all_lanes)
      if (one.process->worker().task_in(lane) != nullptr) running.emplace_back(&*one.process, lane);
  }
  const bool interleaves = writers_.size() > 1 && chance_.one_in(2);
  while (!running.empty()) {
    const auto next = running[chance_.draw(running.size())];
    const auto [process, lane] = next;
    if (process->run_step(lane, interleaves) != backup_process::progress::task_ended) continue;
    const auto failure = process->worker().task_in(lane)->failure();
    if (failure && !repository_.misses_removed_object(failure->text, 0))
      world_.breach("backups_restore", "the backups of a fork fail: " + failure->text);
    process->worker().finish(lane, now_ms_);
    std::erase(running, next);
  }
  judge_round();
}

void forked_ensemble::judge_round() {
  auto store = repository_.inspect();
  const auto all = store.list();
  const bool restore_chooses =
      backup::heads_of(all.timelines).size() == 1 && std::ranges::none_of(all.timelines, [&](const auto& one) {
        return one.first != all.series && one.second.retired && one.second.is_leased(now_ms_);
      });
  for (auto& one : writers_) {
    const auto state = one.process ? one.state() : backup::archive_state{};
    // Before its first lease, a worker shows only what its ensemble remembers.
    if (!state.restorable() || state.checked_ms < one.started_ms || now_ms_ < one.started_ms + 3 * fork_round_ms)
      continue;
    const auto own = all.of_series(backup::series_of(state.base_name));
    if (restore_chooses && own.series != all.series)
      world_.breach("backups_restore", "a restore would pass over the running writer of " + state.base_name);
    if (!chance_.one_in(3)) continue;
    try {
      const backup::moment when{.zxid = state.archived};
      const auto base = backup::choose(own, when);
      if (!base) throw persistence::storage_error("no backup leads there");
      require_tree(one, backup::restore(store, own, *base, when)->tree(), state.archived);
    } catch (const persistence::storage_error& e) {
      world_.breach("listed_is_restorable", std::format("the writer of {} reports {}: {}", state.base_name,
                                                        persistence::zxid_text(state.archived), e.what()));
    }
  }
}

void forked_ensemble::require_tree(const writer& one, const tree::database& restored, zxid_t zxid) const {
  tree::database expected;
  std::vector<tree::applied_change> changes;
  for (const auto& record : one.history)
    if (record.zxid <= zxid) persistence::apply_record(expected, record, changes);
  if (restored.zxid() != zxid || tree_hash(restored) != tree_hash(expected))
    world_.breach("loss_as_announced", "a restore does not give the fork's tree at " + persistence::zxid_text(zxid));
}

void forked_ensemble::settle(writer& one, bool retires) {
  for (int round = 0; round < max_fork_rounds; ++round) {
    work();
    if (!one.is_current()) continue;
    const auto machine = operators_machine();
    const auto all = repository_.inspect().list(backup::series_of(one.state().base_name));
    if (const auto other = backup::other_head_of(all); !other.empty()) {
      if (!retires) return world_.breach("backups_current", "a reboot leaves the other head " + other);
      const auto data = machine->directory_for(snapshot_.id);
      machine->records[data] = one.state();
      backup::retire_timeline(*machine, other, data);
      continue;
    }
    const auto is_undecided = [&](const auto& other) {
      // The restore itself deals with a lease from a clock that was ahead.
      return other.first != all.series && other.second.is_leased(now_ms_) && other.second.lease->written_ms <= now_ms_;
    };
    if (!one.state().other_head.empty() || std::ranges::any_of(all.timelines, is_undecided)) continue;
    return require_tree(one, backup::ensemble_restore(*machine, {}).plan().restored->tree(), one.history.back().zxid);
  }
  world_.breach("backups_current", "the backups of a fork do not become healthy: " + one.state().problem);
}

void forked_ensemble::run_beside_clone(writer& original) {
  constexpr int min_rounds = 8;
  const auto known = original.state();
  auto& clone = writers_.emplace_back(world_, original.device.live_snapshot(), original.history);
  const std::array both{&original, &clone};
  const std::array first_rounds{chance_.between(-2, 4), chance_.between(0, 4)};
  const std::array writes{!chance_.one_in(3), !chance_.one_in(3)};
  if (first_rounds[0] >= 0) original.process.reset();
  for (int round = 0; round < max_fork_rounds; ++round) {
    for (std::size_t i = 0; i < both.size(); ++i) {
      if (round == first_rounds.at(i)) start(*both.at(i), known, i == 0 && chance_.one_in(2));
      if (both.at(i)->process && writes.at(i) && round < min_rounds && chance_.one_in(2)) lead_next_epoch(*both.at(i));
    }
    work();
    if (round < min_rounds || !original.is_current()) continue;
    // A clone that has not written is part of the original's past, and needs no timeline.
    if (clone.state().lease_token == 0 && clone.history.back().zxid < original.history.back().zxid &&
        clone.history.back().zxid == known.archived)
      return;
    if (!clone.is_current() || original.state().other_head.empty() || clone.state().other_head.empty()) continue;
    if (backup::heads_of(repository_.inspect().list().timelines).size() < 2) continue;
    try {
      backup::ensemble_restore(*operators_machine(), {}).plan();
    } catch (const backup::several_heads&) {
      return world_.count("two writers report each other");
    }
    return world_.breach("backups_restore", "a restore chooses between two heads");
  }
  world_.breach("backups_current", "two writers do not both archive and report each other: " + clone.state().problem);
}

void forked_ensemble::archive_with_faulty_operation(writer& one) {
  using enum faulty_operation;
  constexpr int epochs = 3;
  constexpr int rounds_per_epoch = 4;
  const auto fault = chance_.one_of(
      {short_listing, short_listing, lost_upload, refused_overwrite, ignored_overwrite, ignored_removal});
  world_.trace(
      [&] { return "the fork's repository gets the faulty operation " + std::to_string(static_cast<int>(fault)); });
  repository_.set_faulty_operation(fault);
  start(one, one.state(), true);  // A changed command needs a restart.
  for (int epoch = 0; epoch < epochs; ++epoch) {
    lead_next_epoch(one);
    for (int round = 0; round < rounds_per_epoch; ++round) work_and_judge_health(one);
  }
  // A short listing does no harm as long as it has all names.
  if (is_healthy(one.state()) && fault != short_listing)
    world_.breach("backups_current", "the backups are healthy, although an operation of the repository is faulty");
  world_.count(is_healthy(one.state()) ? "short listing has all names" : "faulty operation reported");
  repository_.set_faulty_operation(none);
  for (int round = 0; round < max_fork_rounds; ++round) {
    work_and_judge_health(one);
    const auto state = one.state();
    if (is_healthy(state) && state.archived == one.history.back().zxid) return;
  }
  world_.breach("backups_current", "the backups do not resume after a faulty operation: " + one.state().problem);
}

/// Whenever the worker has just listed the repository and reports healthy backups, another machine with the same commands must
/// restore everything up to the recovery point.
void forked_ensemble::work_and_judge_health(writer& one) {
  repository_.update_listing();
  now_ms_ += fork_round_ms;
  auto& worker = one.process->worker();
  worker.advance({.committed = one.history.back().zxid}, now_ms_);
  const auto before = worker.state();
  one.process->complete(backup::lane::archive);
  const auto state = worker.state();
  repository_.update_listing();
  if (is_healthy(state) && state.checked_ms != before.checked_ms) try {
      auto elsewhere = repository_.open([] {});
      const auto all = elsewhere.list();
      if (all.bases.empty()) throw persistence::storage_error("no base backup is listed");
      const auto reached = backup::restore(elsewhere, all, all.bases.back(), {.allow_gap = true})->tree().zxid();
      if (reached < state.archived) throw persistence::storage_error("it ends at " + persistence::zxid_text(reached));
    } catch (const persistence::storage_error& e) {
      world_.breach("backups_restore", "the backups are healthy up to " + persistence::zxid_text(state.archived) +
                                           ", but a restore fails: " + e.what());
    }
  one.process->complete(backup::lane::background);
  one.process->complete(backup::lane::lease);
}

/// The original ensemble has often used the same epoch.
void forked_ensemble::lead_next_epoch(writer& one) {
  const auto file = nodes_.config_of(snapshot_.id);
  const auto plan = actors::plan_start(file, persistence::read_directory(file.data_dir, one.device.medium()));
  const auto opened = open_storage(one.device, shrunk(plan.storage));
  const auto epoch = opened.log->state().accepted_epoch + chance_.between<epoch_t>(1, 2);
  const auto id = static_cast<epoch_id>(chance_() | 1);
  log_records records(chance_.between<std::size_t>(1, 30));
  std::uint32_t counter = 0;
  for (auto& record : records) {
    commit::transaction_builder transaction;
    transaction.changes.push_back({commit::change_draft::kind::set_data, zk::op::set_data, "/", "fork", {}, 0, 1});
    record = {make_zxid(epoch, ++counter), transaction.build(0, now_ms_, 0, 0, id)};
  }
  one.history.insert(one.history.end(), records.begin(), records.end());
  const std::vector<zab::persist_op> steps{zab::set_accepted_epoch{epoch}, zab::set_current_epoch{epoch},
                                           zab::append_records{records}};
  opened.log->write(steps);
  persistence::commit_point_writer(small_storage(snapshot_.id).directory, one.device.medium())
      .write(one.history.back().zxid);
}

}  // namespace troupe::sim
