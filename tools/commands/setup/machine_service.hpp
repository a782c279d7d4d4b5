#pragma once
/// The systemd service of this machine, and the ensemble as its node sees it.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/clock.hpp"
#include "cluster/status/node_report.hpp"
#include "server/node/running_settings.hpp"
#include "tools/deployment/machine_report.hpp"
#include "tools/deployment/step_verdict.hpp"

namespace troupe::tools::setup {

/// systemd's id of the current run of the service. Empty unless the service is active.
std::string service_invocation();

/// `verb` is one of systemctl. Throws std::runtime_error.
void control_service(const std::string& verb);

/// Nothing if no node runs.
std::optional<actors::running_settings> settings_of_service();

/// What the node last reported about itself. It needs no port. Nothing if no node runs.
std::optional<status::node_report> report_of_service();

deployment::node_observation observe_node(int id);

/// Fills in the fields about the ensemble. They keep their defaults if the node does not answer.
void describe_ensemble(int id, deployment::machine_report&);

/// Returns why the node is still not safe to stop after the timeout, or an empty text. `on_turn` may throw to end the wait.
std::string await_safe_stop(int id, int timeout_s, const std::function<void()>& on_turn);

/// Prints now and then what a long wait is for.
class wait_notice {
 public:
  void print_if_due(const std::string& obstacle);

 private:
  std::int64_t due_ms_ = steady_clock_ms() + 15'000;
};

}  // namespace troupe::tools::setup
