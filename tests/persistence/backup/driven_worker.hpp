#pragma once
/// Runs the tasks of a backup worker on the test's thread.

#include <functional>

#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/worker/worker.hpp"

namespace troupe::backup {

struct test_machine {
  std::function<std::int64_t()> now_ms;
  std::function<void(const notice&)> log = [](const notice&) {};
  std::function<void(const archive_state&)> report = [](const archive_state&) {};
  std::function<void(workload)> pause = [](workload) {};
  std::function<zxid_t()> committed{};  ///< asked between the steps of a background task
  std::uint64_t spare_disk_bytes = UINT64_MAX;
};

class driven_worker final : task_host, throttle {
 public:
  worker machine;
  work_order order;

  driven_worker(store& repository, const node_files& node, const worker_settings& settings, test_machine& around,
                const archive_state& known = {})
      : machine(node, settings, known), store_(repository), around_(around) {}

  /// Runs a listing check if one is due, and then the next piece of work. Throws the failure of either.
  void work(zxid_t committed) {
    order.committed = committed;
    advance();
    if (is_next<listing_check>(lane::archive)) {
      complete(lane::archive);
      advance();
    }
    const bool takes_base = is_next<base_backup>(lane::background);
    if (machine.task_in(lane::background) != nullptr) {
      complete(lane::background);
    } else if (is_next<log_archiving>(lane::archive)) {
      complete(lane::archive);
      advance();
      if (is_next<log_merge>(lane::background)) complete(lane::background);
    }
    complete(lane::archive);
    complete(lane::lease);
    if (!takes_base) return;
    advance();
    if (is_next<pruning>(lane::background)) complete(lane::background);
  }

  archive_state state() const { return machine.state(); }
  const situation& now() const { return machine.now(); }

 private:
  template <class Task>
  bool is_next(lane which) {
    return dynamic_cast<Task*>(machine.task_in(which)) != nullptr;
  }

  void advance() {
    machine.advance(order, now_ms());
    deliver_reports();
  }

  void deliver_reports() {
    for (const auto& report : machine.take_reports()) {
      if (const auto* line = std::get_if<notice>(&report))
        around_.log(*line);
      else
        around_.report(std::get<archive_state>(report));
    }
  }

  void complete(lane which) {
    if (const auto failure = run(which)) throw backup_error(failure->kind, failure->text);
  }

  std::optional<task_failure> run(lane which) {
    auto* next = machine.task_in(which);
    if (next == nullptr) return std::nullopt;
    while (!run_step(*next)) {
      if (which != lane::background) continue;
      if (around_.committed) order.committed = around_.committed();
      advance();
      run(lane::archive);
    }
    auto failure = next->failure();
    machine.finish(which, now_ms());
    deliver_reports();
    return failure;
  }

  bool run_step(task& next) {
    workload_ = next.next_workload();
    store_.set_throttle(this);
    const bool ended = next.run_step(*this);
    store_.set_throttle(nullptr);
    return ended;
  }

  store& repository() override { return store_; }
  std::uint64_t spare_disk_bytes() override { return around_.spare_disk_bytes; }
  void require_memory_for_tree() override {}
  std::uint64_t new_repository_id() override { return persistence::system_medium().fresh_id(); }
  std::int64_t now_ms() override { return around_.now_ms(); }
  void pause() override { around_.pause(workload_); }

  store& store_;
  test_machine& around_;
  workload workload_ = workload::urgent;
};

}  // namespace troupe::backup
