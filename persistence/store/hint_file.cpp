#include "persistence/store/hint_file.hpp"

#include "base/crc32c.hpp"
#include "base/stored_number.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t hint_crc_bytes = sizeof(std::uint32_t);
constexpr std::size_t hint_header_bytes = hint_crc_bytes + sizeof(std::uint16_t);
constexpr std::size_t max_hint_bytes = 4096;

}  // namespace

void write_hint(file& to, const std::string& content) {
  const auto rest = stored_form(static_cast<std::uint16_t>(content.size())) + content;
  to.write_at(stored_form(crc32c(rest)) + rest, 0);
}

std::string read_hint(const std::filesystem::path& name, medium& on) {
  const auto from = on.open(name, medium::mode::read);
  const auto bytes = from ? from->read_at(max_hint_bytes, 0) : std::string();
  if (bytes.size() < hint_header_bytes) return {};
  const auto length = number_at<std::uint16_t>(bytes, hint_crc_bytes);
  const auto rest = std::string_view(bytes).substr(hint_crc_bytes, sizeof length + length);
  if (crc32c(rest) != number_at<std::uint32_t>(bytes, 0)) return {};
  return std::string(rest.substr(sizeof length));
}

}  // namespace troupe::persistence
