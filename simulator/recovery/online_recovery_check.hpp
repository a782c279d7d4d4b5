#pragma once
/// The last phase of a seed in which the quorum is lost, and operators run `troupe recover` on the running survivors. Two may do so at
/// once, a command may be killed, and a node may crash or be lost meanwhile. Then spares take the places of the lost machines.

#include "simulator/checks/last_phase.hpp"
#include "simulator/recovery/running_command.hpp"

namespace troupe::sim {

class online_recovery_check : last_phase {
 public:
  /// `archiving` may be null.
  online_recovery_check(world& w, ensemble& e, std::function<void()> step, backups* archiving)
      : last_phase(w, e, std::move(step)), backups_(archiving), orders_(w, e, archiving) {}

  void run();

 private:
  struct command_result {
    std::string error;
    bool has_found_quorum = false;

    bool has_failed() const { return !error.empty() && !has_found_quorum; }
  };

  void recover(running_command&);
  void lose_quorum();
  /// Returns the result of the last command that has ended.
  command_result run_commands(int count, bool with_faults);
  bool any_node_serves() const;
  void strike_node();
  void require_one_serving_ensemble();
  void add_spares();
  void judge_timelines();
  node_id any_survivor();

  backups* backups_;
  ordered_nodes orders_;
  random_stream chance_ = world_.chance_of("online recovery");
  zab::membership before_;
  std::map<node_id, zxid_t> survivors_;  ///< with the last acknowledged write of each
  bool uses_repository_ = false;
  zxid_t archived_ = 0;
};

}  // namespace troupe::sim
