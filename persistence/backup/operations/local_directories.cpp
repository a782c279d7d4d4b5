#include "persistence/backup/operations/local_directories.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "persistence/backup/repository/base_names.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::backup {

namespace {

/// The repository would move to DIR/before-TIME with the node's files, and the operator is told to delete that directory.
void require_no_repository_inside(const std::filesystem::path& data) {
  std::error_code unlisted;
  for (std::filesystem::recursive_directory_iterator
           at(data, std::filesystem::directory_options::skip_permission_denied, unlisted),
       end;
       !unlisted && at != end; at.increment(unlisted)) {
    const auto name = at->path().filename().string();
    if (name.starts_with(persistence::set_aside_prefix)) at.disable_recursion_pending();
    if (!is_backup_name(name, ".backup")) continue;
    throw persistence::storage_error(data.string() + ": contains the backups in " + at->path().parent_path().string() +
                                     ", which would be set aside with the node's files. Nothing was changed; move the "
                                     "repository out of the data directory");
  }
}

}  // namespace

persistence::medium& local_directories::medium_of(const std::filesystem::path&) { return persistence::system_medium(); }

node_files local_directories::open_node(const std::filesystem::path& data) { return persistence::require_data(data); }

void local_directories::sync_journal(const std::filesystem::path& data) {
  const auto name = data / "log" / "journal";
  const auto journal = persistence::open_file(name, O_RDONLY, true);
  // A read-only file system has nothing to sync.
  if (journal && ::fdatasync(journal.get()) != 0 && errno != EROFS && errno != EINVAL)
    persistence::fail_file(name, "sync", errno);
}

bool local_directories::is_unclaimed(const std::filesystem::path& data) { return persistence::belongs_to_nobody(data); }

std::unique_ptr<persistence::survivors> local_directories::open_survivors(
    const std::vector<std::filesystem::path>& data, const progress& told) {
  return std::make_unique<persistence::survivors>(data, told);
}

std::filesystem::path local_directories::canonical(const std::filesystem::path& data) {
  return std::filesystem::canonical(data);
}

void local_directories::require_usable(const std::filesystem::path& data, bool replace) {
  if (!replace) return persistence::require_foundable(data);
  require_no_repository_inside(data);
  persistence::require_replaceable(data);
}

std::filesystem::path local_directories::create(const new_directory& to, const checkpoint_writer& fill) {
  const auto found = [&] {
    persistence::found_marked_directory(to.path, to.epoch, fill, to.among_others, to.accepted_epoch);
  };
  if (to.replace) return persistence::replace_data(to.path, found);
  found();
  return {};
}

}  // namespace troupe::backup
