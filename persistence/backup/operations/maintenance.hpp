#pragma once
/// The decisions of `troupe backup prune`, `retire`, `pin`, `unpin` and `init`.

#include "persistence/backup/operations/environment.hpp"
#include "persistence/backup/repository/retention.hpp"

namespace troupe::backup {

/// The operator's values replace the configured ones; a `keep` of 0 is not a value. Throws invalid_request if no backup would be retained.
retention override_retention(retention configured, std::size_t keep, std::optional<std::int64_t> younger_than_ms);
/// A backup that was corrupted since its last restore test has no mark, and must not drive out the last intact one, or its log.
/// Throws corrupted_file.
void require_intact_survivor(const store&, const contents&, const retention_plan&);
/// Returns what was removed, or what would be. Here and below, `data` is that of known_repository.hpp.
retention_plan prune_repository(environment&, const retention&, bool dry_run, const std::filesystem::path& data = {});
/// Throws invalid_request unless the timeline is a head, and another head or the node's own timeline is left.
void retire_timeline(environment&, const std::string& name, const std::filesystem::path& data = {});

/// An empty name stands for the newest backup. Returns the name. Throws invalid_request if there is no such backup.
std::string pin_backup(environment&, const std::string& name, const std::filesystem::path& data = {});
/// Throws invalid_request if the backup is not pinned.
void unpin_backup(store&, const std::string& name);

/// An existing repository keeps its id. Returns the id that the repository has afterwards.
std::uint64_t initialize_repository(store&, std::uint64_t new_id);

}  // namespace troupe::backup
