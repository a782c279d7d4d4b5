#include "server/config/zookeeper_folders.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "base/text.hpp"
#include "server/config/service_paths.hpp"

#include "server/config/configuration_source.hpp"

namespace troupe {
namespace {

/// The kernel writes a blank as \040.
std::string unescaped_mount_path(const std::string& text) {
  std::string path;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto code = text[at] == '\\' ? parse_integer<int>(text.substr(at + 1, 3), 8) : std::nullopt;
    path += code ? static_cast<char>(*code) : text[at];
    if (code) at += 3;
  }
  return path;
}

std::filesystem::path normal_absolute(const std::filesystem::path& path) {
  return (std::filesystem::absolute(path) / "").lexically_normal().parent_path();
}

/// A folder such as /etc or /opt is shared with other programs.
bool is_top_folder(const std::filesystem::path& folder) { return !folder.parent_path().has_relative_path(); }

uid_t owner_of_path(const std::filesystem::path& path) {
  struct stat found {};
  return ::stat(path.c_str(), &found) == 0 ? found.st_uid : 0;
}

}  // namespace

std::vector<mounted_folder> read_mounts(const std::filesystem::path& table) {
  std::ifstream lines(table);
  return parse_mounts(lines);
}

std::vector<mounted_folder> parse_mounts(std::istream& table) {
  std::vector<mounted_folder> mounts;
  for (std::string line; std::getline(table, line);) {
    // Only blanks separate the fields. The kernel does not escape all other white space in a path.
    enum field : std::uint8_t { device = 2, root, at, flags };
    if (const auto fields = split(line, ' '); fields.size() > flags)
      mounts.push_back({fields[device], unescaped_mount_path(fields[root]), unescaped_mount_path(fields[at]),
                        fields[flags].starts_with("ro")});
  }
  return mounts;
}

mounted_folder mount_of(const std::filesystem::path& path, const std::vector<mounted_folder>& mounts) {
  mounted_folder found{"", "/", "/"};
  for (const auto& mount : mounts)
    if (is_within(path, mount.at) && is_within(mount.at, found.at)) found = mount;
  return found;
}

bool is_within(const std::filesystem::path& path, const std::filesystem::path& folder) {
  return std::mismatch(folder.begin(), folder.end(), path.begin(), path.end()).first == folder.end();
}

std::filesystem::path without_links(const std::filesystem::path& path) {
  constexpr int max_links = 40;
  auto current = normal_absolute(path);
  for (int followed = 0; followed < max_links; ++followed) {
    std::error_code failed;
    if (auto resolved = std::filesystem::weakly_canonical(current, failed); !failed) current = std::move(resolved);
    const auto target = std::filesystem::read_symlink(current, failed);
    if (failed) break;
    current = normal_absolute(current.parent_path() / target);
  }
  return current;
}

std::string danger_of_release_0_8(const std::filesystem::path& zoo_cfg) {
  if (read_configuration_file(zoo_cfg).text.find("\n# Added by `troupe migrate in`.") == std::string::npos) return {};
  return "release 0.8 has migrated this machine, so a purge of ZooKeeper may delete the node's data, and the node may "
         "lack ZooKeeper's system properties. Stop the node, and run this with release 0.10.0: troupe migrate in "
         "--zoo-cfg=" +
         zoo_cfg.string();
}

zookeeper_folders::zookeeper_folders(const std::filesystem::path& zoo_cfg,
                                     const std::vector<std::filesystem::path>& directories,
                                     std::optional<uid_t> node_user, std::vector<mounted_folder> mounts)
    : mounts_(std::move(mounts)) {
  for (const auto* packaged : {"/var/lib/zookeeper", "/var/log/zookeeper", "/etc/zookeeper"}) add(packaged);
  for (const auto& directory : directories) add(directory);
  if (node_user && !directories.empty()) user_ = owner_of_path(directories.front());
  if (user_ == node_user) user_ = 0;
  if (zoo_cfg.empty()) return;
  const auto configuration = normal_absolute(zoo_cfg).parent_path();
  const auto installation = configuration.parent_path();
  if (!is_top_folder(configuration)) add(configuration);
  if (configuration.filename().string().starts_with("conf") && !is_top_folder(installation)) add(installation);
}

void zookeeper_folders::add(const std::filesystem::path& folder) {
  const auto named = normal_absolute(folder);
  if (named == service_paths::home || named == service_paths::configuration_dir) return;
  folders_.push_back(named);
  folders_.push_back(without_links(named));
}

/// A recursive deletion or change of owner reaches the files under any of these names.
std::vector<std::filesystem::path> zookeeper_folders::names_of(const std::filesystem::path& path) const {
  const auto resolved = without_links(path);
  std::vector names{normal_absolute(path), resolved};
  const auto own = mount_of(resolved, mounts_);
  const auto on_device = normal_absolute(own.root / resolved.lexically_relative(own.at));
  for (const auto& mount : mounts_)
    if (mount.device == own.device && is_within(on_device, mount.root))
      names.push_back(normal_absolute(mount.at / on_device.lexically_relative(mount.root)));
  return names;
}

std::filesystem::path zookeeper_folders::containing(const std::filesystem::path& path) const {
  const auto names = names_of(path);
  for (const auto& name : names)
    for (const auto& folder : folders_)
      if (is_within(name, folder)) return folder;
  // A recursive change of owner may have reached our own folder already, which does not make it ZooKeeper's.
  if (user_ == 0 || is_within(names[1], service_paths::home)) return {};
  std::filesystem::path topmost;
  for (auto part = names[1]; part.has_relative_path(); part = part.parent_path())
    if (owner_of_path(part) == user_) topmost = part;
  return topmost;
}

}  // namespace troupe
