#pragma once
/// A part of the last phase `remedies`. The operator may break the files of a running node, and then asks whether that node is safe
/// to stop. If it is, the operator restarts it, and it must return. If it is not, the first remedy must make it safe.

#include "cluster/status/findings.hpp"
#include "simulator/checks/last_phase.hpp"
#include "simulator/operator/remedy_steps.hpp"

namespace troupe::sim {

class return_check : last_phase {
 public:
  return_check(world& w, ensemble& nodes, std::function<void()> step, remedy_steps& steps)
      : last_phase(w, nodes, std::move(step)), steps_(steps) {}

  /// The ensemble has no warning left.
  void run();

 private:
  void break_files(node&);
  std::shared_ptr<const status::ensemble_status> status_of_viewer() const;
  /// As `troupe status --safe-to-stop`.
  status::stop_verdict ask(node_id);
  void follow_remedy(node_id);

  remedy_steps& steps_;
  random_stream chance_ = world_.chance_of("broken files");
  node_id viewer_ = 0;
};

}  // namespace troupe::sim
