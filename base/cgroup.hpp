#pragma once
/// Where the kernel says what the cgroups of this process allow: its own group, and those above it, whose limits hold for all below.

#include <filesystem>
#include <string>
#include <vector>

namespace troupe {

struct cgroup {
  std::filesystem::path folder;  ///< with the files of its limits; perhaps it is not there
  std::string name;              ///< such as "/system.slice"
  int version;                   ///< 1 or 2, whose files differ
};

/// Those that limit what a controller ("memory", "cpu") is about, of both versions. `root`: where /proc and /sys are. In a container the
/// groups above its own may be out of sight, and its own is then what is mounted at the top.
std::vector<cgroup> cgroups_of(const std::string& controller, const std::filesystem::path& root);

}  // namespace troupe
