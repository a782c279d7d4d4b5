#pragma once
/// The systemd service of this machine, and the ensemble as its node sees it.

#include <string>

#include "tools/deployment/machine_report.hpp"

namespace troupe::tools::setup {

/// systemd's id of the current run of the service. Empty unless the service is active.
std::string service_invocation();

/// `verb` is one of systemctl. Throws std::runtime_error.
void control_service(const std::string& verb);

/// Gives this process the AWS variables of /etc/default/troupe, with which the service reaches its backup repository.
void adopt_service_environment();

/// Fills in the fields about the ensemble. They keep their defaults if the node does not answer.
void describe_ensemble(int id, deployment::machine_report&);

/// Both throw std::runtime_error after the timeout.
void await_safe_stop(int id, int timeout_s);
void await_sync(int id, int timeout_s);

}  // namespace troupe::tools::setup
