#pragma once
/// Paths of znodes, as ZooKeeper's clients check them before they ask a server.

#include <string>

namespace troupe::tools::cli {

/// Throws command_error, in zkCli's words. `sequential`: a number will stand behind it, so that it may end in '/'.
void check_path(const std::string& path, bool sequential = false);

/// As tree::parent_of, but the root is its own parent.
std::string parent_of(const std::string& path);
std::string name_of(const std::string& path);
std::string child_of(const std::string& path, const std::string& name);

}  // namespace troupe::tools::cli
