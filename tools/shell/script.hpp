#pragma once
/// Lines of a script on standard input, one as soon as it is there, so that a program may talk with the shell.

#include <optional>
#include <string>
#include <string_view>

#include "tools/shell/shell.hpp"

namespace troupe::tools::cli {

bool is_blank_or_comment(std::string_view line);

/// Turns the lines of a script into command lines. A quoted word may have several lines. Both methods throw command_error.
class command_lines {
 public:
  /// Returns the command line that this line completes. Empty lines and comments outside quotes complete none.
  std::optional<std::string> add(std::string_view line);
  /// Call this at the end of the script, which must not be inside quotes.
  void finish() const;

 private:
  std::string command_;
  std::optional<char> open_quote_;
  std::size_t line_number_ = 0;
  std::size_t first_line_number_ = 0;  ///< of `command_`
};

class script {
 public:
  explicit script(shell& in) : shell_(in) {}
  /// The next command line, or nothing at the end.
  std::optional<std::string> read();

 private:
  /// Of a line beyond the limit it returns only a part, which `commands_` refuses.
  std::optional<std::string> read_any();
  shell& shell_;
  std::string text_;
  command_lines commands_;
  bool ended_ = false;
  bool follows_cr_ = false;  ///< The last line ended with CR, so an LF that comes next ends no further line.
};

}  // namespace troupe::tools::cli
