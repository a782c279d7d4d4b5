#pragma once
/// Compares a repository with what is remembered of it, so that a missing mount or lost files do not pass for an older state.
/// `data` is the data directory of a node that uses the repository, or empty.

#include "persistence/backup/operations/environment.hpp"
#include "persistence/backup/repository/restoring.hpp"

namespace troupe::backup {

/// Warns, and returns an empty record, if the record cannot be read.
archive_state recorded_backups(environment&, const std::filesystem::path& data);

/// Throws persistence::storage_error if the location has no repository, or has lost the one that the node knows.
void require_known_repository(environment&, const std::filesystem::path& data);

/// The series into which the node's ensemble has last written; nothing if the node remembers none.
std::optional<series_id> recorded_series(environment&, const std::filesystem::path& data);
/// Of several heads, turns the listing to the one that the node writes. False if there are several, and the node writes none of them.
bool choose_own_head(environment&, const std::filesystem::path& data, contents&);
/// Throws several_heads if that fails, and unreadable_file as store::list does.
contents list_own_head(environment&, const std::filesystem::path& data);
/// Throws several_heads. A timeline that was retired just now may be that of an idle original, so this waits until its lease expires.
void await_only_head(environment&);

/// Lists the node's own head, or else the newest. Warns of unreadable files. Throws as require_known_repository does,
/// and also if the newest manifest is unreadable, unless `older_will_do`.
contents list_known_repository(environment&, const std::filesystem::path& data, bool older_will_do);

/// The last transaction that the current series once held, by the names of its manifests, its last restore test and the node's record;
/// 0 if unknown. Call it before listing the repository, which may grow in between.
zxid_t known_archived_zxid(environment&, const std::filesystem::path& data);

/// Warns of each gap that hides transactions from `first` on.
void warn_of_gaps(environment&, const contents&, zxid_t first);

/// The newest base backup that reaches the moment, or the named one. Throws invalid_request or archive_gap.
manifest choose_base(const contents&, const std::string& name, const moment&);

}  // namespace troupe::backup
