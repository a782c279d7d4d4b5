#pragma once
/// Writes the files of a setup. Their modes do not depend on the umask.

#include <sys/types.h>

#include <filesystem>
#include <string>

namespace troupe::tools::setup {

inline constexpr mode_t secret_mode = 0600;
inline constexpr mode_t public_mode = 0644;
inline constexpr mode_t private_directory_mode = 0700;
inline constexpr mode_t public_directory_mode = 0755;

/// Replaces the file atomically. If root replaces a file, the file keeps its owner.
void write_file(const std::filesystem::path&, const std::string& text, mode_t);

/// An existing directory keeps its mode.
void ensure_directory(const std::filesystem::path&, mode_t);

}  // namespace troupe::tools::setup
