#include "persistence/backup/repository/private_directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include "persistence/directory/set_aside.hpp"

namespace troupe::backup {

namespace fs = std::filesystem;

namespace {

/// The age protects a process on another machine, whose lock a network file system may not show.
bool is_abandoned(const fs::path& directory) {
  constexpr std::time_t day_s = 86'400;
  if (!directory.filename().string().starts_with(persistence::temporary_prefix)) return false;
  const unique_fd fd(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat found {};
  if (!fd || ::fstat(fd.get(), &found) != 0 || found.st_uid != ::geteuid()) return false;
  return std::time(nullptr) - found.st_mtime > day_s && ::flock(fd.get(), LOCK_EX | LOCK_NB) == 0;
}

void remove_abandoned(const fs::path& parent) {
  std::error_code unlisted;
  for (fs::directory_iterator at(parent, unlisted), end; !unlisted && at != end; at.increment(unlisted)) {
    std::error_code ignored;
    if (is_abandoned(at->path())) fs::remove_all(at->path(), ignored);
  }
}

}  // namespace

private_directory::~private_directory() {
  std::error_code ignored;
  if (!path_.empty()) fs::remove_all(path_, ignored);
}

const fs::path& private_directory::path() const {
  if (!path_.empty()) return path_;
  remove_abandoned(parent_);
  auto name = (parent_ / persistence::temporary_prefix).string() + "XXXXXX";
  if (::mkdtemp(name.data()) == nullptr) persistence::fail_file(parent_, "create a temporary directory", errno);
  path_ = name;
  lock_ = persistence::open_file(path_, O_RDONLY | O_DIRECTORY);
  ::flock(lock_.get(), LOCK_EX | LOCK_NB);  // Where locks fail, is_abandoned() is false too.
  return path_;
}

}  // namespace troupe::backup
