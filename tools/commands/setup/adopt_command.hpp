#pragma once
/// `troupe init --adopt`: makes a directory from the machines, or brings an outdated copy up to date.

#include <filesystem>
#include <string>
#include <vector>

namespace troupe::tools::setup {

/// Without hosts, it reads the machines that the directory lists. Throws usage_error.
int adopt_command(const std::filesystem::path& directory, std::vector<std::string> hosts);

}  // namespace troupe::tools::setup
