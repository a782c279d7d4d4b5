#pragma once
/// DIR/not-alone: the node has been started as one of several voters. The file holds the *origin*, in decimal: the last zxid that
/// the directory had at that first start, from a restore, an import or a time as a standalone node. An empty file means 0.
///
/// While its log still ends at the origin, a node may hand its data to voters that have none (cluster/zab/discovery_quorum.hpp).
/// The file is renamed into place before the node opens its peer port, so a crash leaves it complete or missing.

#include <filesystem>

#include "persistence/store/medium.hpp"
#include "schema/ids.hpp"

namespace troupe::persistence {

inline constexpr auto origin_file = "not-alone";

/// Throws storage_error if only its configuration file lets a former voter decide alone. With `members` missing or cut short it
/// would lead itself into a new epoch, and overwrite what the others have acknowledged since.
void refuse_lone_voter(const std::filesystem::path& directory, bool decides_alone, medium& = system_medium());

/// For data that `recover` also gives to other nodes. A second line records that no node has started on the directory yet.
void share_origin(const std::filesystem::path& directory, zxid_t origin, medium&);
/// The other nodes are this node's observers, so it may decide alone. Does nothing once the node has been one of several voters.
void release_shared_origin(const std::filesystem::path& directory, medium&);

/// Returns the origin. At the first start among other voters, stores `last` as the origin.
zxid_t establish_origin(const std::filesystem::path& directory, bool decides_alone, zxid_t last,
                        medium& = system_medium());

}  // namespace troupe::persistence
