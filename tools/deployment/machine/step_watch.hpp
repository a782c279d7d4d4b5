#pragma once
/// Restarts or reloads the node of this machine, and watches it until judge_step has a verdict.

#include <cstdint>
#include <filesystem>
#include <string>

#include "base/clock.hpp"
#include "tools/deployment/machine/machine_service.hpp"

namespace troupe::tools::deployment {

class step_watch {
 public:
  /// Both take the step. A failure of the node is part of the verdict. `package`: a folder of package.hpp to install first, or empty.
  static step_watch restart(int timeout_s, const std::filesystem::path& package = {});
  static step_watch reload(int timeout_s);

  /// Empty unless the installation, the start or the reload itself has failed.
  const std::string& failure() const { return failure_; }

  step_verdict await_verdict(judged_step);
  /// The observation on which the verdict rests.
  const node_observation& last() const { return last_; }

  /// The last errors in the server log since the step, each on a line that begins with a line feed.
  std::string logged_errors() const;

 private:
  explicit step_watch(int timeout_s) : timeout_ms_(std::int64_t{timeout_s} * 1000) {}
  node_observation observe() const;

  std::int64_t timeout_ms_;
  std::int64_t started_s_ = system_clock_ms() / 1000;  ///< since 1970
  bool is_restart_ = false;
  std::string invocation_ = service_invocation();  ///< after the step: of the process that it has started or reloaded
  std::string failure_;
  node_observation last_;
};

}  // namespace troupe::tools::deployment
