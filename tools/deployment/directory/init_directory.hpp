#pragma once
/// Reads the directory of `troupe init`.

#include <filesystem>
#include <string>
#include <vector>

#include "tools/deployment/directory/init_plan.hpp"

namespace troupe::tools::deployment {

/// Throws usage_error.
init_plan plan_in_directory(const init_request&);

/// Throws usage_error if machines/ has a file that no machine would get, or hides one from all machines.
/// Commands that only ask the ensemble do not need this check.
void refuse_unread_machine_files(const std::filesystem::path& directory, const init_plan&);

/// Reads the list of deployments (tools/deployment/history.hpp). `folder` is the directory, its nodes/HOST, or /etc/troupe.
std::vector<std::string> read_history(const std::filesystem::path& folder);

}  // namespace troupe::tools::deployment
