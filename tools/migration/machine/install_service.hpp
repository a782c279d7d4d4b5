#pragma once
/// Gives the packaged service the files of a plan.

#include <ostream>

#include "tools/migration/plan/migration_plan.hpp"

namespace troupe::migration {

/// Moves the node's files, and writes the configuration. Files that it replaces are kept as NAME.before-migration.
void install_service(const service_files&, const node_placement&, const actors::service_user&, std::ostream& report);

}  // namespace troupe::migration
