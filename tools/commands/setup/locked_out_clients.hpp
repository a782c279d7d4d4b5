#pragma once
/// Finds the connected clients that would be refused after new files have dropped their CA, for `troupe apply`.

#include <filesystem>

#include "tools/deployment/machine_report.hpp"

namespace troupe::tools::setup {

/// `staged`: a copy of /etc/troupe with the new files in it. The node must be running.
void describe_locked_out_clients(const std::filesystem::path& staged, deployment::machine_report&);

}  // namespace troupe::tools::setup
