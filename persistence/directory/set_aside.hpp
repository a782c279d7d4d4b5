#pragma once
/// Replaces the data of a node without deleting anything: its files move to DIR/before-TIME. The directory itself stays, because it may
/// be a mount point, and because its owner and mode are those that the node needs.
///
///   DIR/staged        the new data while it is written. It has no effect yet
///   DIR/next          the same, complete and decided. The old files are moving to DIR/before-next
///   DIR/next.moving   the same, while it moves into place
///
/// After a crash the node has its old data, or its next start finishes the replacement.

#include <filesystem>
#include <functional>
#include <string_view>

namespace troupe::persistence {

inline constexpr std::string_view set_aside_prefix = "before-";
/// A restore may keep its temporary files in the directory that it fills. They are not part of the data.
inline constexpr std::string_view temporary_prefix = ".troupe-tmp-";

bool has_files_of_a_node(const std::filesystem::path& directory);

/// Throws storage_error if a node runs there, or if the directory holds something other than the data of a node.
void require_replaceable(const std::filesystem::path& directory);

/// True while the directory has neither all of its old data nor all of the new.
bool is_half_replaced(const std::filesystem::path& directory);
/// Finishes an interrupted replacement. Returns where the old files are, or an empty path if there is no next data.
std::filesystem::path adopt_next_data(const std::filesystem::path& directory);

/// For a stopped node. `fill` gets an empty directory for the new data; if it throws, nothing has changed.
/// Returns where the old files are, or an empty path if there were none.
std::filesystem::path replace_data(const std::filesystem::path& directory,
                                   const std::function<void(const std::filesystem::path&)>& fill);

/// The newest DIR/before-TIME; empty if there is none.
std::filesystem::path last_set_aside(const std::filesystem::path& directory);

}  // namespace troupe::persistence
