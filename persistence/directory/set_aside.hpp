#pragma once
/// Gives a directory new data without deleting anything: its files move to DIR/before-TIME. The directory itself stays, because it may
/// be a mount point, and because its owner and mode are those that the node needs.
///
///   DIR/staged        the new data while it is written. It has no effect yet
///   DIR/staged.TIME   what an interrupted command of root has staged, and the node may not remove
///   DIR/unfinished    the same in an empty directory, on which no node must start meanwhile
///   DIR/next          the new data, complete and decided. The old files are moving to DIR/before-next
///   DIR/next.moving   the same, while it moves into place
///
/// After a crash the directory has its old data, or the next start finishes the replacement.

#include <filesystem>
#include <functional>
#include <string_view>

#include "persistence/directory/directory_state.hpp"
#include "persistence/store/volume.hpp"

namespace troupe::persistence {

inline constexpr auto unfinished_folder = "unfinished";
inline constexpr auto next_folder = "next";
inline constexpr auto arriving_folder = "next.moving";
inline constexpr auto leaving_folder = "before-next";
inline constexpr std::string_view set_aside_prefix = "before-";
/// A restore may keep its temporary files in the directory that it fills. They are not part of the data.
inline constexpr std::string_view temporary_prefix = ".troupe-tmp-";

/// Gets an empty directory, and writes the new data into it. If it throws, nothing has changed.
using data_writer = std::function<void(const std::filesystem::path&)>;

/// Throws storage_error unless the directory is empty, or can be made.
void require_foundable(const std::filesystem::path& directory, volume& = system_volume());
/// For such a directory.
void create_data(const std::filesystem::path& directory, const data_writer&, volume& = system_volume());

/// The directory has the data of a node, or what is left after the loss of its stores.
bool has_data_to_set_aside(const std::filesystem::path& directory, volume& = system_volume());
/// Throws storage_error if a node runs there, or if the directory holds something other than the data of a node.
void require_replaceable(const std::filesystem::path& directory, volume& = system_volume());
/// For a stopped node. Returns where the old files are. If there are none, it returns an empty path, and the writer gets the
/// directory itself.
std::filesystem::path replace_data(const std::filesystem::path& directory, const data_writer&,
                                   volume& = system_volume());

/// For the node that runs on the directory. Stages new data as `replace_data` does, and removes it again.
void rehearse_replacement(const std::filesystem::path& directory, const data_writer&, volume& = system_volume());

/// Finishes an interrupted replacement. Returns where the old files are, or an empty path if there is no next data.
std::filesystem::path adopt_next_data(const std::filesystem::path& directory, volume& = system_volume());
/// Throws storage_error if the directory is in the middle of these steps. The volume is asked only for the error's remedy.
void refuse_unfinished(const directory_state&, volume& = system_volume());

/// The newest DIR/before-TIME; empty if there is none.
std::filesystem::path last_set_aside(const std::filesystem::path& directory, volume& = system_volume());

}  // namespace troupe::persistence
