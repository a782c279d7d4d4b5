#pragma once
/// Runs commands on a machine through the operator's own ssh, with time limits.

#include <cstdint>
#include <stdexcept>
#include <string>

#include "base/programs.hpp"

namespace troupe::tools::deployment {

struct ssh_limits {
  int timeout_s = 0;         ///< how long the machine may be silent; at most a minute is used
  std::int64_t total_s = 0;  ///< of the whole command, which may hang on a machine whose sshd still answers
};

/// The output lacks the greeting of the login shell, unless that shell has run no command.
program_result run_on(const std::string& host, const std::string& shell_line, const ssh_limits&,
                      const std::string& input = "");

/// A shell line that runs `sudo PROGRAM apply` with these options on the files of a tar archive on stdin.
std::string apply_shell_line(const std::string& options, const std::string& program = "troupe");

/// The content of the machine's /etc/troupe as a tar archive, cut off at `max_bytes`.
std::string fetch_shell_line(std::size_t max_bytes);

/// Why a command with sudo has failed on the machine, and what to do.
std::string ssh_failure(const std::string& host, const program_result&);

/// Whether ssh has failed or a time limit has passed, so that the command itself has given no result.
bool is_unreachable(const program_result&);

struct machine_failure : std::runtime_error {
  machine_failure(const std::string& host, const program_result& result)
      : runtime_error(ssh_failure(host, result)), is_unreachable(deployment::is_unreachable(result)) {}

  bool is_unreachable;
};

}  // namespace troupe::tools::deployment
