#pragma once
#include <cstddef>
#include <string>

namespace troupe::tools::cli {

/// The limit for a file and for a command of a script. The largest request, of 60 MiB, fits even in base64.
inline constexpr std::size_t max_input_mib = 96;
inline constexpr std::size_t max_input_bytes = max_input_mib << 20;

/// All of a file, "-" being standard input. Throws command_error, also beyond the limit.
std::string read_file(const std::string& name);
/// Makes or replaces it; with `secret`, nobody else may read it. Throws command_error.
void write_file(const std::string& name, const std::string& data, bool secret = false);

}  // namespace troupe::tools::cli
