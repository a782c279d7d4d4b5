#pragma once
/// Carries out a `node_placement`. `report` gets the places that the node no longer uses.

#include <filesystem>
#include <memory>
#include <ostream>

#include "tools/migration/plan/node_placement.hpp"

namespace troupe::migration {

/// Creates the folders, and copies the files. They get the owner of `model`. `takes_ownership`: so do the files that stay. No node
/// can start on the present directory while the result lives. Throws if one runs.
std::shared_ptr<void> move_node_files(const node_placement&, const std::filesystem::path& model, bool takes_ownership,
                                      std::ostream& report);
/// Renames a data directory that was copied, once the configuration names the copy.
void retire_present_dir(const node_placement&, std::ostream& report);

}  // namespace troupe::migration
