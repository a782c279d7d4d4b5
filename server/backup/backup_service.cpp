#include "server/backup/backup_service.hpp"

#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <fstream>
#include <mutex>
#include <thread>

#include "actors/backup/pipe_frames.hpp"
#include "base/clock.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/repository/pacing.hpp"
#include "persistence/backup/worker/worker.hpp"
#include "persistence/store/disk_space.hpp"
#include "persistence/store/file_io.hpp"
#include "persistence/store/log_store.hpp"
#include "server/backup/any_backup.hpp"
#include "server/backup/backup_repository.hpp"
#include "server/backup/memory_guard.hpp"

namespace troupe::backup_service {

namespace {

/// Linux lets even a process of low priority finish its time slice, of milliseconds, before a thread of the node that has woken up.
/// So this one takes the processor from nobody when it wakes, and asks for the shortest slices, which Linux has since 6.12.
void take_short_slices() {
  struct {  // sched_attr, which the C library lacks
    std::uint32_t size = 48;
    std::uint32_t policy = SCHED_BATCH;
    std::uint64_t flags = 0;
    std::int32_t nice = ::getpriority(PRIO_PROCESS, 0);
    std::uint32_t priority = 0;
    std::uint64_t runtime_ns = 100'000;
    std::uint64_t deadline_ns = 0;
    std::uint64_t period_ns = 0;
  } wanted;
  if (::sched_getscheduler(0) != SCHED_IDLE) ::syscall(SYS_sched_setattr, 0, &wanted, 0);
}

/// Leaves the CPU to the node between the steps of the work.
class pacer {
 public:
  void rest(bool hurried) {
    std::this_thread::sleep_for(backup::rest_after(backup::pacing_clock::now() - rested_, hurried));
    rested_ = backup::pacing_clock::now();
  }

  void give_way() {
    const auto before = backup::pacing_clock::now();
    if (!courtesy_.may_give_way(before)) return;
    std::this_thread::yield();
    courtesy_.waited(backup::pacing_clock::now() - before);
  }

 private:
  backup::pacing_clock::time_point rested_ = backup::pacing_clock::now();
  backup::courtesy courtesy_;
};

backup::worker_settings worker_settings_of(const options& o, bool node_stopped) {
  const auto& c = o.config;
  constexpr std::int64_t last_log_retry_ms = 200;
  backup::worker_settings settings;
  settings.when = {c.every_ms, c.every_transactions, c.log_every_ms, c.verify_every_ms};
  settings.keep = c.keep;
  settings.keep_for_ms = c.keep_for_ms;
  settings.keep_log = c.keep_log;
  settings.addresses = o.addresses;
  settings.location = location_of(c);
  settings.uses_commands = c.to.empty();
  settings.downloads = c.to.empty() || c.in_s3();
  if (node_stopped) settings.longest_retry_ms = last_log_retry_ms;
  return settings;
}

/// What a task's thread reads in the middle of a step.
struct lane_signals {
  std::atomic<bool> cancelled{false};
  std::atomic<backup::pace> pace{backup::pace::slow};
  std::atomic<std::uint64_t> tree_bytes{0};
};

/// The machine as one lane sees it. Each lane has its own connection to the repository.
class lane_host final : public backup::task_host, backup::throttle {
 public:
  lane_host(const options& o, backup::node_files node, const lane_signals& signals)
      : options_(o), node_(std::move(node)), signals_(signals), memory_(o.memory_bytes) {}

  void run(backup::task& task) {
    do {
      workload_ = task.next_workload();
      reusable_bytes_.reset();
    } while (!task.run_step(*this) && !signals_.cancelled);
  }

  backup::store& repository() override {
    if (!store_) {
      const auto scratch = options_.data / "spool";
      std::filesystem::create_directories(scratch);
      store_.emplace(open_repository(options_.config, scratch, [this] { return signals_.cancelled.load(); }));
      store_->set_throttle(this);
    }
    return *store_;
  }

  std::uint64_t spare_disk_bytes() override {
    if (!reusable_bytes_) reusable_bytes_ = backup::node_log(node_).reusable_bytes();
    const auto on = persistence::measure_volumes(options_.data);
    // The free pages of a file count only for its own volume.
    const auto log_bytes = on.log.id == on.data.id ? *reusable_bytes_ : 0;
    const auto checkpoint_bytes = on.checkpoint.id == on.data.id ? reusable_in_checkpoint() : 0;
    return health::disk_budget(options_.reserve_bytes).backup_bytes(on.data.free_bytes, log_bytes, checkpoint_bytes);
  }

  bool is_disk_full() override try {
    const auto volume = persistence::measure_volume(options_.data);
    return volume.free_bytes < health::disk_budget::mib || volume.free_inodes == 0;
  } catch (const persistence::storage_error&) {
    return false;  // The task's own error is reported instead.
  }

  /// The node counts these free pages too. This is an estimate, because another thread may have that LMDB file open: a row takes up to
  /// twice its size.
  std::uint64_t reusable_in_checkpoint() const {
    std::error_code error;
    const std::uint64_t file_bytes = std::filesystem::file_size(options_.data / "state" / "data.mdb", error);
    const std::uint64_t live_bytes = 2 * signals_.tree_bytes;
    if (error || live_bytes == 0 || live_bytes >= file_bytes) return 0;
    return file_bytes - live_bytes;
  }

  void require_memory_for_tree() override { refuse_if(memory_.shortage_at_start(signals_.tree_bytes)); }
  std::uint64_t new_repository_id() override { return persistence::system_medium().fresh_id(); }
  std::int64_t now_ms() override { return system_clock_ms(); }

 private:
  static void refuse_if(const std::string& shortage) {
    if (!shortage.empty()) throw backup::memory_shortage(shortage);
  }

  void pause() override {
    if (signals_.cancelled) throw persistence::storage_error("the assignment has ended");
    if (workload_ == backup::workload::builds_tree) refuse_if(memory_.shortage_now());
    const backup::pace pace = signals_.pace;
    if (workload_ == backup::workload::urgent)
      pacer_.give_way();
    else if (pace != backup::pace::full_speed)
      pacer_.rest(pace == backup::pace::hurried);
  }

  const options& options_;
  backup::node_files node_;
  const lane_signals& signals_;
  memory_guard memory_;
  pacer pacer_;
  backup::workload workload_ = backup::workload::urgent;
  std::optional<std::uint64_t> reusable_bytes_;
  std::optional<backup::store> store_;
};

/// Runs each lane of the worker on a thread. The mutex guards the worker, and is not held while a task runs.
class lane_threads {
 public:
  lane_threads(const options& o, const backup::work_order& first)
      : options_(o),
        node_(shared_node_files()),
        worker_(node_, worker_settings_of(o, first.node_stopped), first.known) {
    for (const auto lane : backup::all_lanes) threads_.emplace_back([this, lane] { run_lane(lane); });
  }

  ~lane_threads() {
    const std::lock_guard hold(mutex_);
    signals_.cancelled = true;
    changed_.notify_all();
  }

  /// False once the worker has ended.
  bool on_order(const backup::work_order& order) {
    const std::lock_guard hold(mutex_);
    order_ = order;
    signals_.tree_bytes = order.tree_bytes;
    advance();
    return !worker_.has_ended();
  }

 private:
  backup::node_files shared_node_files() {
    backup::node_files node(options_.data);
    node.log_mutex = &log_mutex_;
    return node;
  }

  void advance() {
    worker_.advance(order_, system_clock_ms());
    signals_.pace = worker_.background_pace();
    for (const auto& report : worker_.take_reports()) write_frame(STDOUT_FILENO, backup::encode(report));
    if (std::ranges::any_of(backup::all_lanes, [this](auto lane) { return worker_.task_in(lane) != nullptr; }))
      changed_.notify_all();
  }

  void run_lane(backup::lane lane) {
    lane_host host(options_, node_, signals_);
    std::unique_lock hold(mutex_);
    while (true) {
      changed_.wait(hold, [&] { return signals_.cancelled || worker_.task_in(lane) != nullptr; });
      if (signals_.cancelled) return;
      auto& task = *worker_.task_in(lane);
      hold.unlock();
      host.run(task);
      hold.lock();
      if (signals_.cancelled) return;  // The failure of a cancelled task says nothing.
      worker_.finish(lane, system_clock_ms());
      advance();
    }
  }

  const options& options_;
  std::recursive_mutex log_mutex_;
  backup::node_files node_;
  lane_signals signals_;
  std::mutex mutex_;
  std::condition_variable changed_;
  backup::work_order order_;
  backup::worker worker_;
  std::vector<std::jthread> threads_;  ///< last, so that they end before the other members do
};

/// Nothing: the node has closed the pipe.
std::optional<backup::work_order> read_order(frame_buffer& frames) {
  do {
    if (const auto message = frames.next()) return backup::decode_work_order(*message);
  } while (frames.fill(STDIN_FILENO));
  return std::nullopt;
}

/// A disk that hangs must not keep the process.
void exit_after_timeout() {
  std::thread([] {
    std::this_thread::sleep_for(exit_timeout);
    std::_Exit(0);
  }).detach();
}

/// Empty if there is none. Reads one small file, and writes nothing to the repository.
std::string access_problem(const options& o, std::uint64_t repository_id, const std::stop_token& stop) try {
  const auto scratch = o.data / "spool";
  const bool is_directory = o.config.in_directory();
  if (!is_directory) std::filesystem::create_directory(scratch);
  const backup::store repository(open_repository_files(o.config, scratch, [&] { return stop.stop_requested(); }), {});
  backup::require_repository_id(repository, repository_id);
  if (is_directory && ::access(o.config.to.c_str(), R_OK | W_OK) != 0)
    persistence::fail_file(o.config.to, "write", errno);
  return {};
} catch (const backup::frozen_repository_id&) {
  return {};  // The repository has answered, and the worker writes that file again.
} catch (const backup::repository_changed&) {
  return "the configured location has another repository than the ensemble uses";
} catch (const std::exception& e) {
  return e.what();
}

backup::archive_state find_any_backup(const options& o, const std::stop_token& stop) try {
  const auto scratch = o.data / "spool";
  std::filesystem::create_directory(scratch);
  const backup::store repository(open_repository_files(o.config, scratch, [&] { return stop.stop_requested(); }), {});
  return {.base_name = any_backup_file(repository)};
} catch (const std::exception& e) {
  return {.problem = e.what()};
}

void probe(const options& o, std::uint64_t repository_id, frame_buffer& frames) {
  const std::jthread check([&](const std::stop_token& stop) {
    const auto found = repository_id == 0 ? find_any_backup(o, stop)
                                          : backup::archive_state{.problem = access_problem(o, repository_id, stop)};
    write_frame(STDOUT_FILENO, backup::encode(backup::report(found)));
  });
  while (read_order(frames)) {
  }
  exit_after_timeout();
}

void serve(const options& o) {
  frame_buffer frames;
  auto order = read_order(frames);
  if (!order) return;
  if (o.probe) return probe(o, order->known.repository_id, frames);
  const auto last_committed = order->node_stopped ? backup::node_log(o.data).last_committed(order->committed) : 0;
  if (!order->node_stopped) lower_priority();
  std::error_code ignored;
  std::filesystem::remove_all(o.data / "spool", ignored);  // what a process that was killed has left
  lane_threads lanes(o, *order);
  for (; order; order = read_order(frames)) {
    if (order->node_stopped) order->committed = last_committed;
    if (!lanes.on_order(*order)) break;
  }
  exit_after_timeout();
}

}  // namespace

void lower_priority() {
  ::setpriority(PRIO_PROCESS, 0, 15);
  take_short_slices();
  constexpr int whole_process = 1, idle_class = 3 << 13;  // linux/ioprio.h
  ::syscall(SYS_ioprio_set, whole_process, 0, idle_class);
  std::ofstream("/proc/self/oom_score_adj") << 1000;
}

void run(const options& o) {
  // A report to a node that has gone must not kill this process before it has ended its commands.
  static_cast<void>(std::signal(SIGPIPE, SIG_IGN));
  serve(o);
  std::_Exit(0);
}

}  // namespace troupe::backup_service
