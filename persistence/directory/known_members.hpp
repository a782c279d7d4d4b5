#pragma once
/// DIR/members: a comment `# ensemble=ID` if the ensemble has an identity, then the members in ZooKeeper's lines. A copy of what the log says, for
/// the next start, which has to know before it opens the log whether the node may decide alone, and for people.
/// Comments `# file: LINE` follow, with the configuration file under which the directory last ran without having moved.

#include <filesystem>
#include <optional>

#include "cluster/members/membership.hpp"
#include "persistence/store/medium.hpp"

namespace troupe::persistence {

/// Nothing if the log has never named the members. Throws storage_error for a file that can't be understood.
std::optional<zab::membership> read_known_members(const std::filesystem::path& directory, medium& = system_medium());
/// The same, with the addresses that a node with this configuration file uses (cluster/members/addresses.hpp).
std::optional<zab::membership> read_usable_members(const std::filesystem::path& directory, zab::membership file,
                                                   medium& = system_medium());
void write_known_members(const std::filesystem::path& directory, const zab::membership& now,
                         const zab::membership& file, medium& = system_medium());

}  // namespace troupe::persistence
