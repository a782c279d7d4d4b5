#pragma once
/// DIR/history: the identity of data that has no founding record, as one line of text (cluster/members/history_identity.hpp).
///
/// A restore, a recovery and an import write the file, and so does the first start of a standalone node. When nodes found an ensemble
/// on such data, the founding record names this identity as its parent, and the file is no longer used. The file is renamed into
/// place, so a crash leaves it complete or missing.

#include <filesystem>
#include <vector>

#include "cluster/members/history_identity.hpp"
#include "cluster/zab/effects.hpp"
#include "persistence/store/medium.hpp"

namespace troupe::persistence {

inline constexpr auto history_file = "history";

/// The id is 0 if there is no such file. Throws storage_error if the file is corrupt.
zab::history_identity read_history_file(const std::filesystem::path& directory, medium& = system_medium());
void write_history_file(const std::filesystem::path& directory, const zab::history_identity&,
                        medium& = system_medium());

/// The identity of a directory's data: that of the founding record if it is committed, otherwise that of the file. `members` is from
/// the state of the transaction log, and `committed` is any zxid that is known to be committed.
zab::history_identity history_of(const std::filesystem::path& directory, const std::vector<zab::kept_members>& members,
                                 zxid_t committed, medium& = system_medium());

}  // namespace troupe::persistence
