#include "persistence/log/members_row.hpp"

#include <cstring>

#include "base/crc32c.hpp"

namespace troupe::persistence {

namespace {
constexpr std::size_t header_bytes = 24;
}

std::string encode_members(const std::vector<zab::kept_members>& list) {
  std::string out;
  for (const auto& one : list) {
    const auto begin = out.size();
    const std::uint64_t length = one.record.payload.size();
    out.resize(begin + header_bytes);
    out[begin + 4] = one.committed ? '\1' : '\0';
    std::memcpy(out.data() + begin + 8, &one.record.zxid, 8);
    std::memcpy(out.data() + begin + 16, &length, 8);
    out += one.record.payload.view();
    const auto crc = crc32c(std::string_view(out).substr(begin + 4));
    std::memcpy(out.data() + begin, &crc, 4);
  }
  return out;
}

std::optional<std::vector<zab::kept_members>> decode_members(std::string_view row) {
  std::vector<zab::kept_members> out;
  while (!row.empty()) {
    if (row.size() < header_bytes) return std::nullopt;
    std::uint32_t crc = 0;
    std::uint64_t length = 0;
    zab::kept_members one;
    std::memcpy(&crc, row.data(), 4);
    std::memcpy(&one.record.zxid, row.data() + 8, 8);
    std::memcpy(&length, row.data() + 16, 8);
    if (length > row.size() - header_bytes) return std::nullopt;
    if (crc != crc32c(row.substr(4, header_bytes - 4 + length))) return std::nullopt;
    one.committed = row[4] != '\0';
    one.record.payload = shared_bytes::copy_of(row.substr(header_bytes, length));
    out.push_back(std::move(one));
    row.remove_prefix(header_bytes + length);
  }
  return out;
}

}  // namespace troupe::persistence
