#pragma once
/// Carries out a `node_placement`. `report` gets the places that the node no longer uses.

#include <filesystem>
#include <memory>
#include <ostream>

#include "tools/migration/plan/node_placement.hpp"

namespace troupe::migration {

/// Creates the folders, and copies the files. Both get the owner of `model`; with `takes_ownership`, the files that stay in place
/// get that owner too. The result is a lock that keeps a node from starting on the present directory. Throws if a node runs there.
std::shared_ptr<void> move_node_files(const node_placement&, const std::filesystem::path& model, bool takes_ownership,
                                      std::ostream& report);
/// Renames a data directory that was copied, once the configuration names the copy.
void retire_present_dir(const node_placement&, std::ostream& report);

}  // namespace troupe::migration
