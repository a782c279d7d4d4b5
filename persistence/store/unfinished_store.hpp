#pragma once
/// Writes to the checkpoint of a data directory that is still being created.

#include "cluster/tree/state_changes.hpp"
#include "persistence/store/state_store.hpp"

namespace troupe::persistence {

/// Writes the tree's pending changes in small transactions, because one transaction takes three times their size in memory.
/// The checkpoint is inconsistent in between, so the caller must discard it after a failure or a crash.
inline void write_changes_in_steps(tree::database& from, state_store& to) {
  constexpr std::size_t step_cost_bytes = std::size_t{32} << 20;
  from.sort_changes();  // Otherwise each step would copy pages all over the file.
  do {
    auto step = from.take_changes(step_cost_bytes).take_rows();
    step.partial = false;
    to.write(step);
  } while (from.delta_size() != 0);
}

}  // namespace troupe::persistence
