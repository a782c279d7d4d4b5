#include "tools/commands/data/node_placement.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <iostream>
#include <utility>

#include "actors/config/service_paths.hpp"
#include "cluster/status/commands.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/store/file_io.hpp"
#include "persistence/store/moving.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

namespace {

std::string first_containing(const std::filesystem::path& path, std::initializer_list<const char*> folders) {
  for (const auto* folder : folders)
    if (is_within(without_links(path), folder) || is_within(path, folder)) return folder;
  return {};
}

/// A new file system has lost+found.
bool is_unused_folder(const std::filesystem::path& folder) {
  const auto is_of_file_system = [](const auto& entry) { return entry.path().filename() == "lost+found"; };
  return !std::filesystem::exists(folder) || std::all_of(std::filesystem::directory_iterator(folder),
                                                         std::filesystem::directory_iterator(), is_of_file_system);
}

bool belongs_to_root(const std::filesystem::path& path, int flags) {
  struct stat found {};
  return ::fstatat(AT_FDCWD, path.c_str(), &found, flags) == 0 && found.st_uid == 0;
}

void make_private_folder(const std::filesystem::path& folder, const std::filesystem::path& model) {
  std::filesystem::create_directories(folder);
  std::filesystem::permissions(folder, std::filesystem::perms::owner_all);
  persistence::inherit_owner(folder, model);
  persistence::sync_directory(folder.parent_path());
}

/// Links are copied as links.
void copy_folder_content(const std::filesystem::path& from, const std::filesystem::path& to) {
  for (const auto& entry : std::filesystem::directory_iterator(from)) {
    const auto name = entry.path().filename();
    if (name == "lock" || name == "lost+found") continue;
    if (entry.is_symlink()) {
      std::filesystem::copy_symlink(entry.path(), to / name);
    } else if (entry.is_directory()) {
      make_private_folder(to / name, to);
      copy_folder_content(entry.path(), to / name);
    } else if (entry.is_regular_file()) {
      persistence::copy_durably(entry.path(), to / name);
      persistence::inherit_owner(to / name, to);
    }
  }
  persistence::sync_directory(to);
}

/// `to` is unused, and stays so if the copy fails, so that the command can be repeated.
void copy_into_unused(const std::filesystem::path& from, const std::filesystem::path& to) try {
  copy_folder_content(from, to);
} catch (...) {
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(to, ignored))
    if (entry.path().filename() != "lost+found") std::filesystem::remove_all(entry.path(), ignored);
  throw;
}

/// ZooKeeper's automation may have changed the owner through the link of release 0.8. Files that root owns keep their owner.
void take_back_files(const std::filesystem::path& folder, const std::filesystem::path& model) {
  if (!std::filesystem::is_directory(folder) || belongs_to_root(folder, 0)) return;
  persistence::inherit_owner(without_links(folder), model);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder))
    if (!belongs_to_root(entry.path(), AT_SYMLINK_NOFOLLOW)) persistence::inherit_owner(entry.path(), model);
}

std::string device_of(const std::filesystem::path& path) { return mount_of(without_links(path), read_mounts()).device; }

}  // namespace

bool is_hidden_by_unit(const std::filesystem::path& path) {
  return !first_containing(path, {"/home", "/root", "/run/user"}).empty();
}

node_placement::node_placement(zookeeper_folders folders, std::filesystem::path present_dir, bool is_for_service)
    : folders_(std::move(folders)), is_for_service_(is_for_service), present_dir_(std::move(present_dir)) {
  data_dir_ = present_dir_;
  if (std::filesystem::is_symlink(present_dir_ / "log")) present_log_link_ = without_links(present_dir_ / "log");
  log_link_ = present_log_link_;
}

std::string node_placement::objection_to(const std::filesystem::path& path) const {
  if (const auto folder = folders_.containing(path); !folder.empty())
    return folder.string() +
           " belongs to ZooKeeper, so a purge of its package or a change of owner would harm the node";
  const auto closed = first_containing(path, {"/home", "/root", "/run/user", "/usr", "/etc", "/boot", "/efi"});
  return is_for_service_ && !closed.empty() ? "systemd lets the service write nothing below " + closed : "";
}

void node_placement::choose_data_dir(const std::filesystem::path& directory) {
  if (const auto objection = objection_to(directory); !objection.empty())
    throw usage_error("data-dir " + directory.string() + ": " + objection + "; choose another directory");
  if (directory != present_dir_ && !is_unused_folder(directory) && !is_unused_folder(present_dir_))
    throw usage_error(directory.string() + ": is not empty, so the node's data cannot move there from " +
                      present_dir_.string() + "; empty it, or choose another directory with --set=data-dir=DIR");
  if (directory != present_dir_ && is_within(without_links(directory), without_links(present_dir_)))
    throw usage_error("data-dir " + directory.string() + ": is inside the present data directory " +
                      present_dir_.string() + "; choose a directory outside it");
  data_dir_ = directory;
}

void node_placement::choose_log_dir(const std::filesystem::path& directory) {
  const auto resolved = without_links(directory);
  const auto fail = [&](const std::string& why) { throw usage_error("--log-dir=" + directory.string() + ": " + why); };
  if (!std::filesystem::is_symlink(data_dir_ / "log") && persistence::stays_in_place(data_dir_ / "log"))
    fail("a disk is mounted at " + (data_dir_ / "log").string() + " already; leave out the option");
  if (directory == data_dir_ / "log" || resolved == without_links(data_dir_) / "log") return log_link_.clear();
  if (const auto objection = objection_to(directory); !objection.empty())
    fail(objection + "; choose another directory");
  if (is_within(resolved, without_links(data_dir_)))
    fail("is in the data directory; choose a directory on another disk");
  if (!std::filesystem::is_directory(resolved.parent_path()))
    fail(resolved.parent_path().string() + " does not exist; mount the disk, or create that directory");
  if (resolved != present_log_link_ && !is_unused_folder(resolved))
    fail("is not empty; empty it, or name a new folder");
  log_link_ = resolved;
}

void node_placement::leave_unsafe_places() {
  if (!objection_to(data_dir_).empty()) choose_data_dir(service_paths::inner_data_dir);
  if (!log_link_.empty() && !objection_to(log_link_).empty()) log_link_.clear();
  if (const auto objection = objection_to(data_dir_ / "log"); present_log_link_.empty() && !objection.empty())
    throw usage_error((data_dir_ / "log").string() + ": " + objection + "; unmount it, and use --log-dir=DIR");
}

void node_placement::print_moves() const {
  const auto reason = [&](const std::filesystem::path& place) {
    const auto objection = objection_to(place);
    return objection.empty() ? ".\n" : ", because " + objection + ".\n";
  };
  if (data_dir_ != present_dir_ && !is_unused_folder(present_dir_))
    std::cout << "  - Move the node's data from " << present_dir_.string() << " to " << data_dir_.string()
              << reason(present_dir_);
  if (log_link_ == present_log_link_) return;
  std::cout << "  - Keep the transaction log in " << log_dir().string();
  if (present_log_link_.empty())
    std::cout << ".\n";
  else
    std::cout << " instead of " << present_log_link_.string() << reason(present_log_link_);
}

std::string node_placement::advice_for_disk(const std::filesystem::path& used, const std::string& option,
                                            const char* name) const {
  const auto mount_point = mount_of(without_links(used), read_mounts()).at;
  const auto folder = (mount_point == "/" ? "/var/lib" : mount_point) / name;
  const auto objection = objection_to(folder);
  if (objection.empty()) return "add " + option + status::shell_word(folder.string()) + ".\n";
  return "first mount that disk at a place of its own, such as /mnt/disk, with ZooKeeper's files in a folder of it. "
         "Then add " +
         option + "/mnt/disk/" + name + ". It is now mounted at " + mount_point.string() + ", and " + objection + ".\n";
}

void node_placement::print_disk_advice(const std::filesystem::path& zookeeper_data,
                                       const std::filesystem::path& zookeeper_log) const {
  if (const auto objection = objection_to(data_dir_); !objection.empty())
    std::cout << "  - The node's data will be in an unsafe place: " << objection
              << ". To choose another, give --set=data-dir=DIR to this command and to the node.\n";
  if (is_for_service_ && device_of(zookeeper_data) != device_of(data_dir_))
    std::cout << "  - The data will not be on the disk of dataDir. To keep it there, "
              << advice_for_disk(zookeeper_data, "--set=data-dir=", "troupe");
  if (log_link_.empty() && device_of(zookeeper_log) != device_of(zookeeper_data) &&
      device_of(zookeeper_log) != device_of(data_dir_))
    std::cout << "  - The transaction log will not be on the disk of dataLogDir. To keep it there, "
              << advice_for_disk(zookeeper_log, "--log-dir=", "troupe-log");
}

/// One rename replaces the folder or the link, so the node has a complete log after a crash at any point.
void node_placement::replace_log() const {
  const auto log = data_dir_ / "log";
  const auto staged = data_dir_ / "log.moving";
  const auto& folder = log_link_.empty() ? staged : log_link_;
  // A link of the service's user must not make root copy its own files for that user.
  if (belongs_to_root(log, 0) && !belongs_to_root(data_dir_, 0) && !is_unused_folder(log))
    throw usage_error(without_links(log).string() +
                      ": belongs to root; if it is the node's log, give it to the node's user");
  std::filesystem::remove_all(staged);
  make_private_folder(folder, data_dir_);
  if (std::filesystem::is_directory(log)) copy_into_unused(log, folder);
  if (!log_link_.empty()) std::filesystem::create_directory_symlink(log_link_, staged);
  const bool exchanges = std::filesystem::exists(std::filesystem::symlink_status(log));
  if (::renameat2(AT_FDCWD, staged.c_str(), AT_FDCWD, log.c_str(), exchanges ? RENAME_EXCHANGE : 0) != 0)
    persistence::fail_file(log, "be replaced", errno);
  persistence::sync_directory(data_dir_);
  std::filesystem::remove_all(staged);
  if (!present_log_link_.empty() && !is_unused_folder(present_log_link_))
    std::cout << "The node no longer uses " << present_log_link_.string() << ". Delete it once the node serves.\n";
}

std::shared_ptr<void> node_placement::apply(const std::filesystem::path& model) const {
  const auto found = persistence::read_directory(present_dir_);
  auto lock = changes_anything() && found.has_files_of_a_node() ? persistence::lock_directory(present_dir_) : nullptr;
  if (is_for_service_ || !std::filesystem::exists(data_dir_)) make_private_folder(without_links(data_dir_), model);
  if (data_dir_ != present_dir_ && !is_unused_folder(present_dir_)) copy_into_unused(present_dir_, data_dir_);
  if (log_link_ != present_log_link_) replace_log();
  // The node would take its moved files for a copy, which may lack what it has acknowledged.
  const auto original = data_dir_ / persistence::original_file;
  if (changes_anything() && std::filesystem::exists(original) && !*found.is_copy) {
    persistence::mark_original(data_dir_);
    persistence::inherit_owner(original, data_dir_);
  }
  if (!is_for_service_) return lock;
  take_back_files(data_dir_, model);
  if (persistence::read_directory(data_dir_).has_log) take_back_files(log_dir(), model);
  return lock;
}

void node_placement::retire_present_dir() const {
  if (data_dir_ == present_dir_ || is_unused_folder(present_dir_)) return;
  auto retired = present_dir_.string() + ".moved";
  std::error_code is_mount_point;
  std::filesystem::rename(present_dir_, retired, is_mount_point);
  if (is_mount_point) retired = present_dir_.string();
  std::cout << "The node no longer uses the files in " << retired << ". Delete them once the node serves.\n";
}

}  // namespace troupe::tools
