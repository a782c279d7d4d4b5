#pragma once
#include <string>

namespace troupe::tools::cli {

/// All of a file, "-" being standard input. Throws command_error.
std::string read_file(const std::string& name);
/// Makes or replaces it; with `secret`, nobody else may read it. Throws command_error.
void write_file(const std::string& name, const std::string& data, bool secret = false);

}  // namespace troupe::tools::cli
