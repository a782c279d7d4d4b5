#pragma once
/// The examples in the help and the manual page of each subcommand.

#include <CLI/App.hpp>
#include <string>

namespace troupe::tools {

/// Returns the indented examples of a subcommand, including those of its own subcommands. The program itself has none.
std::string examples_of(const CLI::App& command);

}  // namespace troupe::tools
