#include "actors/backup/archive_file.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "base/crc32c.hpp"
#include "persistence/directory/ensemble_mark.hpp"
#include "persistence/store/file_io.hpp"
#include "persistence/store/log_store.hpp"
#include "persistence/store/medium.hpp"

namespace troupe::actors {

namespace {

constexpr auto archive_file_name = "archive";
constexpr std::size_t longest_archive_file = 8192;
constexpr std::size_t checksum_bytes = 4;

std::string checksum_of(std::string_view message) {
  const auto sum = persistence::crc32c(message);
  return {reinterpret_cast<const char*>(&sum), checksum_bytes};
}

backup::saved_record record_of_repository(std::uint64_t id, std::uint32_t location) {
  backup::saved_record saved;
  saved.record.state.repository_id = id;
  saved.record.state.location = location;
  return saved;
}

}  // namespace

backup::saved_record read_archive_file(const std::filesystem::path& data_dir) {
  const auto name = data_dir / archive_file_name;
  const auto file = persistence::system_medium().open(name, persistence::medium::mode::read);
  if (!file) return {};
  const auto bytes = file->read_at(longest_archive_file, 0);
  const auto message = std::string_view(bytes).substr(0, bytes.size() - checksum_bytes);
  if (bytes.size() <= checksum_bytes || !bytes.ends_with(checksum_of(message)))
    throw persistence::storage_error(name.string() + ": wrong checksum");
  auto saved = backup::decode_saved_record(shared_bytes::copy_of(message));
  if (saved.timeline == persistence::read_mark(data_dir)) return saved;
  return record_of_repository(saved.record.state.repository_id, saved.record.state.location);
}

void write_archive_file(const std::filesystem::path& data_dir, backup::saved_record saved) {
  saved.timeline = persistence::read_mark(data_dir);
  const auto message = backup::encode(saved);
  persistence::system_medium().replace(data_dir / archive_file_name,
                                       std::string(message.view()) + checksum_of(message.view()));
}

void start_archive_file(const std::filesystem::path& data_dir, std::uint64_t repository_id, std::uint32_t location) {
  write_archive_file(data_dir, record_of_repository(repository_id, location));
  struct stat owner {};
  if (::geteuid() != 0 || ::stat(data_dir.c_str(), &owner) != 0 || owner.st_uid == 0) return;
  const auto name = data_dir / archive_file_name;
  if (::lchown(name.c_str(), owner.st_uid, owner.st_gid) != 0)
    persistence::fail_file(name, "give to the directory's owner", errno);
}

}  // namespace troupe::actors
