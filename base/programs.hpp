#pragma once
/// Runs a program to its end and collects its output, for programs such as ssh, tar and systemctl.

#include <optional>
#include <string>
#include <vector>

namespace troupe {

struct program_result {
  int status = 0;  ///< as waitpid reports it; 0 is success
  std::string output;
};

/// The program is searched in PATH, and its errors go to stderr. Without `input`, it inherits stdin.
program_result run_program(const std::vector<std::string>& words, const std::optional<std::string>& input = "");

/// Returns the output. Throws std::runtime_error if the program fails.
std::string output_of_program(const std::vector<std::string>& words, const std::optional<std::string>& input = "");

}  // namespace troupe
