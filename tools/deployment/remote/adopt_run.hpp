#pragma once
/// `troupe init --adopt`: makes a directory from the machines, or brings an outdated copy up to date.

#include <filesystem>
#include <string>
#include <vector>

namespace troupe::tools::deployment {

/// Without hosts, it reads the machines that the directory lists. Throws usage_error.
int run_adopt(const std::filesystem::path& directory, std::vector<std::string> hosts);

}  // namespace troupe::tools::deployment
