#pragma once
/// Reads and writes the files of a setup. Their modes do not depend on the umask.

#include <sys/types.h>

#include <filesystem>
#include <string>

namespace troupe::tools::deployment {

inline constexpr mode_t secret_mode = 0600;
inline constexpr mode_t public_mode = 0644;
inline constexpr mode_t private_directory_mode = 0700;
inline constexpr mode_t public_directory_mode = 0755;

/// Replaces the file atomically. If root replaces a file, the file keeps its owner.
void write_file(const std::filesystem::path&, const std::string& text, mode_t);

/// Empty if the file does not exist.
std::string content_if_present(const std::filesystem::path&);

bool is_executable(const std::filesystem::path&);

/// SHA-256, in hexadecimal.
std::string checksum_of(const std::string& content);

/// An existing directory keeps its mode.
void ensure_directory(const std::filesystem::path&, mode_t);

}  // namespace troupe::tools::deployment
