#pragma once
/// The folders that belong to a ZooKeeper installation. Its package deletes them at a purge, and its automation changes their owner,
/// so a node that replaces the server must need nothing in them.

#include <sys/types.h>

#include <filesystem>
#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

namespace troupe {

/// One line of /proc/self/mountinfo.
struct mounted_folder {
  std::string device;
  std::filesystem::path root;  ///< the folder of the file system that is mounted
  std::filesystem::path at;
  bool is_read_only = false;
};

std::vector<mounted_folder> read_mounts(const std::filesystem::path& table = "/proc/self/mountinfo");
std::vector<mounted_folder> parse_mounts(std::istream& table);
/// The mount that holds a path, which must have no links.
mounted_folder mount_of(const std::filesystem::path&, const std::vector<mounted_folder>&);

/// Compares the names, and follows no link. A folder is within itself.
bool is_within(const std::filesystem::path&, const std::filesystem::path& folder);
/// The absolute path without links, as far as this user can follow them. A link may lead to something that does not exist.
std::filesystem::path without_links(const std::filesystem::path&);

/// The risk and the remedy if the file is the copy of zoo.cfg that `troupe migrate in` of release 0.8 has made. Otherwise empty.
std::string danger_of_release_0_8(const std::filesystem::path& zoo_cfg);

class zookeeper_folders {
 public:
  /// `zoo_cfg` may be empty. `directories`: dataDir and dataLogDir. `node_user`: if another user owns dataDir, then all folders of
  /// that user count too, unless it is root. Without `node_user`, owners do not count.
  zookeeper_folders(const std::filesystem::path& zoo_cfg, const std::vector<std::filesystem::path>& directories,
                    std::optional<uid_t> node_user, std::vector<mounted_folder> mounts = read_mounts());

  /// The folder of ZooKeeper that contains this path, also by way of a link or a bind mount. Empty if there is none.
  std::filesystem::path containing(const std::filesystem::path&) const;

 private:
  void add(const std::filesystem::path& folder);
  std::vector<std::filesystem::path> names_of(const std::filesystem::path&) const;

  std::vector<mounted_folder> mounts_;
  std::vector<std::filesystem::path> folders_;
  uid_t user_ = 0;  ///< of ZooKeeper; 0: it has none of its own
};

}  // namespace troupe
