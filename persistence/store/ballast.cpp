#include "persistence/store/ballast.hpp"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "persistence/store/disk_space.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {

constexpr auto ballast_size_bytes = health::disk_budget::ballast_bytes;

std::filesystem::path ballast_file(const std::filesystem::path& directory) { return directory / "ballast"; }

std::uint64_t bytes_of_blocks(const struct statfs& system, std::uint64_t blocks) {
  return blocks * static_cast<std::uint64_t>(system.f_frsize);
}

/// A node must start on a full disk, so a failure only leaves the reserve unknown.
void record_root_reserve(const std::filesystem::path& directory) {
  struct statfs system {};
  if (::statfs(directory.c_str(), &system) != 0 || system.f_type != EXT4_SUPER_MAGIC || system.f_bavail == 0) return;
  std::fstream(ballast_file(directory), std::ios::in | std::ios::out)
      << bytes_of_blocks(system, system.f_bfree - system.f_bavail) << '\n';
}

/// How much must be freed before a user other than root gets any space.
std::uint64_t used_root_reserve_bytes(const std::filesystem::path& directory) {
  struct statfs system {};
  if (::statfs(directory.c_str(), &system) != 0) return health::unlimited;
  if (system.f_type != EXT4_SUPER_MAGIC || system.f_bavail != 0) return 0;
  std::uint64_t reserve_bytes = 0;
  if (!(std::ifstream(ballast_file(directory)) >> reserve_bytes)) return health::unlimited;
  return reserve_bytes - std::min(reserve_bytes, bytes_of_blocks(system, system.f_bfree));
}

}  // namespace

void create_ballast(const std::filesystem::path& directory, std::uint64_t min_free_bytes) {
  const auto file = ballast_file(directory);
  struct stat found {};
  if (::stat(file.c_str(), &found) != 0 || static_cast<std::uint64_t>(found.st_size) < ballast_size_bytes) {
    if (!health::disk_budget(min_free_bytes).has_room_for_ballast(measure_volume(directory).free_bytes)) return;
    const auto descriptor = open_file(file, O_RDWR | O_CREAT);
    // A file system without fallocate (EOPNOTSUPP) gets no ballast, because it may store zeros as nothing.
    if (::fallocate(descriptor.get(), 0, 0, static_cast<off_t>(ballast_size_bytes)) != 0) ::unlink(file.c_str());
  }
  record_root_reserve(directory);
}

std::uint64_t ballast_gain_bytes(const std::filesystem::path& directory) {
  struct stat found {};
  if (::stat(ballast_file(directory).c_str(), &found) != 0) return 0;
  // ZFS accepts fallocate, but allocates nothing.
  const auto allocated_bytes = static_cast<std::uint64_t>(found.st_blocks) * S_BLKSIZE;
  const auto gain_bytes = allocated_bytes - std::min(allocated_bytes, used_root_reserve_bytes(directory));
  return gain_bytes < ballast_size_bytes / 4 ? 0 : gain_bytes;
}

std::string ballast_hint(const std::filesystem::path& directory) {
  const auto gain_bytes = ballast_gain_bytes(directory);
  if (gain_bytes == 0) return {};
  return " (removing " + ballast_file(directory).string() + " frees " + std::to_string(gain_bytes >> 20) + " MiB)";
}

}  // namespace troupe::persistence
