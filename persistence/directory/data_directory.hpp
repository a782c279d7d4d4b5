#pragma once
/// The directory itself: who uses it, and how much room its disk has.

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::persistence {

/// Refuses a path that exists and is no directory. Returns whether it exists.
bool check_directory(const std::filesystem::path& directory);

/// Creates the directory (mode 0700: it holds the ACL digests and data of everybody) if there is none.
void make_directory(const std::filesystem::path& directory);

/// Takes DIR/lock for the life of the result. Refuses, naming the pid, if another process has it.
std::shared_ptr<void> lock_directory(const std::filesystem::path& directory);

/// Shared with other readers, against a node. Nothing is written. Refuses, naming the pid, if a node has the directory.
std::shared_ptr<void> lock_for_reading(const std::filesystem::path& directory);

/// If `have`, which is free, is less than `min_free`: throws where there is no data yet, and returns a warning where there
/// is, whose node can serve and trim its log. Both say the numbers and what to do. Else returns an empty string.
std::string check_free_space(const std::filesystem::path& directory, std::uint64_t have, std::uint64_t min_free,
                             bool has_data);

/// A warning if the directory is on another machine's disk; else empty. LMDB maps its files and locks them, which network file
/// systems do only in part.
std::string warn_of_network(const std::filesystem::path& directory);
/// The name of a file system that is reached over a network, by its number in statfs(2); empty: it is none that we know.
std::string_view network_file_system(std::uint64_t type);

}  // namespace troupe::persistence
