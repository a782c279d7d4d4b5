#pragma once
/// Which of ZooKeeper's rules a path breaks, for a person who has typed it.

#include <string>
#include <string_view>

namespace troupe::http {

/// Empty if and only if tree::valid_path accepts the arguments.
std::string path_problem(std::string_view path, bool sequential = false);

}  // namespace troupe::http
