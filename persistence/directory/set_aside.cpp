#include "persistence/directory/set_aside.hpp"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <string>

#include "base/clock.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/founding.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/store/file_io.hpp"
#include "persistence/store/moving.hpp"

namespace troupe::persistence {

namespace fs = std::filesystem;

namespace {

constexpr auto staged_name = "staged";
constexpr auto next_name = "next";
constexpr auto arriving_name = "next.moving";
constexpr auto leaving_name = "before-next";

bool has_entry(const fs::path& directory, const fs::path& name) {
  std::error_code ignored;
  return fs::exists(directory / name, ignored);
}

/// All other files stay. The operator may keep the configuration, the server log or a repository in the directory.
constexpr std::array data_names{"log",        "state",         "identity", "members",        "history",    "restored",
                                "new",        "not-alone",     "resync",   "client-address", "archive",    "spool",
                                "mirror",     "mirror-source", "recopy",   "suspect",        "recovering", "damaged",
                                "unfinished", "last-order",    "fenced"};

/// True if only files of a node are there, such as after the loss of its stores. Any other directory may have a `log` too.
bool has_only_leftovers(const fs::path& directory) {
  bool found = false;
  std::error_code failed;
  for (fs::directory_iterator at(directory, failed), end; !failed && at != end; at.increment(failed)) {
    const auto name = at->path().filename().string();
    const auto is_in = [&](const auto& names) { return std::find(names.begin(), names.end(), name) != names.end(); };
    constexpr std::array others{
        "lock", "lost+found", "ballast", "last-start", "pause", "order", "kerberos-replay-cache", staged_name};
    if (is_in(others) || name.starts_with(set_aside_prefix) || name.starts_with(temporary_prefix)) continue;
    if (!is_in(data_names)) return false;
    if ((name != "log" && name != "state") || !is_empty_store(at->path())) found = true;
  }
  return found;
}

void move_data_entries(const fs::path& from, const fs::path& to) {
  for (const auto* name : data_names) move_path(from / name, to / name);
}

void make_subdirectory(const fs::path& path) {
  make_directory(path);
  inherit_owner(path, path.parent_path());
}

fs::path unused_aside_directory(const fs::path& directory) {
  for (auto time_ms = system_clock_ms();; ++time_ms) {
    const auto name = std::string(set_aside_prefix) + utc_text(time_ms);
    if (!has_entry(directory, name)) return directory / name;
  }
}

/// Makes an empty DIR/staged, which goes with the result.
std::shared_ptr<void> begin_staging(const fs::path& directory) {
  // DIR/lock is shared with commands that only read.
  auto lock = std::make_shared<unique_fd>(open_file(directory, O_RDONLY | O_DIRECTORY));
  if (::flock(lock->get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    throw storage_error(directory.string() + ": another restore or recovery is in progress; wait until it has ended");
  const auto staged = directory / staged_name;
  move_path(staged, {});
  make_subdirectory(staged);
  const auto remove_staged = [lock, staged](void*) {
    std::error_code ignored;
    fs::remove_all(staged, ignored);
  };
  return {lock.get(), remove_staged};
}

bool has_next_data(const fs::path& directory) {
  return has_entry(directory, next_name) || has_entry(directory, arriving_name);
}

}  // namespace

bool has_files_of_a_node(const fs::path& directory) {
  return has_entry(directory, "identity") || has_entry(directory, "log/data.mdb") ||
         has_entry(directory, "state/data.mdb") || has_next_data(directory);
}

void require_replaceable(const fs::path& directory) {
  if (has_files_of_a_node(directory) || has_only_leftovers(directory))
    lock_for_reading(directory);
  else
    require_foundable(directory);
}

bool is_half_replaced(const fs::path& directory) {
  return has_entry(directory, leaving_name) || has_entry(directory, arriving_name);
}

fs::path adopt_next_data(const fs::path& directory) {
  if (!has_next_data(directory)) return {};
  const auto lock = lock_directory(directory);
  inherit_owner(directory / "lock", directory);
  if (has_entry(directory, next_name)) {
    make_subdirectory(directory / leaving_name);
    move_data_entries(directory, directory / leaving_name);
    move_path(directory / next_name, directory / arriving_name);
  }
  const auto aside = unused_aside_directory(directory);
  move_path(directory / leaving_name, aside);
  move_data_entries(directory / arriving_name, directory);
  move_path(directory / arriving_name, {});
  return fs::exists(aside) ? aside : last_set_aside(directory);
}

fs::path replace_data(const fs::path& directory, const std::function<void(const fs::path&)>& fill) {
  adopt_next_data(directory);
  if (!has_files_of_a_node(directory) && !has_only_leftovers(directory)) {
    fill(directory);
    return {};
  }
  auto stopped = lock_for_reading(directory);
  const auto staging = begin_staging(directory);
  const auto staged = directory / staged_name;
  fill(staged);
  for (const auto& entry : fs::directory_iterator(staged)) inherit_owner(entry.path(), directory);
  move_path(staged, directory / next_name);
  stopped.reset();
  return adopt_next_data(directory);
}

fs::path last_set_aside(const fs::path& directory) {
  fs::path last;
  std::error_code failed;
  for (fs::directory_iterator at(directory, failed), end; !failed && at != end; at.increment(failed))
    if (at->path().filename().string().starts_with(set_aside_prefix) && at->path() > last) last = at->path();
  return last;
}

}  // namespace troupe::persistence
