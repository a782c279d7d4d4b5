#pragma once
/// Starts another program.

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

namespace troupe {

struct spawn_options {
  /// Values for `input`, `output` and `errors`, besides an open descriptor.
  static constexpr int inherit = -1;
  static constexpr int null_device = -2;

  enum class isolation : std::uint8_t {
    none,
    process_group,  ///< kill(-pid) reaches the child and its descendants; Ctrl-C at the terminal does not
    session,        ///< the child also outlives the terminal
  };

  std::string program;                 ///< a path; PATH is not searched
  std::vector<std::string> arguments;  ///< including argv[0]
  int input = inherit;
  int output = inherit;
  int errors = inherit;
  std::string directory{};  ///< the child's working directory; empty: the caller's
  isolation isolate = isolation::none;
  /// NAME=VALUE, in addition to the caller's environment. Unlike the arguments, other users cannot read them.
  std::vector<std::string> variables{};
};

/// The child starts with default signal handling and no blocked signals, whatever the caller has set. It inherits no
/// descriptor but the three standard ones. The caller must reap it.
/// Throws std::system_error if the program cannot be started.
pid_t spawn_process(const spawn_options&);

/// A status from waitpid as "exit code 3" or "signal 9".
std::string exit_status_text(int status);

}  // namespace troupe
