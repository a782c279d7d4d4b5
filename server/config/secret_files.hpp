#pragma once
/// Finds the files of a configuration that hold a secret although all users of the machine can read or write them.

#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "server/config/configuration.hpp"

namespace troupe {

/// The directories count too, because many operators protect only the directory of their secrets. False if the file is missing.
bool is_readable_by_all(const std::filesystem::path& file);

/// Whether a file with this configuration holds a password, so that it must be private.
bool has_passwords(const node_config&);

/// Returns one error for each such file. The configuration file counts if it holds the password of a private key or of a JAAS user.
/// Files that a zoo.cfg names are exempt, because ZooKeeper accepts them. So are the read-only mounts of a container.
std::vector<std::string> exposed_secret_files(const node_config&);
/// The same files.
std::set<std::filesystem::path> exposed_secret_paths(const node_config&);

}  // namespace troupe
