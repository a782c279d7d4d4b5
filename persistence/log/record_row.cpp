#include "persistence/log/record_row.hpp"

#include <algorithm>
#include <array>
#include <cstring>

#include "base/crc32c.hpp"
#include "base/stored_number.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t row_offset_bytes = 2;
constexpr std::size_t row_trailer_bytes = 8;

std::uint32_t seal_of_count(std::uint64_t key, std::uint64_t count) {
  const std::array sealed{key, count};
  return crc32c({reinterpret_cast<const char*>(sealed.data()), sizeof sealed});
}

std::size_t store_record(const log_record& record, char* to) {
  const auto length = static_cast<std::uint32_t>(record.payload.size());
  std::memcpy(to + 4, &length, 4);
  std::memcpy(to + 8, &record.zxid, 8);
  if (length != 0) std::memcpy(to + record_header_bytes, record.payload.data(), length);
  const auto size = record_header_bytes + length;
  const auto crc = crc32c({to + 4, size - 4});
  std::memcpy(to, &crc, 4);
  return size;
}

/// As many bytes as the header at `offset` claims, if the value has them.
std::string_view record_at_offset(std::string_view value, std::size_t offset) {
  if (offset + record_header_bytes > value.size()) return {};
  return value.substr(offset, record_header_bytes + number_at<std::uint32_t>(value, offset + 4));
}

/// How many records a row of this size and key can have.
std::size_t max_count_of(std::uint64_t key, std::size_t bytes) {
  if (bytes < row_trailer_bytes || bytes > record_row::max_batch_bytes) return 1;
  const auto fitting = (bytes - row_trailer_bytes) / (record_header_bytes + row_offset_bytes);
  return std::max<std::size_t>(1, std::min<std::size_t>(fitting, counter_of(static_cast<zxid_t>(key))));
}

}  // namespace

std::string flaw_of(zxid_t zxid, std::string_view value) {
  if (value.size() < record_header_bytes) return "is corrupt (too short)";
  if (number_at<std::uint32_t>(value, 4) != value.size() - record_header_bytes ||
      number_at<std::uint32_t>(value, 0) != crc32c(value.substr(4)))
    return "is corrupt (wrong checksum)";
  if (const auto own = number_at<zxid_t>(value, 8); own != zxid)
    return "is corrupt (it is the record of " + zxid_text(own) + ")";
  return {};
}

std::span<const log_record> record_row::first_batch(std::span<const log_record> records) {
  std::size_t bytes = row_trailer_bytes;
  std::size_t count = 0;
  for (const auto& record : records) {
    bytes += record_header_bytes + record.payload.size() + row_offset_bytes;
    if (count != 0 && (bytes > max_batch_bytes || epoch_of(record.zxid) != epoch_of(records.front().zxid))) break;
    ++count;
  }
  return records.first(count);
}

std::size_t record_row::bytes_of(std::span<const log_record> batch) {
  std::size_t bytes = batch.size() == 1 ? 0 : batch.size() * row_offset_bytes + row_trailer_bytes;
  for (const auto& record : batch) bytes += record_header_bytes + record.payload.size();
  return bytes;
}

void record_row::store(std::span<const log_record> batch, char* to) {
  auto* end = to;
  for (const auto& record : batch) end += store_record(record, end);
  if (batch.size() == 1) return;
  std::uint16_t offset = 0;
  for (const auto& record : batch) {
    std::memcpy(end, &offset, row_offset_bytes);
    end += row_offset_bytes;
    offset = static_cast<std::uint16_t>(offset + record_header_bytes + record.payload.size());
  }
  const std::array trailer{static_cast<std::uint32_t>(batch.size()),
                           seal_of_count(static_cast<std::uint64_t>(batch.back().zxid), batch.size())};
  std::memcpy(end, trailer.data(), row_trailer_bytes);
}

record_row::record_row(std::uint64_t key, std::string_view value) : key_(key), value_(value) {
  const auto max_count = max_count_of(key, value.size());
  if (max_count == 1) return;
  const bool looks_single = record_header_bytes + number_at<std::uint32_t>(value, 4) == value.size() &&
                            number_at<std::uint64_t>(value, 8) == key;
  if (looks_single) return;  // before the trailer, which a payload can imitate
  const auto count = number_at<std::uint32_t>(value, value.size() - row_trailer_bytes);
  knows_count_ = count >= 2 && count <= max_count &&
                 number_at<std::uint32_t>(value, value.size() - 4) == seal_of_count(key, count);
  if (knows_count_) count_ = count;
}

void record_row::follow(std::uint64_t previous) {
  if (previous < key_) count_ = std::min<std::size_t>(key_ - previous, max_count_of(key_, value_.size()));
}

std::string_view record_row::record(std::uint64_t zxid) const {
  if (count_ == 1) return value_;
  const auto entry = value_.size() - row_trailer_bytes - (key_ - zxid + 1) * row_offset_bytes;
  return record_at_offset(value_, number_at<std::uint16_t>(value_, entry));
}

}  // namespace troupe::persistence
