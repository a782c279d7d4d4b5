#include "tools/commands/data/local_export_site.hpp"

#include <pwd.h>
#include <sys/stat.h>

#include <cerrno>

#include "persistence/store/file_io.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/data/zookeeper_export.hpp"
#include "tools/migration/stopped_servers.hpp"

namespace troupe::tools {

namespace {

zookeeper::export_folders export_folders_of(const std::vector<std::filesystem::path>& directories) {
  if (directories.empty() || directories.size() > 2)
    throw usage_error(
        "migrate back: ZooKeeper's directories are unknown. Give this node's --zoo-cfg, or its --config-file with the "
        "key `zookeeper-dirs`: ZooKeeper's dataDir, and then its dataLogDir if it has one");
  return {directories.front(), directories.back()};
}

}  // namespace

local_export_site::local_export_site(const std::vector<std::filesystem::path>& directories)
    : folders_(export_folders_of(directories)) {}

void local_export_site::require_stopped() const {
  if (const auto pid = migration::find_server_process(folders_.data_dir() / "version-2"); !pid.empty())
    throw usage_error("process " + pid + " is a ZooKeeper server with the dataDir " + name() +
                      ": stop it, and run this command again");
}

std::string local_export_site::owner() const {
  const auto folder = folders_.model();
  struct stat found {};
  if (::stat(folder.c_str(), &found) != 0) persistence::fail_file(folder, "stat", errno);
  const auto* user = ::getpwuid(found.st_uid);
  return user != nullptr ? user->pw_name : std::to_string(found.st_uid);
}

void local_export_site::place(const zookeeper::export_mark& mark, const std::vector<std::string>& pages) {
  folders_.place(mark, [&](const std::filesystem::path& staging) {
    write_zookeeper_files(
        staging, mark.zxid, epoch_of(mark.zxid),
        [&](const auto& piece) { return zookeeper::write_snapshot(pages, piece); }, folders_.data_dir());
    require_stopped();
  });
}

void local_export_site::withdraw(const zookeeper::export_mark& mark) {
  require_stopped();
  folders_.withdraw(mark);
}

}  // namespace troupe::tools
