#include "persistence/store/moving.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <vector>

#include "persistence/directory/data_directory.hpp"
#include "persistence/store/new_file.hpp"

namespace troupe::persistence {

namespace fs = std::filesystem;

namespace {

std::vector<fs::path> regular_files_in(const fs::path& directory) {
  std::vector<fs::path> files;
  std::error_code failed;
  for (fs::directory_iterator at(directory, failed), end; !failed && at != end; at.increment(failed))
    if (!at->is_symlink() && at->is_regular_file()) files.push_back(at->path());
  if (failed) fail_file(directory, "read", failed.value());
  return files;
}

void move_regular_files(const fs::path& from, const fs::path& to) {
  const auto files = regular_files_in(from);
  if (!to.empty()) {
    make_directory(to);
    inherit_owner(to, to.parent_path());
    for (const auto& file : files) {
      copy_durably(file, to / file.filename());
      inherit_owner(to / file.filename(), file);
    }
  }
  for (const auto& file : files)
    if (::unlink(file.c_str()) != 0) fail_file(file, "remove", errno);
  sync_directory(from);
}

}  // namespace

void copy_durably(const fs::path& from, const fs::path& to) {
  const auto source = open_file(from, O_RDONLY | O_NOFOLLOW);
  new_file copy(to);
  for (;;) {
    const auto bytes = read_at(source, from, new_file::large_flushes, copy.size());
    if (bytes.empty()) break;
    copy.write(bytes);
  }
  copy.finish();
}

void move_path(const fs::path& from, const fs::path& to) {
  std::error_code failed;
  if (!fs::exists(fs::symlink_status(from, failed))) return;
  if (!to.empty()) make_directory(to.parent_path());
  if (stays_in_place(from)) return move_regular_files(from, to);
  if (stays_in_place(to)) {
    move_regular_files(from, to);
    return move_path(from, {});
  }
  fs::remove_all(to.empty() ? from : to, failed);
  if (!failed && !to.empty()) fs::rename(from, to, failed);
  if (failed) fail_file(from, to.empty() ? "remove" : "move away", failed.value());
  sync_directory(from.parent_path());
  if (!to.empty()) sync_directory(to.parent_path());
}

bool stays_in_place(const fs::path& path) {
  struct statx own {};
  struct statx parent {};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_BASIC_STATS, &own) != 0 || !S_ISDIR(own.stx_mode)) return false;
  if (::statx(AT_FDCWD, path.parent_path().c_str(), 0, STATX_BASIC_STATS, &parent) != 0) return false;
  // A link of the service user must not lead root to the files of another user.
  const bool is_own = ::geteuid() != 0 || own.stx_uid == parent.stx_uid ||
                      (own.stx_gid == parent.stx_gid && (own.stx_mode & S_IWGRP) != 0);
  if (fs::is_symlink(path)) return (path.filename() == "log" || path.filename() == "state") && is_own;
  return (own.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 || own.stx_dev_major != parent.stx_dev_major ||
         own.stx_dev_minor != parent.stx_dev_minor;
}

bool is_empty_store(const fs::path& path) {
  std::error_code ignored;
  return stays_in_place(path) ? regular_files_in(path).empty()
                              : fs::is_directory(fs::symlink_status(path, ignored)) && fs::is_empty(path, ignored);
}

void inherit_owner(const fs::path& made, const fs::path& model) {
  struct stat owner {};
  if (::geteuid() != 0 || ::stat(model.c_str(), &owner) != 0 || owner.st_uid == 0) return;
  if (::lchown(made.c_str(), owner.st_uid, owner.st_gid) != 0) fail_file(made, "change its owner", errno);
}

}  // namespace troupe::persistence
