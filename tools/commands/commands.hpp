#pragma once
/// What every subcommand uses: how it joins the command line, and how it reports errors. The table of subcommands is in
/// tools/main.cpp.

#include <functional>
#include <stdexcept>
#include <string>

#include "tools/common/complaint.hpp"

namespace troupe::tools {

/// Runs a subcommand after the command line has been parsed. Returns the exit code: 0 for success, 1 for a failure,
/// 2 if the request, the configuration or the machine does not allow it. An exception is printed, and means 1.
using run_command = std::function<int()>;

/// 2 for an invalid request, also of a library, and otherwise 1.
int exit_code_of(const std::exception&);

}  // namespace troupe::tools
