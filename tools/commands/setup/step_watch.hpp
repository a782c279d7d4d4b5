#pragma once
/// Restarts or reloads the node of this machine, and watches it until deployment::judge_step has a verdict.

#include <cstdint>
#include <string>

#include "tools/deployment/step_verdict.hpp"

namespace troupe::tools::setup {

class step_watch {
 public:
  /// Both take the step. A failure of the node is part of the verdict. `timeout_s` limits the step and the wait together.
  static step_watch restart(int id, int timeout_s);
  static step_watch reload(int id, int timeout_s);

  /// Empty unless the start or the reload itself has failed.
  const std::string& failure() const { return failure_; }

  deployment::step_verdict await_verdict(deployment::judged_step);
  /// The observation on which the verdict rests.
  const deployment::node_observation& last() const { return last_; }

  /// The last errors in the server log since the step, each on a line that begins with a line feed.
  std::string logged_errors() const;

 private:
  step_watch(int id, int timeout_s);
  deployment::node_observation observe() const;

  int id_;
  std::int64_t started_s_;  ///< since 1970
  std::int64_t deadline_ms_;
  bool is_restart_ = false;
  std::string invocation_;  ///< of the process that the step has started or reloaded
  std::string failure_;
  deployment::node_observation last_;
};

}  // namespace troupe::tools::setup
