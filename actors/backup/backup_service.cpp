#include "actors/backup/backup_service.hpp"

#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <fstream>
#include <mutex>
#include <thread>

#include "actors/backup/backup_repository.hpp"
#include "actors/backup/lease_renewer.hpp"
#include "actors/backup/pipe_frames.hpp"
#include "base/clock.hpp"
#include "persistence/backup/pacing.hpp"
#include "persistence/backup/worker.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::backup_service {

namespace {

constexpr auto exit_timeout = std::chrono::seconds(2);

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

/// The node has priority for CPU and disk, and the OOM killer takes this process first.
void lower_priority() {
  ::setpriority(PRIO_PROCESS, 0, 15);
  take_short_slices();
  constexpr int whole_process = 1, idle_class = 3 << 13;  // linux/ioprio.h
  ::syscall(SYS_ioprio_set, whole_process, 0, idle_class);
  std::ofstream("/proc/self/oom_score_adj") << 1000;
}

/// The node's latest order. A thread reads them, so that long work sees the commit point move.
class order_reader {
 public:
  order_reader() {
    std::thread([this] { read(); }).detach();
  }

  /// Waits for a new order. Nothing: the node has closed the pipe.
  std::optional<backup::work_order> next() {
    std::unique_lock hold(mutex_);
    changed_.wait(hold, [this] { return fresh_ || ended_; });
    fresh_ = false;
    if (ended_) return std::nullopt;
    return order_;
  }
  /// 0 if this process may not write to the repository.
  zxid_t to_archive() const {
    const std::lock_guard hold(mutex_);
    return order_.observe_only ? 0 : order_.committed;
  }
  std::uint64_t tree_bytes() const {
    const std::lock_guard hold(mutex_);
    return order_.tree_bytes;
  }
  bool ended() const { return ended_; }

 private:
  void read() {
    frame_buffer frames;
    while (frames.fill(STDIN_FILENO)) {
      while (const auto message = frames.next()) {
        const std::lock_guard hold(mutex_);
        order_ = backup::decode_work_order(*message);
        fresh_ = true;
        changed_.notify_all();
      }
    }
    {
      const std::lock_guard hold(mutex_);
      ended_ = true;
      changed_.notify_all();
    }
    // A disk that hangs must not keep the process.
    std::this_thread::sleep_for(exit_timeout);
    std::_Exit(0);
  }

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  backup::work_order order_;
  bool fresh_ = false;
  std::atomic<bool> ended_{false};
};

/// A restore test builds a second tree. If that exceeds the memory limit, systemd or Kubernetes may kill the node together with
/// this process.
class memory_guard {
 public:
  explicit memory_guard(std::uint64_t limit_bytes) : limit_(limit_bytes) {}

  std::string shortage_at_start(std::uint64_t tree_bytes) const { return shortage(tree_bytes); }

  /// The estimate may be too low: a backup can hold a larger tree than the node has now.
  std::string shortage_now() {
    constexpr std::int64_t measure_every_ms = 20;
    const auto now_ms = steady_clock_ms();
    if (now_ms - measured_ms_ < measure_every_ms) return {};
    measured_ms_ = now_ms;
    return shortage(anonymous_bytes(::getpid()));
  }

 private:
  /// Mapped files do not count, because the kernel can drop their pages.
  static std::uint64_t anonymous_bytes(pid_t process) {
    std::uint64_t size = 0;
    std::uint64_t resident = 0;
    std::uint64_t of_files = 0;
    std::ifstream("/proc/" + std::to_string(process) + "/statm") >> size >> resident >> of_files;
    return (resident - of_files) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  }

  std::string shortage(std::uint64_t needed) const {
    if (limit_ == 0) return {};
    const auto node = anonymous_bytes(::getppid());
    const auto reserve = limit_ / 8;
    if (node + needed + reserve <= limit_) return {};
    const auto mib = [](std::uint64_t bytes) { return std::to_string(bytes >> 20) + " MiB"; };
    return "it needs at least " + mib(needed) + " of memory, the node uses " + mib(node) + ", and the limit is " +
           mib(limit_) + " with a reserve of " + mib(reserve);
  }

  std::uint64_t limit_;
  std::int64_t measured_ms_ = 0;
};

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

backup::keeper_settings keeper_settings_of(const backup_config& c) {
  backup::keeper_settings settings;
  settings.when = {c.every_ms, c.every_transactions, c.log_every_ms, c.prove_every_ms};
  settings.keep = c.keep;
  settings.keep_for_ms = c.keep_for_ms;
  settings.location = location_of(c);
  return settings;
}

/// Files are made on the node's disk first, which a slow repository must not fill.
void check_disk_space(const options& o) {
  if (persistence::free_bytes(o.data) >= o.reserve_bytes) return;
  throw persistence::storage_error(o.data.string() +
                                   ": not enough disk space for a backup: " + std::to_string(o.reserve_bytes >> 20) +
                                   " MiB are reserved for the node; free some space");
}

void serve(const options& o, order_reader& orders) {
  auto order = orders.next();
  if (!order) return;
  memory_guard memory(o.memory_bytes);
  pacer pace;
  const auto scratch = o.data / "spool";
  const auto connect = [&] { return open_repository(o.config, scratch, [&] { return orders.ended(); }); };
  const auto log = [](const backup::notice& line) { write_frame(STDOUT_FILENO, backup::encode(backup::report(line))); };
  lease_renewer lease(connect, o.data, o.config.log_every_ms, [&](const std::string& why) {
    if (!orders.ended()) log({backup::severity::warning, why});
  });
  backup::keeper_callbacks callbacks;
  callbacks.now_ms = system_clock_ms;
  callbacks.log = log;
  callbacks.report = [&](const backup::archive_state& state) {
    const bool uses_repository = !state.unavailable && state.checked_ms != 0 && orders.to_archive() != 0;
    lease.set_repository(uses_repository ? state.repository_id : 0);
    write_frame(STDOUT_FILENO, backup::encode(backup::report(state)));
  };
  callbacks.check_cancelled = [&] {
    if (orders.ended()) throw persistence::storage_error("the assignment has ended");
  };
  callbacks.check_disk_space = [&] { check_disk_space(o); };
  callbacks.rest = [&](bool hurried) { pace.rest(hurried); };
  callbacks.give_way = [&] { pace.give_way(); };
  callbacks.committed = [&] { return orders.to_archive(); };
  callbacks.memory_shortage = [&](bool starting) {
    return starting ? memory.shortage_at_start(orders.tree_bytes()) : memory.shortage_now();
  };
  const auto open = [&] {
    std::filesystem::remove_all(scratch);  // what a process that was killed has left
    std::filesystem::create_directories(scratch);
    return connect();
  };
  backup::worker worker(open, o.data, keeper_settings_of(o.config), std::move(callbacks), order->known);
  for (; order; order = orders.next()) worker.step(order->committed, order->observe_only);
}

}  // namespace

void run(const options& o) {
  lower_priority();
  // A report to a node that has gone must not kill this process before it has ended its commands.
  static_cast<void>(std::signal(SIGPIPE, SIG_IGN));
  order_reader orders;
  try {
    serve(o, orders);
  } catch (const persistence::storage_error&) {
    if (!orders.ended()) std::_Exit(1);
  }
  std::_Exit(0);
}

}  // namespace troupe::backup_service
