#pragma once
/// `troupe migrate in`: its options, and the order of its steps. tools/migration has the plan and the I/O.

#include <CLI/CLI.hpp>

#include "tools/commands/commands.hpp"

namespace troupe::tools {

/// Adds the subcommand `in`.
run_command add_migrate_in(CLI::App& migrate);

}  // namespace troupe::tools
