#pragma once
/// Reads the directory of `troupe init`.

#include <filesystem>
#include <string>
#include <vector>

#include "tools/commands/setup/init_plan.hpp"

namespace troupe::tools::setup {

/// Throws usage_error.
init_plan plan_in_directory(const init_request&);

/// Of the directory, of one of its folders nodes/HOST, or of /etc/troupe. See tools/deployment/history.hpp.
std::vector<std::string> read_history(const std::filesystem::path& folder);

}  // namespace troupe::tools::setup
