#pragma once
/// The system's files and LMDB as they stand, for commands that look into a stopped node: nothing is ever created,
/// changed or repaired there.

#include <memory>

#include "persistence/store/medium.hpp"

namespace troupe::persistence {

/// What is written to its files is dropped; tables refuse to be written. A file that is missing is empty.
medium& read_only_medium();

/// The same beside a node that runs. LMDB's lock files are written, by which the node knows what is being read.
medium& reading_beside_a_node();

/// The same of another medium, which outlives it.
std::unique_ptr<medium> only_read(medium&);

}  // namespace troupe::persistence
