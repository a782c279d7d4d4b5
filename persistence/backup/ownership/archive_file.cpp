#include "persistence/backup/ownership/archive_file.hpp"

#include <sys/stat.h>

#include <cerrno>
#include <fstream>
#include <string>

#include "base/crc32c.hpp"
#include "base/stored_number.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/store/file_io.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::backup {

namespace {

constexpr std::size_t checksum_bytes = 4;

/// Differs for two directories that can be in use at the same time, and stays when a snapshot is put in the place of the directory.
/// Containers use the same paths, so the place is the mounted volume and the path inside it.
std::uint32_t place_of(const std::filesystem::path& data_dir) {
  std::string boot_id;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot_id;
  std::error_code ignored;
  const auto path = std::filesystem::canonical(data_dir, ignored);
  struct stat volume {};
  if (::stat(path.c_str(), &volume) != 0) persistence::fail_file(data_dir, "stat", errno);
  auto root = path;
  while (root.has_relative_path()) {
    struct stat parent {};
    if (::stat(root.parent_path().c_str(), &parent) != 0 || parent.st_dev != volume.st_dev) break;
    root = root.parent_path();
    volume = parent;
  }
  return persistence::crc32c(boot_id + " " + std::to_string(volume.st_dev) + " " + std::to_string(volume.st_ino) + " " +
                             path.lexically_relative(root).string());
}

}  // namespace

saved_record record_of_repository(std::uint64_t id, std::uint32_t location) {
  saved_record saved;
  saved.record.state.repository_id = id;
  saved.record.state.location = location;
  return saved;
}

saved_record read_archive_file(const std::filesystem::path& data_dir) {
  const auto files = persistence::read_directory(data_dir);
  if (!*files.archive) return {};
  const auto& bytes = **files.archive;
  const auto message = std::string_view(bytes).substr(0, bytes.size() - checksum_bytes);
  if (bytes.size() <= checksum_bytes || !bytes.ends_with(persistence::stored_form(persistence::crc32c(message))))
    throw persistence::storage_error((data_dir / persistence::archive_file).string() + ": wrong checksum");
  auto saved = decode_saved_record(shared_bytes::copy_of(message));
  if (saved.place != place_of(data_dir)) saved.record.state.lease_token = 0;
  if (saved.timeline == *files.mark) return saved;
  return record_of_repository(saved.record.state.repository_id, saved.record.state.location);
}

void write_archive_file(const std::filesystem::path& data_dir, saved_record saved) {
  saved.timeline = persistence::read_directory(data_dir).mark->text();
  saved.place = place_of(data_dir);
  const auto message = encode(saved);
  persistence::system_medium().replace(
      data_dir / persistence::archive_file,
      std::string(message.view()) + persistence::stored_form(persistence::crc32c(message.view())));
}

}  // namespace troupe::backup
