#pragma once
/// What may be trimmed of a log: places where it ended once, with how much was appended until then.

#include <cstdint>
#include <deque>
#include <limits>

#include "persistence/store/log_store.hpp"

namespace troupe::persistence {

/// What a log keeps behind the checkpoint, for nodes that lag: the lesser of the two.
struct log_retention {
  std::uint64_t records = 100'000;
  std::uint64_t bytes = std::uint64_t{1} << 30;
  std::uint64_t step = 256;  ///< records: the log keeps at most so many more, or a 64th of the bytes
  /// The log's share of its volume. It lowers `bytes`, except for records that the backups still lack.
  std::uint64_t share_bytes = std::numeric_limits<std::uint64_t>::max();
  bool is_archived = false;  ///< backups may hold records back
};

class log_marks {
 public:
  /// What former lives have left counts too: a node that is started anew before it has written as much as is retained would
  /// never trim.
  log_marks(log_retention, const log_store&);

  /// One write: these records are on disk.
  void appended(const log_records&);
  void truncated(zxid_t last);
  void cleared() { marks_.clear(); }

  /// The record up to which the log may be trimmed now, never past the checkpoint; 0: none. `all`: nothing is retained.
  /// What is behind `backed_up` stays however many records it is, but not beyond the retained bytes.
  zxid_t trim(zxid_t checkpoint, bool all, zxid_t backed_up = std::numeric_limits<zxid_t>::max());

  std::int64_t records() const { return records_; }  ///< appended in this life
  std::int64_t bytes() const { return bytes_; }

 private:
  struct mark {
    std::int64_t records, bytes;  ///< appended in this life until then; below 0: in a former one
    zxid_t zxid;
  };
  std::int64_t retained_records_, retained_bytes_, share_bytes_, step_records_, step_bytes_;
  std::deque<mark> marks_;
  std::int64_t records_ = 0, bytes_ = 0;
};

}  // namespace troupe::persistence
