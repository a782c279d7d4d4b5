#pragma once
/// The lines that every form of `troupe restore` prints.

#include "persistence/backup/operations/ensemble_restore.hpp"

namespace troupe::tools {

/// Where the restore ends, and why if that is earlier than requested.
void print_restore_point(const backup::restore_point&);
void print_restore_shortfall(const backup::restore_point&);

}  // namespace troupe::tools
