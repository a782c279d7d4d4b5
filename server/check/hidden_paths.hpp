#pragma once
/// Explains why this process does not find the paths of a configuration, if systemd has hidden them. The error of the system call
/// would only give misleading advice about permissions.

#include <filesystem>
#include <string>
#include <vector>

#include "server/config/configuration.hpp"

namespace troupe::actors {

/// Empty unless systemd has covered a folder around the path.
std::string why_hidden(const std::filesystem::path&);

/// One line for each hidden path that the keys of the group [troupe] name, apart from those of the backups and of ZooKeeper.
std::vector<std::string> hidden_paths(const node_config&);

}  // namespace troupe::actors
