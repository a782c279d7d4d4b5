#pragma once
/// Backups of the ensemble while it lives through its faults. Each node runs the state machine of its backup actor
/// (cluster/backup/coordinator.hpp), whose heartbeats cross the simulated network, and the assigned node runs the worker of its
/// backup process (persistence/backup/worker/worker.hpp). In half of the seeds the repository has faults too.

#include <map>
#include <memory>
#include <string>

#include "cluster/backup/messages.hpp"
#include "persistence/backup/worker/worker.hpp"
#include "simulator/checks/backup_check.hpp"
#include "simulator/ensemble.hpp"
#include "simulator/faults/memory_repository.hpp"
#include "simulator/recovery/second_ensemble.hpp"

namespace troupe::sim {

class backups {
 public:
  /// Once nothing fails any more. The assignment may have to pass several nodes with damaged disks.
  static constexpr std::int64_t settles_within_ms = 120'000;

  backups(world&, ensemble&);
  ~backups();
  backups(const backups&) = delete;

  void start();
  void end_faults();
  /// Every node reports healthy backups up to the last committed transaction, and a restore test has passed since the faults.
  bool settled(std::string* why) const;
  void judge();
  /// The nodes then report no backups, because their last status would stay for good.
  void stop();
  /// For faults that last. Only the repository stays free of new ones.
  void expect_failures() {
    calm_ = false;
    injects_faults_ = false;
  }

  // ---- for the operator's commands
  memory_repository& repository() { return repository_; }
  backup::archive_state recorded_by(node_id id) { return saved_[id].record.state; }
  void set_record(node_id, const backup::archive_state&);
  /// As after a change of the key file.
  void restart_workers();
  /// Called while the old ensemble still counts.
  void before_new_ensemble();
  void start_second_ensemble(second_ensemble::data);
  void stop_second_ensemble() { second_.reset(); }

 private:
  struct agent;
  agent* agent_of(node_id) const;
  bool has_sound_node() const;
  void tick();
  void tick(agent&);
  void check_lag(agent&, zxid_t committed);
  void check_takeover(agent&);
  void start_worker(agent&);
  void advance_worker(agent&);
  void deliver_reports(agent&);
  void run_step(agent&, backup::lane);
  void judge_failure(agent&, const backup::task_failure&);
  void retire_other_head(agent&);
  void archive_last_transactions(node_id, zxid_t applied);

  world& world_;
  ensemble& nodes_;
  random_stream chance_;
  memory_repository repository_;
  backup_check check_;
  std::map<node_id, std::unique_ptr<agent>> agents_;
  std::map<node_id, backup::saved_record> saved_;  ///< as in the data directories
  backup::worker_settings settings_;
  std::unique_ptr<second_ensemble> second_;
  bool injects_faults_;
  bool listed_in_calm_ = false;  ///< by a task that began after the last fault and command
  bool tested_in_calm_ = false;  ///< the same
  bool calm_ = false;
  bool over_ = false;
};

}  // namespace troupe::sim
