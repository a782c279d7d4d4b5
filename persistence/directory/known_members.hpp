#pragma once
/// DIR/members: a comment `# ensemble=ID` if the ensemble has an identity, then the members in ZooKeeper's lines. A copy of what the log says, for
/// the next start, which has to know before it opens the log whether the node may decide alone, and for people.

#include <filesystem>
#include <optional>

#include "cluster/members/membership.hpp"
#include "persistence/store/medium.hpp"

namespace troupe::persistence {

/// Nothing if the log has never named the members. Throws storage_error for a file that can't be understood.
std::optional<zab::membership> read_known_members(const std::filesystem::path& directory, medium& = system_medium());
void write_known_members(const std::filesystem::path& directory, const zab::membership&, medium& = system_medium());

}  // namespace troupe::persistence
