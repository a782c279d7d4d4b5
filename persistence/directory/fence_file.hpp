#pragma once
/// DIR/fenced: "ENSEMBLE NODE", in hexadecimal. That member of that ensemble was recovered, so this data must not be served any more.
///
/// The file means nothing once the directory has the data of another ensemble, so no crash can separate the two steps.

#include <cstdint>
#include <filesystem>

#include "persistence/store/medium.hpp"
#include "schema/ids.hpp"

namespace troupe::persistence {

/// The recovered member. 0: the data is not fenced, or the file is corrupt, in which case the next dial fences it again.
node_id read_fence(const std::filesystem::path& directory, medium&);
void write_fence(const std::filesystem::path& directory, std::uint64_t ensemble_id, node_id recovered, medium&);

}  // namespace troupe::persistence
