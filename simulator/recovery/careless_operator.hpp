#pragma once
/// The last phase of a seed in which an operator runs any command on any machine: on running or stopped nodes, with a copied
/// configuration beside a drill or a clone, or during a partition. Afterwards the operator starts all nodes, repairs the network,
/// and follows first remedies until the ensemble is healthy. No command overrides a guard, except by --replace, --use and --yes.

#include "simulator/checks/last_phase.hpp"
#include "simulator/operator/remedy_steps.hpp"
#include "simulator/recovery/running_command.hpp"

namespace troupe::sim {

class careless_operator : last_phase {
 public:
  careless_operator(world&, ensemble&, std::function<void()> step, backups&);

  void run();

 private:
  enum class setting : std::uint8_t { healthy, victim_stopped, victim_cut_off, all_stopped };

  void make_mistake();
  bool arrange(setting);
  void run_command(node_id self, bool is_stranger);
  std::shared_ptr<const disk::image> files_of_stranger(node_id);
  void restore(running_command&);
  void restore_into(running_command&);
  void recover_running(running_command&);
  void recover_stopped(running_command&);
  void restore_without_guards(running_command&);

  void let_time_pass(std::int64_t ms);
  std::string mark_of(node_id) const;
  bool serves(node_id) const;
  void follow_remedies();
  void follow_first_remedy(node_id viewer);

  backups& backups_;
  ordered_nodes orders_;
  remedy_steps steps_;
  random_stream chance_ = world_.chance_of("careless operator");
  std::vector<node_id> members_;
  node_id victim_ = 0;
  setting setting_ = setting::healthy;
  bool runs_at_member_ = false;  ///< the command runs at the data directory of a node of the serving quorum
};

}  // namespace troupe::sim
