#include "persistence/directory/set_aside.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <string>
#include <vector>

#include "base/clock.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/founding.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace fs = std::filesystem;

namespace {

bool has_files_of_a_node(const fs::path& directory) {
  std::error_code ignored;
  return fs::exists(directory / "identity", ignored) || fs::exists(directory / "log" / "data.mdb", ignored) ||
         fs::exists(directory / "state" / "data.mdb", ignored);
}

/// The identity comes last, so that an interrupted move still leaves the directory of a node.
std::vector<std::string> names_to_set_aside(const fs::path& directory) {
  std::vector<std::string> names;
  for (const auto& entry : fs::directory_iterator(directory)) {
    auto name = entry.path().filename().string();
    if (name.starts_with(temporary_prefix)) continue;
    if (name != "lock" && name != "lost+found" && !name.starts_with(set_aside_prefix)) names.push_back(std::move(name));
  }
  std::stable_partition(names.begin(), names.end(), [](const std::string& name) { return name != "identity"; });
  return names;
}

fs::path make_aside_directory(const fs::path& directory) {
  auto aside = directory / (std::string(set_aside_prefix) + utc_text(system_clock_ms()));
  if (::mkdir(aside.c_str(), 0700) != 0) fail_file(aside, "create", errno);
  struct stat owner {};
  if (::geteuid() == 0 && ::stat(directory.c_str(), &owner) == 0 && owner.st_uid != 0 &&
      ::chown(aside.c_str(), owner.st_uid, owner.st_gid) != 0)
    fail_file(aside, "change its owner", errno);
  return aside;
}

void move_entry(const fs::path& from, const fs::path& to, const std::string& name) {
  if (::rename((from / name).c_str(), (to / name).c_str()) != 0)
    fail_file(from / name, "move to " + to.string(), errno);
}

}  // namespace

void require_replaceable(const fs::path& directory) {
  if (has_files_of_a_node(directory))
    lock_for_reading(directory);
  else
    require_foundable(directory);
}

fs::path replace_data(const fs::path& directory, const std::function<void()>& fill) {
  if (!has_files_of_a_node(directory)) {
    fill();
    return {};
  }
  auto lock = lock_for_reading(directory);
  const auto names = names_to_set_aside(directory);
  auto aside = make_aside_directory(directory);
  std::size_t moved = 0;
  try {
    for (; moved < names.size(); ++moved) move_entry(directory, aside, names[moved]);
    sync_directory(aside);
    sync_directory(directory);
    lock.reset();  // `fill` takes it for writing
    fill();
  } catch (...) {
    while (moved != 0) move_entry(aside, directory, names[--moved]);
    fs::remove(aside);
    sync_directory(directory);
    throw;
  }
  // The record of the start is not data, and the command that starts the node again needs it.
  if (fs::exists(aside / "last-start")) move_entry(aside, directory, "last-start");
  return aside;
}

}  // namespace troupe::persistence
