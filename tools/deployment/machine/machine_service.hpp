#pragma once
/// The systemd service of this machine, and the ensemble as its node sees it. All facts come from the node's process
/// (server/node/local_status.hpp), so they depend on no port, certificate or file that a step may have broken.

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "cluster/status/node_report.hpp"
#include "tools/deployment/machine/step_verdict.hpp"
#include "tools/deployment/machine_report.hpp"

namespace troupe::tools::deployment {

/// systemd's id of the current run of the service. Empty unless the service is active.
std::string service_invocation();

/// 0 if the service has none.
pid_t service_process();

/// `verb` is one of systemctl. Throws std::runtime_error.
void control_service(const std::string& verb);

/// What the node has just reported about itself. Nothing if no node runs, or if it hangs.
std::optional<status::node_report> report_of_service();

node_observation observe_node();

/// Fills in the fields about the ensemble. They keep their defaults if the node hangs.
void describe_ensemble(machine_report&);

/// Calls `obstacle` until it returns an empty text, and prints now and then what the wait is for. Returns the last text.
std::string await_no_obstacle(std::int64_t timeout_ms, const std::function<std::string()>& obstacle);

/// Empty if the node is safe to stop, or has stopped by itself.
std::string stop_obstacle();

}  // namespace troupe::tools::deployment
