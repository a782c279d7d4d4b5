#pragma once
/// Two writers of one repository: an ensemble that goes on from a disk snapshot, and its clone. One node's files stand in for each.
/// They have their own clock and a copy of the repository, so that the seed can go on afterwards.

#include <list>

#include "simulator/recovery/command_machine.hpp"
#include "simulator/recovery/second_ensemble.hpp"

namespace troupe::sim {

class forked_ensemble {
 public:
  forked_ensemble(world&, ensemble&, const memory_repository& original, random_stream&, second_ensemble::data snapshot);

  /// Both start at any moment. Each can be restored exactly, and no restore chooses between them until the operator has retired one.
  /// In the end one operation of the repository is faulty, and the backups are healthy only if a restore is complete.
  void play();

 private:
  struct writer {
    writer(world&, const std::shared_ptr<const disk::image>&, log_records);
    backup::archive_state state() { return process->worker().state(); }
    bool is_current() {
      return process && state().checked_ms >= started_ms && state().restorable() &&
             state().archived == history.back().zxid;
    }

    disk device;
    log_records history;
    std::int64_t started_ms = 0;
    std::optional<backup_process> process;  ///< nothing: the ensemble is stopped
  };

  void start(writer&, backup::archive_state known, bool keeps_token);
  void lead_next_epoch(writer&);
  /// One round of all running workers, whose requests take turns at random.
  void work();
  void judge_round();
  void require_tree(const writer&, const tree::database&, zxid_t) const;
  /// Until the writer is healthy and the only head. With `retires`, the operator follows the finding.
  void settle(writer&, bool retires);
  void run_beside_clone(writer& original);
  void archive_with_faulty_operation(writer&);
  void work_and_judge_health(writer&);
  std::unique_ptr<command_machine> operators_machine();

  world& world_;
  ensemble& nodes_;
  random_stream& chance_;
  second_ensemble::data snapshot_;
  memory_repository repository_;
  std::int64_t now_ms_;
  std::list<writer> writers_;
};

}  // namespace troupe::sim
