#pragma once
/// A last phase for some seeds: a partial partition that stays, or a leader whose checkpoint volume hangs. The check acts as an
/// operator who believes the status: it stops a node that is called safe to stop, and then lets remedy_check repair the rest.

#include <optional>
#include <string>
#include <vector>

#include "cluster/status/ensemble_status.hpp"
#include "simulator/checks/last_phase.hpp"

namespace troupe::sim {

class gray_failure_check : last_phase {
 public:
  using last_phase::last_phase;
  void run();

 private:
  // ---- the truth
  bool has_connected_majority(node_id without) const;
  bool survives_loss_of(node_id) const;
  bool commits_a_write();

  // ---- the operator
  std::optional<status::finding> first_finding(node_id viewer, const std::vector<std::string>& ids) const;
  node_id any_member();

  void break_ensemble();
  void leave_leader_one_peer();
  void check_findings();
  void check_survey();
  void check_safe_to_stop();
  void check_stalled_checkpoint();

  random_stream chance_ = world_.chance_of("gray failure");
};

}  // namespace troupe::sim
