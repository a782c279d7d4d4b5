#pragma once
/// Lines of a script on standard input, one as soon as it is there, so that a program may talk with the shell.

#include <optional>
#include <string>

#include "tools/shell/shell.hpp"

namespace troupe::tools::cli {

class script {
 public:
  explicit script(shell& in) : shell_(in) {}
  /// The next command line: without byte-order mark, line end, comments (#) and empty lines. Nothing at the end.
  std::optional<std::string> read();

 private:
  std::optional<std::string> read_any();
  shell& shell_;
  std::string text_;
  bool first_ = true, ended_ = false;
};

/// What a line of a script says; empty for a comment.
std::string command_line(std::string line, bool first);

}  // namespace troupe::tools::cli
