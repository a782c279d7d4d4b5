#pragma once
/// Runs commands on a machine through the operator's own ssh, with time limits.

#include <cstdint>
#include <string>

#include "base/programs.hpp"

namespace troupe::tools::setup {

struct ssh_limits {
  int timeout_s = 0;         ///< how long the machine may be silent; at most a minute is used
  std::int64_t total_s = 0;  ///< of the whole command, which may hang on a machine whose sshd still answers
};

/// The output may begin with the greeting of a login shell.
program_result run_on(const std::string& host, const std::string& shell_line, const ssh_limits&,
                      const std::string& input = "");

/// A shell line that runs `sudo troupe apply` with these options on the files of a tar archive on stdin.
std::string apply_shell_line(const std::string& options);

/// Why a command with sudo has failed on the machine, and what to do.
std::string ssh_failure(const std::string& host, const program_result&);

/// Whether ssh has failed or a time limit has passed, so that the command itself has given no result.
bool is_unreachable(const program_result&);

}  // namespace troupe::tools::setup
