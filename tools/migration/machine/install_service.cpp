#include "tools/migration/machine/install_service.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <ranges>

#include "persistence/store/file_io.hpp"
#include "persistence/store/moving.hpp"
#include "persistence/store/new_file.hpp"
#include "server/config/options_file.hpp"
#include "server/config/service_paths.hpp"
#include "tools/migration/machine/move_files.hpp"
#include "tools/migration/machine/records.hpp"

namespace troupe::migration {

namespace {

void write_service_file(const std::filesystem::path& file, const std::string& text, gid_t group, bool is_public) {
  const std::filesystem::path unfinished = file.string() + ".unfinished";
  std::filesystem::remove(unfinished);
  const unique_fd written(::open(unfinished.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!written || ::fchown(written.get(), ::geteuid(), group) != 0 ||
      ::fchmod(written.get(), is_public ? 0644 : 0640) != 0)
    persistence::fail_file(unfinished, "create", errno);
  persistence::write_at(written, unfinished, text, 0);
  persistence::sync_data(written, unfinished);
  if (const auto before = read_copied_file(file); before.error.empty() && before.text != text) {
    // A hard link keeps the owner and the group, so the node can read a file that is moved back.
    const auto kept = file.string() + ".before-migration";
    std::filesystem::remove(kept);
    std::filesystem::create_hard_link(file, kept);
  }
  std::filesystem::rename(unfinished, file);
  persistence::sync_directory(file.parent_path());
}

/// Without TROUPE_OPTIONS, the service reads node.conf.
void remove_service_options(gid_t group) {
  using std::filesystem::perms;
  const auto before = read_configuration_file(service_paths::options_file).text;
  auto text = before;
  for (const auto& variable : service_variables(before) | std::views::reverse)
    if (variable.name == "TROUPE_OPTIONS") text.erase(variable.begin, variable.size);
  if (text != before) {
    const auto permissions = std::filesystem::status(service_paths::options_file).permissions();
    write_service_file(service_paths::options_file, text, group, (permissions & perms::others_read) != perms::none);
  }
}

/// A node that somebody starts with ZooKeeper's zoo.cfg must not create an empty data directory there. A link would lead
/// ZooKeeper's automation into the node's data.
void place_marker(const std::filesystem::path& marker, const std::filesystem::path& data_dir) {
  if (!std::filesystem::is_directory(marker.parent_path()) || marker == data_dir) return;
  const bool is_link = std::filesystem::is_symlink(marker);
  if (!is_link && std::filesystem::is_directory(marker) && !std::filesystem::is_empty(marker)) return;
  std::filesystem::remove(marker);
  persistence::new_file file(marker);
  file.write(std::string("Troupe has replaced this server. Its configuration is in ") + service_paths::node_conf +
             ", and its data was put into " + data_dir.string() + ". It needs nothing in this directory.\n");
  file.finish();
  persistence::inherit_owner(marker, marker.parent_path());
}

}  // namespace

void install_service(const service_files& files, const node_placement& placed, const actors::service_user& user,
                     std::ostream& report) {
  // The node's other directories get the owner of this one.
  const std::filesystem::path home = service_paths::home;
  if (std::filesystem::create_directories(home)) std::filesystem::permissions(home, std::filesystem::perms::owner_all);
  if (::chown(home.c_str(), user.id, user.group) != 0) persistence::fail_file(home, "change its owner", errno);
  const auto lock = move_node_files(placed, home, true, report);

  const std::filesystem::path copies = service_paths::copied_secrets_dir;
  if (!files.copies.names().empty()) {
    std::filesystem::create_directory(copies);
    if (::lchown(copies.c_str(), 0, user.group) != 0 || ::chmod(copies.c_str(), 0750) != 0)
      persistence::fail_file(copies, "change its owner", errno);
  }
  for (const auto& [file, text] : files.copies.contents_in(copies)) write_service_file(file, text, user.group, false);
  write_service_file(service_paths::node_conf, files.copies.applied_to(files.draft, copies).text(), user.group,
                     !files.is_private);
  write_migration_record(files.record);
  remove_service_options(user.group);
  retire_present_dir(placed, report);
  place_marker(files.record.directories.front() / "troupe", placed.data_dir);
}

}  // namespace troupe::migration
