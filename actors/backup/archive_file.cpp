#include "actors/backup/archive_file.hpp"

#include <string>

#include "base/crc32c.hpp"
#include "persistence/directory/ensemble_mark.hpp"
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
  backup::saved_record only_id;
  only_id.record.state.repository_id = saved.record.state.repository_id;
  only_id.record.state.location = saved.record.state.location;
  return only_id;
}

void write_archive_file(const std::filesystem::path& data_dir, backup::saved_record saved) {
  saved.timeline = persistence::read_mark(data_dir);
  const auto message = backup::encode(saved);
  persistence::system_medium().replace(data_dir / archive_file_name,
                                       std::string(message.view()) + checksum_of(message.view()));
}

}  // namespace troupe::actors
