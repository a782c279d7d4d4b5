#pragma once
/// `troupe cli`: a shell for ensembles, and what runs where a symbolic link calls the executable zkCli.sh.

#include <string>
#include <vector>

namespace troupe::tools::cli {

/// `words`: behind `troupe cli`. Returns the exit code of the last command, or 2 if the options are wrong.
int cli_command(const std::vector<std::string>& words, bool like_zkcli);

/// Whether the executable was called as zkCli.sh, or as zkCli.
bool is_zkcli(const std::string& program);

}  // namespace troupe::tools::cli
