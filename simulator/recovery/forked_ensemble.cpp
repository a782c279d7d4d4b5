#include "simulator/recovery/forked_ensemble.hpp"

#include "cluster/commit/transaction_builder.hpp"
#include "persistence/backup/operations/manual_backup.hpp"
#include "persistence/log/commit_point.hpp"
#include "server/node/startup.hpp"

namespace troupe::sim {

namespace {

constexpr std::int64_t fork_round_ms = 10'000;
constexpr int max_fork_rounds = 30;

/// As coordinator::current_status, for a worker that is alive and does not lag.
bool is_healthy(const backup::archive_state& state) {
  return state.restorable() && state.failed_verifications == 0 && state.problem.empty();
}

backup::worker_settings settings_of_fork(random_stream& chance) {
  constexpr std::int64_t day_ms = 86'400'000;
  return {.when = {.every_ms = day_ms, .log_every_ms = fork_round_ms, .verify_every_ms = day_ms},
          .keep = chance.between<std::size_t>(1, 4),
          .pieces_to_merge = 2,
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
      disk_(w.chance_of("disk of a fork")),
      history_(e.history_up_to(snapshot_.committed)),
      now_ms_(wall_start_ms + w.now_ms()) {
  repository_.copy_from(original);
  disk_.roll_back(snapshot_.files);
}

void forked_ensemble::play() {
  const auto reader = persistence::only_read(disk_.medium());
  const backup::node_files files(small_storage(snapshot_.id).directory, *reader);
  if (zab::epoch_id_of(history_.back()) == 0 || backup::node_log(files).is_replaced() ||
      backup::node_log(files).last() != snapshot_.committed)
    return;
  const auto before = repository_.inspect().list();
  const bool has_same_id =
      backup::node_log(files).lineage_at(snapshot_.committed).history.id == before.bases.back().history.id;
  const bool is_clone = chance_.one_in(2);
  if (is_clone) snapshot_.known.lease_token = 0;
  snapshot_.known.rival = {};
  snapshot_.known.archived = std::min(snapshot_.known.archived, snapshot_.committed);
  world_.trace([&] { return "a fork goes on from " + persistence::zxid_text(snapshot_.committed); });
  start_worker(snapshot_.known);
  lead_next_epoch();
  if (is_clone) run_beside_owner();
  archive(is_clone || !has_same_id || backup::open_gap_in(before));
  lead_next_epoch();
  archive(false);
  oracle(world_, nodes_).require_branches(repository_.inspect(), history_);
  world_.count(repository_.inspect().list().series == before.series ? "fork continues the archive"
                                                                    : "fork starts a timeline");
  archive_with_faulty_operation();
}

void forked_ensemble::start_worker(const backup::archive_state& known) {
  process_.emplace(backup_process::machine{snapshot_.id, disk_, [this] { return now_ms_; }}, repository_, chance_,
                   settings_of_fork(chance_), known);
}

void forked_ensemble::archive_with_faulty_operation() {
  using enum faulty_operation;
  constexpr int epochs = 3;
  constexpr int rounds_per_epoch = 4;
  const auto fault = chance_.one_of(
      {short_listing, short_listing, lost_upload, refused_overwrite, ignored_overwrite, ignored_removal});
  world_.trace(
      [&] { return "the fork's repository gets the faulty operation " + std::to_string(static_cast<int>(fault)); });
  repository_.set_faulty_operation(fault);
  start_worker(process_->worker().state());  // A changed command needs a restart.
  for (int epoch = 0; epoch < epochs; ++epoch) {
    lead_next_epoch();
    for (int round = 0; round < rounds_per_epoch; ++round) work_and_judge_health();
  }
  // A short listing does no harm as long as it has all names.
  if (is_healthy(process_->worker().state()) && fault != short_listing)
    world_.breach("backups_current", "the backups are healthy, although an operation of the repository is faulty");
  world_.count(is_healthy(process_->worker().state()) ? "short listing has all names" : "faulty operation reported");
  repository_.set_faulty_operation(none);
  for (int round = 0; round < max_fork_rounds; ++round) {
    work_and_judge_health();
    const auto state = process_->worker().state();
    if (is_healthy(state) && state.archived == history_.back().zxid) return;
    if (state.unavailable && state.cause == backup::problem_kind::foreign_repository) take_over();
  }
  world_.breach("backups_current",
                "the backups do not resume after a faulty operation: " + process_->worker().state().problem);
}

/// Whenever the worker has just listed the repository and reports healthy backups, another machine with the same commands must
/// restore everything up to the recovery point.
void forked_ensemble::work_and_judge_health() {
  now_ms_ += fork_round_ms;
  auto& worker = process_->worker();
  worker.advance({.committed = history_.back().zxid}, now_ms_);
  const auto before = worker.state();
  process_->complete(backup::lane::archive);
  const auto state = worker.state();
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
  process_->complete(backup::lane::background);
  process_->complete(backup::lane::lease);
}

/// The original ensemble has often used the same epoch.
void forked_ensemble::lead_next_epoch() {
  const auto file = nodes_.config_of(snapshot_.id);
  const auto plan = actors::plan_start(file, persistence::read_directory(file.data_dir, disk_.medium()));
  const auto opened = open_storage(disk_, shrunk(plan.storage));
  const auto epoch = opened.log->state().accepted_epoch + chance_.between<epoch_t>(1, 2);
  const auto id = static_cast<epoch_id>(chance_() | 1);
  log_records records(chance_.between<std::size_t>(1, 30));
  std::uint32_t counter = 0;
  for (auto& record : records) {
    commit::transaction_builder transaction;
    transaction.changes.push_back({commit::change_draft::kind::set_data, zk::op::set_data, "/", "fork", {}, 0, 1});
    record = {make_zxid(epoch, ++counter), transaction.build(0, now_ms_, 0, 0, id)};
  }
  history_.insert(history_.end(), records.begin(), records.end());
  const std::vector<zab::persist_op> steps{zab::set_accepted_epoch{epoch}, zab::set_current_epoch{epoch},
                                           zab::append_records{records}};
  opened.log->write(steps);
  persistence::commit_point_writer(small_storage(snapshot_.id).directory, disk_.medium()).write(history_.back().zxid);
}

std::optional<backup::task_failure> forked_ensemble::work() {
  now_ms_ += fork_round_ms;
  auto& worker = process_->worker();
  worker.advance({.committed = history_.back().zxid}, now_ms_);
  for (const auto lane : backup::all_lanes)
    if (auto failure = process_->complete(lane)) return failure;
  return std::nullopt;
}

void forked_ensemble::run_beside_owner() {
  constexpr std::uint64_t owners_token = 2;
  for (int rounds = chance_.between(1, 5); rounds != 0; --rounds) {
    backup::lease_renewal(process_->files(), 0, owners_token, 0, 2 * fork_round_ms).run_step(*process_);
    const auto changes = repository_.changes();
    work();
    if (chance_.one_in(2)) take_over();
    if (repository_.changes() != changes)
      world_.breach("backups_restore", "a clone writes to the repository of a live owner");
  }
  world_.count("clone kept out of the repository");
}

void forked_ensemble::archive(bool may_be_refused) {
  const auto& worker = process_->worker();
  const auto failures_before = worker.state().failures;
  for (int round = 0; round < max_fork_rounds; ++round) {
    const auto failure = work();
    if (failure && (!may_be_refused || failure->kind != backup::problem_kind::foreign_repository))
      return world_.breach("backups_restore", "the backups of a fork fail: " + failure->text);
    const auto state = worker.state();
    if (state.restorable() && state.archived == history_.back().zxid && worker.now().archived == state.archived) return;
    if (may_be_refused && state.unavailable && state.failures != failures_before) take_over();
  }
  world_.breach("backups_current", "a fork does not get the repository: " + worker.state().problem);
}

void forked_ensemble::take_over() try {
  command_machine machine(world_, chance_());
  machine.clock_offset_ms = now_ms_ - machine.now_ms();
  machine.store = repository_.inspect();
  const auto data = machine.directory_for(snapshot_.id);
  machine.mount(data, disk_);
  machine.records[data] = process_->worker().state();
  backup::manual_backup(machine, {.data = data, .take_over = true}).execute();
  world_.count("fork takes the repository over by hand");
} catch (const persistence::storage_error& e) {
  world_.trace([&] { return std::string("  backup now --take-over fails: ") + e.what(); });
}

}  // namespace troupe::sim
