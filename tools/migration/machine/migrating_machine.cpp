#include "tools/migration/machine/migrating_machine.hpp"

#include <unistd.h>

#include <algorithm>

#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/store/moving.hpp"

namespace troupe::migration {

namespace {

constexpr auto migration_marker = "migrate-in";

}  // namespace

migrating_machine::migrating_machine(std::vector<std::filesystem::path> zookeeper_dirs, std::filesystem::path node_dir,
                                     std::ostream& report)
    : zookeeper_dirs_(std::move(zookeeper_dirs)),
      node_dir_(std::move(node_dir)),
      folders_(data_dir(), log_dir()),
      report_(report) {}

void migrating_machine::lock() {
  folders_.lock();
  persistence::adopt_next_data(node_dir_);
}

void migrating_machine::require_fenceable() const {
  for (const auto& directory : zookeeper_dirs_) {
    const auto folder = directory / "version-2";
    if (::access(directory.c_str(), W_OK | X_OK) != 0)
      throw refused(directory.string() +
                    ": is missing or not writable; mount it, and run this command as root, or as its owner");
    if (std::filesystem::is_symlink(folder) || persistence::stays_in_place(folder))
      throw refused(folder.string() + ": is a link or a mount point, and cannot be renamed; use `troupe import`");
  }
}

std::filesystem::path migrating_machine::place_fences(zxid_t last, const zookeeper::stored_epochs& epochs) const {
  auto kept = zookeeper::place_fence(data_dir(), last, epochs);
  // If both directories are the same, it has its fence by now.
  if (!zookeeper::read_fence(log_dir())) zookeeper::place_fence(log_dir(), last, epochs);
  return kept;
}

void migrating_machine::lift_fences() const {
  zookeeper::lift_fence(log_dir());
  zookeeper::lift_fence(data_dir());
}

machine_state migrating_machine::survey_zookeeper() const {
  machine_state now;
  now.zookeeper_dir = data_dir().string();
  now.node_dir = node_dir_.string();
  now.fence = zookeeper::read_fence(data_dir());
  now.was_interrupted = std::filesystem::exists(node_dir_ / persistence::unfinished_folder / migration_marker);
  if (now.fence) return now;
  now.exported = zookeeper::read_export_mark(data_dir());
  now.zookeeper_epoch = zookeeper::read_epochs(data_dir() / "version-2").current;
  now.newest_log = folders_.newest_log();
  return now;
}

machine_state migrating_machine::survey() const {
  auto now = survey_zookeeper();
  if (now.was_interrupted || !persistence::read_directory(node_dir_).has_log) return now;
  const persistence::stopped_directory data(node_dir_);
  now.node_zxid = data.last();
  now.node_epochs = {data.log_state().current_epoch, data.log_state().accepted_epoch};
  return now;
}

zookeeper::server_files migrating_machine::files_to_import(bool accepts_gaps) const {
  const auto folder_in = [](const std::filesystem::path& directory) {
    const auto fence = zookeeper::read_fence(directory);
    auto folder = fence ? fence->kept : directory / "version-2";
    if (!std::filesystem::is_directory(folder))
      throw refused(folder.string() +
                    ": does not exist, so ZooKeeper has not run with this zoo.cfg, or its disk is not mounted");
    return folder;
  };
  const auto folder = folder_in(data_dir());
  const auto log = folder_in(log_dir());
  const auto is_log = [](const std::filesystem::directory_entry& file) {
    return zookeeper::number_of(file.path().filename().string(), "log.").has_value();
  };
  // A server has no transaction log until the first write after an export, or after its first copy of the leader's data.
  const bool has_log =
      std::any_of(std::filesystem::directory_iterator(log), std::filesystem::directory_iterator(), is_log);
  return {folder, log, !has_log, accepts_gaps};
}

void migrating_machine::set_node_data_aside() const {
  const auto aside = persistence::replace_data(node_dir_, [](const std::filesystem::path&) {});
  if (!aside.empty()) report_ << "The node's earlier files are in " << aside.string() << ".\n";
}

std::filesystem::path migrating_machine::take_over(
    const own_import& data, const std::function<void(const persistence::founding&)>& write_stores,
    const std::function<void()>& confirm_stopped) const {
  const auto zxid = data.checkpoint.zxid;
  set_node_data_aside();
  if (zxid == 0) {
    confirm_stopped();
    return place_fences(0, {});
  }
  auto& disk = persistence::system_volume();
  std::filesystem::path kept;
  const auto write = [&](const std::filesystem::path& staged) {
    disk.replace(staged / migration_marker, "");
    write_stores({{.directory = staged}, data.epochs.current, false, data.epochs.accepted});
    if (data.has_other_voters) persistence::write_origin(staged, {.is_migrated = true}, disk);
    // The node refuses to start if somebody puts ZooKeeper's folder back, and ZooKeeper then writes.
    disk.replace(staged / persistence::zookeeper_zxid_file, std::to_string(folders_.newest_log()));
    confirm_stopped();
    kept = place_fences(zxid, data.epochs);
  };
  try {
    persistence::create_data(node_dir_, write, disk);
  } catch (...) {
    const auto found = persistence::read_directory(node_dir_);
    if (!found.has_files_of_a_node()) lift_fences();
    throw;
  }
  return kept;
}

void migrating_machine::cancel() const {
  auto& disk = persistence::system_volume();
  const auto unfinished = node_dir_ / persistence::unfinished_folder;
  {
    // This keeps the node from starting between the check and the marker.
    const auto reading = persistence::lock_for_reading(node_dir_);
    require_cancellable(survey());
    if (disk.has_directory(node_dir_)) {
      disk.make_owned_directory(node_dir_ / "staged");
      disk.replace(node_dir_ / "staged" / migration_marker, "");
      if (!disk.exists(unfinished / migration_marker)) disk.move(node_dir_ / "staged", unfinished);
    }
  }
  lift_fences();
  set_node_data_aside();
  // This file says that the service has replaced the server, and leads commands to its node.conf.
  if (const auto marker = data_dir() / "troupe"; std::filesystem::is_regular_file(marker))
    std::filesystem::remove(marker);
}

}  // namespace troupe::migration
