#pragma once
/// Empties the data directory of a stopped node without deleting anything: its files move to DIR/before-TIME. The directory
/// itself stays, because it may be a mount point, and because its owner and mode are those that the node needs.
///
/// A crash leaves each file in one of the two places. Setting aside again moves the rest.

#include <filesystem>
#include <functional>
#include <string_view>

namespace troupe::persistence {

inline constexpr std::string_view set_aside_prefix = "before-";
/// A restore may keep its temporary files in the directory that it fills. They are not part of the data.
inline constexpr std::string_view temporary_prefix = ".troupe-tmp-";

/// Throws storage_error if a node runs there, or if the directory holds something other than the data of a node.
void require_replaceable(const std::filesystem::path& directory);

/// Sets the node's files aside and calls `fill`. If that throws, the files move back. Returns where the files are now, or an empty
/// path if there were none.
std::filesystem::path replace_data(const std::filesystem::path& directory, const std::function<void()>& fill);

}  // namespace troupe::persistence
