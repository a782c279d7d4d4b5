#pragma once
/// The history of a directory of `troupe init`: one word for each state from which the nodes' files were made, the oldest first.

#include <string>
#include <vector>

namespace troupe::tools::deployment {

using state_history = std::vector<std::string>;

/// Whether `own` has every entry of `other`.
bool knows_history(state_history own, state_history other);

/// Adds an entry for the state, unless the last entry is of that state. `origin` must differ between any two histories, because a
/// directory that returns to an earlier state must not look like an old copy.
state_history extended_history(state_history, const std::string& state, const std::string& origin);

/// A history that knows both. The machine's entries come first.
state_history merged_history(const state_history& of_directory, state_history of_machine);

}  // namespace troupe::tools::deployment
