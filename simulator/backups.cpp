#include "simulator/backups.hpp"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "cluster/backup/coordinator.hpp"
#include "persistence/backup/operations/maintenance.hpp"
#include "persistence/backup/operations/new_timeline.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/worker/after_stop.hpp"
#include "simulator/backup_process.hpp"
#include "simulator/recovery/command_machine.hpp"

namespace troupe::sim {

namespace {

/// So that a seed of some seconds sees all of it, several times.
backup::worker_settings random_worker_settings(random_stream r) {
  backup::worker_settings s;
  s.when.every_ms = r.between(300, 4000);
  s.when.every_transactions = r.one_in(2) ? r.between<std::uint64_t>(5, 100) : 0;
  s.when.log_every_ms = r.between(10, 200);
  s.when.verify_every_ms = r.between(500, 4000);
  s.keep = r.between<std::size_t>(1, 4);
  s.piece_bytes = r.between<std::size_t>(1, 5000);
  s.lag_timeout_ms = std::numeric_limits<std::int64_t>::max();  // here a node that is cut off may be the worker
  s.pieces_to_merge = r.between<std::size_t>(2, 10);
  s.longest_retry_ms = 100;
  s.renews_lease = r.one_in(2);
  s.lease_divisor = 10;
  return s;
}

/// The real timers, about seven times as fast.
backup::coordinator_settings fast_coordinator_settings(node_id self, std::uint64_t incarnation) {
  backup::coordinator_settings s;
  s.self = self;
  s.incarnation = incarnation;
  s.archive_every_ms = 200;
  s.heartbeat_ms = 70;
  s.takeover_ms = 300;
  s.settle_ms = 150;
  s.give_up_ms = 1500;
  s.tenure_ms = 100;
  s.save_every_ms = 1500;
  return s;
}

backup::clock_reading clocks_of(const node& n) { return {n.env->monotonic_ms(), n.env->wall_ms()}; }

zxid_t archivable_on(const node& n) { return std::min<zxid_t>(n.processor->database().zxid(), n.zab->commit_point()); }

}  // namespace

/// The backup actor and the backup process of one node, for one life of that node.
struct backups::agent {
  agent(node& n, std::uint64_t incarnation, const backup::saved_record& saved)
      : host(n),
        boot(n.boot),
        started_ms(n.env->wall_ms()),
        settings(fast_coordinator_settings(n.id, incarnation)),
        coordinator(settings, saved, clocks_of(n)) {}

  node& host;
  std::uint64_t boot;
  std::int64_t started_ms;
  backup::coordinator_settings settings;
  backup::coordinator coordinator;

  std::optional<backup::assignment> job;
  std::shared_ptr<backup_process> process;
  backup::archive_state reported;              ///< by that process
  std::map<backup::lane, bool> began_in_calm;  ///< of each task in progress
  bool began_without_token = false;  ///< the last task of the archive lane, which is the one that chooses the timeline

  // ---- what the checks remember, by the node's clock
  backup::assignment announced;
  std::optional<std::int64_t> orphaned_since_ms;  ///< this node leads, and the worker is down
  zxid_t unarchived = 0;
  std::int64_t unarchived_since_ms = 0;
};

backups::backups(world& w, ensemble& e)
    : world_(w),
      nodes_(e),
      chance_(w.chance_of("backups")),
      repository_(w),
      check_(w, e, repository_),
      settings_(random_worker_settings(w.chance_of("settings of backups"))),
      injects_faults_(chance_.one_in(2)) {
  auto place = repository_.inspect();
  backup::initialize_repository(place, w.chance_of("id of the repository")() | 1);
  nodes_.on_stopped = [this](node_id id, zxid_t applied) { archive_last_transactions(id, applied); };
  nodes_.on_backup_frame = [this](node_id to, node_id from, const shared_bytes& body) {
    auto* receiver = agent_of(to);
    if (receiver == nullptr) return;
    if (from == receiver->announced.worker) receiver->orphaned_since_ms.reset();
    receiver->coordinator.on_heartbeat(from, backup::decode_heartbeat(body), receiver->host.env->monotonic_ms());
  };
}

backups::~backups() { nodes_.on_stopped = nullptr; }

void backups::start() { tick(); }

void backups::stop() {
  over_ = true;
  for (const auto id : nodes_.ids())
    if (const auto* running = agent_of(id)) running->host.stats->backups.wanted = false;
}

backups::agent* backups::agent_of(node_id id) const {
  const auto found = agents_.find(id);
  if (found == agents_.end()) return nullptr;
  auto& one = *found->second;
  return one.host.up && one.host.boot == one.boot ? &one : nullptr;
}

void backups::tick() {
  if (over_) return;
  if (injects_faults_ && !calm_ && chance_.one_in(15)) repository_.inject_fault();
  if (second_ && !second_->work()) second_.reset();
  for (const auto id : nodes_.ids()) {
    auto& n = nodes_.at(id);
    if (!n.up || n.paused) continue;
    if (agent_of(id) == nullptr) {
      if (chance_.one_in(4)) saved_.erase(id);
      agents_[id] = std::make_unique<agent>(n, chance_(), saved_[id]);
    }
    tick(*agents_[id]);
  }
  world_.after(chance_.between(10'000, 60'000), [this] { tick(); });
}

void backups::tick(agent& a) {
  if (a.host.tree_released) return;  // The commit actor defers its answer.
  backup::node_progress progress;
  progress.serving = a.host.role != commit::role::looking;
  progress.leading = a.host.role == commit::role::leading;
  progress.standalone = nodes_.ids().size() == 1;
  progress.committed = archivable_on(a.host);
  progress.digest = {a.host.processor->database().zxid(), a.host.processor->database().sum()};
  const auto effects = a.coordinator.on_tick(progress, clocks_of(a.host));
  for (const auto& line : effects.log) world_.trace([&] { return "  backups say: " + line.text; });
  if (effects.save) saved_[a.host.id] = *effects.save;
  if (effects.broadcast) {
    if (a.announced != effects.broadcast->assigned) a.orphaned_since_ms.reset();
    a.announced = effects.broadcast->assigned;
    const auto body = backup::encode(*effects.broadcast);
    for (const auto peer : nodes_.ids())
      if (peer != a.host.id) nodes_.links().send(a.host.id, peer, msg::channel::backup, body);
  }
  a.host.stats->backups.wanted = true;
  a.host.stats->backups.set(a.coordinator.current_status(a.host.env->monotonic_ms()));
  check_lag(a, progress.committed);
  check_takeover(a);
  if (a.job != a.coordinator.job()) start_worker(a);
  if (a.process) advance_worker(a);
}

/// Whether or not it is the worker, and whether or not the worker lives.
void backups::check_lag(agent& a, zxid_t committed) {
  const auto now_ms = a.host.env->monotonic_ms();
  const auto stored = repository_.highest_ever_stored();
  if (a.unarchived <= stored) {
    a.unarchived = committed;
    a.unarchived_since_ms = now_ms;
  }
  const auto status = a.coordinator.current_status(now_ms);
  const auto lag_ms = now_ms - a.unarchived_since_ms;
  if (status.lag_ms < lag_ms)
    world_.breach("backups_current", "node " + std::to_string(a.host.id) + " reports a lag of " +
                                         std::to_string(status.lag_ms) + " ms, although " +
                                         persistence::zxid_text(a.unarchived) + " has waited for " +
                                         std::to_string(lag_ms) + " ms");
  if (status.archive.archived > std::min(stored, nodes_.watch().last_committed()))
    world_.breach("backups_restore", "node " + std::to_string(a.host.id) + " reports the recovery point " +
                                         persistence::zxid_text(status.archive.archived) +
                                         ", which is not committed or not stored");
}

void backups::check_takeover(agent& a) {
  const auto worker = a.announced.worker;
  if (a.host.role != commit::role::leading || (worker != 0 && nodes_.at(worker).up)) return a.orphaned_since_ms.reset();
  const auto now_ms = a.host.env->monotonic_ms();
  if (!a.orphaned_since_ms) a.orphaned_since_ms = now_ms;
  if (now_ms - *a.orphaned_since_ms > a.settings.takeover_ms + a.settings.settle_ms)
    world_.breach("backups_current", "leader " + std::to_string(a.host.id) + " has left the backups to node " +
                                         std::to_string(worker) + ", which is down, for " +
                                         std::to_string(now_ms - *a.orphaned_since_ms) + " ms");
}

void backups::start_worker(agent& a) {
  a.process.reset();
  a.job = a.coordinator.job();
  if (!a.job) return;
  world_.count("backups taken over");
  a.reported = a.coordinator.order().known;
  a.began_in_calm.clear();
  const backup_process::machine host{a.host.id, a.host.on_disk, [&n = a.host] { return n.env->wall_ms(); },
                                     nodes_.config_of(a.host.id).min_free_bytes};
  a.process = std::make_shared<backup_process>(host, repository_, chance_, settings_, a.reported);
}

void backups::advance_worker(agent& a) {
  auto& worker = a.process->worker();
  worker.advance(a.coordinator.order(), a.process->now_ms());
  deliver_reports(a);
  for (const auto lane : backup::all_lanes) {
    if (worker.task_in(lane) == nullptr || std::exchange(a.process->is_scheduled(lane), true)) continue;
    const bool begins = a.began_in_calm.try_emplace(lane, calm_).second;
    if (begins && lane == backup::lane::archive) a.began_without_token = a.reported.lease_token == 0;
    const bool is_slow =
        !calm_ && chance_.one_in(lane == backup::lane::background && !a.process->is_in_step(lane) ? 5 : 40);
    world_.after(chance_.between(100, is_slow ? 500'000 : 10'000),
                 [this, id = a.host.id, lane, process = std::weak_ptr(a.process)] {
                   if (over_ || process.expired()) return;
                   auto* owner = agent_of(id);
                   if (owner == nullptr) return;
                   owner->process->is_scheduled(lane) = false;
                   if (!owner->host.paused && !owner->host.stalled) run_step(*owner, lane);
                 });
  }
}

void backups::deliver_reports(agent& a) {
  for (const auto& report : a.process->worker().take_reports()) {
    if (const auto* line = std::get_if<backup::notice>(&report)) {
      world_.trace([&] { return "  backups of node " + std::to_string(a.host.id) + " say: " + line->text; });
      continue;
    }
    a.reported = std::get<backup::archive_state>(report);
    a.coordinator.on_report(*a.job, a.reported, a.host.env->monotonic_ms());
  }
}

void backups::run_step(agent& a, backup::lane lane) {
  auto& worker = a.process->worker();
  auto& task = *worker.task_in(lane);
  // The checks below compare a step's result with the repository, which may change during a slow step.
  const bool at_once = !a.process->is_in_step(lane) && (calm_ || !chance_.one_in(3));
  const auto progress = a.process->run_step(lane, !at_once);
  if (repository_.take_stray_upload() && at_once)
    world_.breach("backups_current", "node " + std::to_string(a.host.id) + " writes into an empty mount point");
  const auto* test = dynamic_cast<const backup::restore_test*>(&task);
  const bool passed = test != nullptr && test->outcome() == backup::catalog::outcome::passed;
  if (progress != backup_process::progress::task_ended) {
    if (progress == backup_process::progress::in_step) world_.count("time passes in a step of the worker");
    if (passed && at_once) check_.on_test_passed(test->listing());
    return advance_worker(a);
  }
  const auto failure = task.failure();
  const auto* listing = dynamic_cast<const backup::listing_check*>(&task);
  const bool listed =
      listing != nullptr && !failure && listing->outcome().found >= backup::listing_check::finding::unchanged;
  const auto token = listed ? listing->outcome().admitted.token : 0;
  const bool leaves_timeline = token != 0 && !a.began_without_token && token != a.reported.lease_token;
  if (lane == backup::lane::archive && a.reported.busy) world_.count("log archived during long work");
  worker.finish(lane, a.process->now_ms());
  deliver_reports(a);
  world_.count(failure ? "work on backups that failed" : "work on backups");
  if (a.began_in_calm.extract(lane).mapped() && !failure) {
    tested_in_calm_ |= passed && listed_in_calm_;
    listed_in_calm_ |= listed;
  }
  if (leaves_timeline && nodes_.lineage() == 0 && !a.host.damaged && repository_.is_intact())
    world_.breach("backups_restore", "node " + std::to_string(a.host.id) + " takes its own ensemble for a fork");
  if (listed && at_once) check_.on_listed(a.reported);
  if (listed && at_once && chance_.one_in(4)) check_.restore_reported(a.reported, false);
  if (failure) judge_failure(a, *failure);
  if (listed && !second_ && !a.reported.other_head.empty() && chance_.one_in(3)) retire_other_head(a);
  advance_worker(a);
}

void backups::judge_failure(agent& a, const backup::task_failure& failure) {
  if (failure.kind == backup::problem_kind::disk_space && !calm_) return world_.count("backup lacks disk space");
  if (a.host.damaged || repository_.ever_disturbed() || repository_.misses_removed_object(failure.text, 0)) return;
  world_.breach("backups_restore", "node " + std::to_string(a.host.id) + ": " + failure.text);
}

/// The operator does what the finding says. A replaced ensemble, a lost object or a worker without the token may have left that head.
void backups::retire_other_head(agent& a) {
  command_machine machine(world_, chance_());
  machine.store = repository_.inspect();
  const auto data = machine.directory_for(a.host.id);
  machine.records[data] = a.reported;
  try {
    backup::retire_timeline(machine, a.reported.other_head, data);
    world_.count("timeline retired by hand");
  } catch (const backup::invalid_request& e) {
    world_.trace([&] { return std::string("  backup retire fails: ") + e.what(); });
  }
}

/// As actors/backup/last_archiving.cpp.
void backups::archive_last_transactions(node_id id, zxid_t applied) {
  auto& n = nodes_.at(id);
  const auto found = agents_.find(id);
  if (over_ || n.damaged || found == agents_.end() || found->second->boot != n.boot) return;
  found->second->process.reset();
  auto order = backup::order_after_stop(found->second->coordinator.order().known, applied, found->second->started_ms);
  if (order.known.repository_id == 0 || applied <= order.known.archived) return;
  auto now_ms = wall_start_ms + world_.now_ms() + n.wall_offset_ms;
  backup_process process({id, n.on_disk, [&] { return now_ms; }}, repository_, chance_, settings_, order.known);
  order.committed = backup::node_log(process.files()).last_committed(applied);
  constexpr int max_tasks = 700;
  for (int tasks = 0; tasks < max_tasks && !process.worker().has_ended(); ++tasks) {
    process.worker().advance(order, now_ms);
    if (process.complete(backup::lane::archive)) now_ms += settings_.longest_retry_ms;
  }
  check_.on_stopped(process.files(), order.committed, order.known);
}

void backups::before_new_ensemble() { check_.judge(); }

void backups::start_second_ensemble(second_ensemble::data own) {
  world_.trace([] { return std::string("the replaced ensemble runs a backup worker"); });
  second_ = std::make_unique<second_ensemble>(world_, repository_, chance_, settings_, std::move(own));
}

void backups::set_record(node_id id, const backup::archive_state& state) {
  saved_[id] = {};
  saved_[id].record.state = state;
}

void backups::restart_workers() {
  stop_second_ensemble();
  for (const auto id : nodes_.ids())
    if (auto* running = agent_of(id)) start_worker(*running);
}

void backups::end_faults() {
  calm_ = true;
  repository_.end_faults();
  stop_second_ensemble();
  if (!repository_.ever_disturbed()) return;
  auto store = repository_.inspect();
  // As an operator would, with `troupe backup init`.
  if (!backup::read_repository_id(store)) backup::write_repository_id(store, chance_() | 1);
}

bool backups::has_sound_node() const {
  return std::any_of(nodes_.ids().begin(), nodes_.ids().end(), [&](node_id id) {
    const auto& n = nodes_.at(id);
    return n.up && !n.damaged;
  });
}

bool backups::settled(std::string* why) const {
  if (nodes_.watch().committed().empty() || !has_sound_node()) return true;
  std::optional<backup::archive_state> first;
  for (const auto id : nodes_.ids()) {
    const auto& n = nodes_.at(id);
    if (!n.up) continue;
    const auto* a = agent_of(id);
    const auto status = a != nullptr ? a->coordinator.current_status(n.env->monotonic_ms()) : backup::status{};
    // Until the worker's next heartbeat, another node may name a base backup that was just removed or replaced.
    if (!first) first = status.archive;
    const bool is_current = status.archive.archived == nodes_.watch().last_committed() &&
                            status.archive.base_name == first->base_name &&
                            status.archive.restorable_from == first->restorable_from;
    if (status.healthy && is_current) continue;
    *why = "node " + std::to_string(id) + " reports " + (status.healthy ? "healthy" : "unhealthy") + " backups up to " +
           persistence::zxid_text(status.archive.archived) + " " + status.archive.problem;
    return false;
  }
  *why = listed_in_calm_ ? "no restore test has passed" : "no listing check has passed";
  return listed_in_calm_ && (tested_in_calm_ || repository_.is_intact());
}

void backups::judge() {
  for (const auto id : nodes_.ids()) {
    const auto* a = agent_of(id);
    if (a == nullptr || !has_sound_node()) continue;
    check_.restore_reported(a->coordinator.current_status(a->host.env->monotonic_ms()).archive, true);
    break;
  }
  check_.restore_at_random();
  check_.judge();
}

}  // namespace troupe::sim
