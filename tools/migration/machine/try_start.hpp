#pragma once
/// Runs the restart check on the node that a plan would set up. It changes nothing outside a temporary directory.

#include "tools/migration/plan/migration_plan.hpp"

namespace troupe::migration {

/// For a node that the operator starts, only the files are tried, because its user and the time of its start are unknown.
actors::check_result try_start(const migration_plan&, const plan_input&);

}  // namespace troupe::migration
