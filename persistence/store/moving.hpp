#pragma once
/// Moves the parts of a data directory, one of which may be on a disk of its own.

#include <filesystem>

namespace troupe::persistence {

/// Renames a file or a directory durably, and removes what had that name. An empty `to` removes `from`. Does nothing if `from` is missing.
///
/// A mount point stays in place, and so does a `log` or `state` that links to another disk. Only its regular files move, because a store
/// has no others, and they are all copied before the first is removed. After a crash one side is therefore complete, and the same call
/// finishes the move.
void move_path(const std::filesystem::path& from, const std::filesystem::path& to);

/// The copy gets its name when it is complete and on the disk.
void copy_durably(const std::filesystem::path& from, const std::filesystem::path& to);

/// True for a mount point, and for a `log` or `state` that links to another disk.
bool stays_in_place(const std::filesystem::path&);

/// True for an empty directory, and for a disk without regular files, which may have a `lost+found`.
bool is_empty_store(const std::filesystem::path&);

/// If root runs this, `made` gets the owner of `model`, unless that is root too.
void inherit_owner(const std::filesystem::path& made, const std::filesystem::path& model);

}  // namespace troupe::persistence
