#include "tools/migration/import_directories.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "persistence/directory/founding.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::migration {

namespace {

bool paths_overlap(const std::filesystem::path& one, const std::filesystem::path& other) {
  const auto rest = std::mismatch(one.begin(), one.end(), other.begin(), other.end());
  return rest.first == one.end() || rest.second == other.end();
}

void require_creatable(const std::filesystem::path& directory) {
  auto existing = directory;
  while (!std::filesystem::exists(std::filesystem::symlink_status(existing))) existing = existing.parent_path();
  if (!std::filesystem::is_directory(existing)) persistence::fail_file(directory, "create", ENOTDIR);
  if (::access(existing.c_str(), W_OK | X_OK) != 0) persistence::fail_file(existing, "write", errno);
}

}  // namespace

void import_directories::add(const std::filesystem::path& directory) {
  if (directory.empty()) throw persistence::storage_error("--into is empty: name the data directory of a node");
  persistence::require_foundable(directory);
  auto path = std::filesystem::weakly_canonical(std::filesystem::absolute(directory));
  if (!path.has_filename()) path = path.parent_path();
  require_creatable(path);
  for (const auto& earlier : resolved_)
    if (paths_overlap(path, earlier))
      throw persistence::storage_error(directory.string() + ": overlaps " + earlier.string() +
                                       "; give each node a separate data directory");
  resolved_.push_back(std::move(path));
}

}  // namespace troupe::migration
