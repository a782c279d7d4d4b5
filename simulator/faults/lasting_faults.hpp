#pragma once
/// Faults that stay until the operator repairs them (operator/remedy_steps.hpp), in any combination.

#include "simulator/ensemble.hpp"
#include "simulator/faults/memory_repository.hpp"

namespace troupe::sim {

/// For a healthy ensemble. `repository` is null if there are no backups.
void add_lasting_faults(world&, ensemble&, memory_repository* repository);

}  // namespace troupe::sim
