#pragma once
/// The file DIR/ballast, which an operator removes to make room on a full disk.
///
/// ext4 reserves blocks for root. Once root has used some of them, freed blocks go to that reserve first, and the node gains nothing.
/// A full file system does not report the size of its reserve, so the ballast has that number in its first line.

#include <cstdint>
#include <filesystem>
#include <string>

namespace troupe::persistence {

/// Does nothing if the disk is too small for it.
void create_ballast(const std::filesystem::path& directory, std::uint64_t min_free_bytes);

/// The space that the node could use after the removal. It is 0 if that is too little to help, or unknown.
std::uint64_t ballast_gain_bytes(const std::filesystem::path& directory);

/// " (removing DIR/ballast frees 64 MiB)", or empty if that would not help.
std::string ballast_hint(const std::filesystem::path& directory);

}  // namespace troupe::persistence
