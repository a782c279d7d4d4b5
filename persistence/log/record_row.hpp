#pragma once
/// A row of the log's table of records. It holds one record, or a batch of consecutive records of one epoch. Its key is the
/// zxid of its last record.
///
///   record   u32 crc32c of the rest, u32 payload length, u64 zxid, payload
///   batch    two or more records, a u16 offset for each, u32 count, u32 crc32c of key and count
///
/// Each record has its own checksum and offset, and the count also follows from the previous row. So a wrong byte in a value
/// corrupts at most one record, and nodes can still repair each other if each has lost another record of a batch.

#include <span>
#include <string>
#include <string_view>

#include "persistence/store/log_store.hpp"

namespace troupe::persistence {

inline constexpr std::size_t record_header_bytes = 16;

/// What is wrong with the stored record; empty: nothing.
std::string flaw_of(zxid_t, std::string_view value);

class record_row {
 public:
  /// One overflow page of LMDB. Larger values need adjacent free pages, and fragment the file.
  static constexpr std::size_t max_batch_bytes = 4096 - 16;

  /// The first of `records` that share a row: at least one.
  static std::span<const log_record> first_batch(std::span<const log_record> records);
  static std::size_t bytes_of(std::span<const log_record> batch);
  /// Writes bytes_of(batch) bytes.
  static void store(std::span<const log_record> batch, char* to);

  record_row() = default;
  record_row(std::uint64_t key, std::string_view value);

  /// False: the value is corrupt, and does not say how many records it has. It counts as one until follow() is called.
  bool knows_count() const { return knows_count_; }
  /// Takes the count from the zxid before this row, since a log has no gaps.
  void follow(std::uint64_t previous);

  std::size_t count() const { return count_; }
  std::uint64_t first() const { return key_ - (count_ - 1); }
  std::uint64_t last() const { return key_; }
  /// The stored record, unverified. `zxid` is between first() and last().
  std::string_view record(std::uint64_t zxid) const;

 private:
  std::uint64_t key_ = 0;
  std::string_view value_;
  std::size_t count_ = 1;
  bool knows_count_ = true;
};

}  // namespace troupe::persistence
