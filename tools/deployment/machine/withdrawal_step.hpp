#pragma once
/// The file .withdrawal of this machine (server/config/deployed_history.hpp). The caller is root, and holds the lock of `troupe apply`.

#include <sys/types.h>

#include <string>

namespace troupe::tools::deployment {

/// Lets the node serve although its files lack this withdrawal. `group` is that of the node's user.
void record_undone_withdrawal(const std::string& entry, gid_t group);

/// `troupe apply --finish`: has the node store this machine's last withdrawal in the ensemble, and waits for that. Returns the exit code.
int finish_deployment(gid_t group, int timeout_s);

}  // namespace troupe::tools::deployment
