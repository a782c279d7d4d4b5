#include "persistence/backup/operations/local_directories.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "persistence/backup/ownership/archive_file.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::backup {

archive_state local_directories::read_archive_state(const std::filesystem::path& data) {
  return read_archive_file(data).record.state;
}

void local_directories::record_repository(const std::filesystem::path& data, std::uint64_t id, std::uint32_t location) {
  write_archive_file(data, record_of_repository(id, location));
  persistence::system_volume().give_to_owner(data / persistence::archive_file);
}

persistence::medium& local_directories::medium_of(const std::filesystem::path&) { return persistence::system_medium(); }

node_files local_directories::open_node(const std::filesystem::path& data) { return persistence::require_data(data); }

void local_directories::sync_journal(const std::filesystem::path& data) {
  const auto name = data / "log" / "journal";
  const auto journal = persistence::open_file(name, O_RDONLY, true);
  // A read-only file system has nothing to sync.
  if (journal && ::fdatasync(journal.get()) != 0 && errno != EROFS && errno != EINVAL)
    persistence::fail_file(name, "sync", errno);
}

std::unique_ptr<persistence::survivors> local_directories::open_survivors(
    const std::vector<std::filesystem::path>& data, const progress& told) {
  return std::make_unique<persistence::survivors>(data, told);
}

std::filesystem::path local_directories::canonical(const std::filesystem::path& data) {
  return std::filesystem::canonical(data);
}

void local_directories::require_usable(const std::filesystem::path& data, bool replace) {
  if (!replace) return persistence::require_foundable(data);
  persistence::require_replaceable(data);
}

std::filesystem::path local_directories::create(const persistence::founding& to, const checkpoint_writer& fill) {
  return persistence::found_directory(to, fill);
}

}  // namespace troupe::backup
