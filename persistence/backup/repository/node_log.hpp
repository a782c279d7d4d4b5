#pragma once
/// The log of a node that runs, read beside it.

#include <filesystem>
#include <functional>
#include <mutex>
#include <optional>

#include "persistence/directory/founding.hpp"
#include "persistence/lmdb/read_only_medium.hpp"
#include "persistence/log/lmdb_log.hpp"

namespace troupe::backup {

/// What is read or compressed at a time beside a node that serves: less work than a write is.
inline constexpr std::size_t gentle_step_bytes = std::size_t{16} << 10;

/// The data directory of a node, and how it is read without a change to it.
struct node_files {
  // NOLINTNEXTLINE(google-explicit-constructor): a directory is all that most know
  node_files(std::filesystem::path directory, persistence::medium& m = persistence::reading_beside_a_node())
      : data(std::move(directory)), on(&m) {}
  std::filesystem::path data;
  persistence::medium* on;
  bool gently = false;  ///< by one thread, in steps that are shorter than a write takes
  /// Needed if several threads read the log, because LMDB must not be open twice in one process.
  std::recursive_mutex* log_mutex = nullptr;
};

/// When the leader made a transaction, since 1970.
std::int64_t time_of(const log_record&);

class node_log {
 public:
  explicit node_log(const node_files&);
  /// The node copies another one's state: what it has applied and what is in its log don't belong together until it is done.
  bool is_replaced() const { return log_.unfinished_install() != 0; }
  /// Hands over every record behind `after` up to `upto`, verified, oldest first, until `f` returns false. False, before the
  /// first one: `after` is not in the log. It was trimmed, or is of another history.
  bool read(zxid_t after, zxid_t upto, const std::function<bool(const log_record&)>& f);
  /// Nothing: it is not in the log.
  std::optional<log_record> record_at(zxid_t);
  /// It begins before this zxid and ends behind it.
  bool spans(zxid_t zxid) const { return log_.state().base < zxid && zxid < log_.state().last; }
  epoch_t epoch() const { return log_.state().accepted_epoch; }
  /// The space in the log's file that new records can take.
  std::uint64_t reusable_bytes() { return log_.reusable_bytes(); }
  /// The last record, committed or not.
  zxid_t last();
  /// Of a stopped node, whose tree had `applied` and may have been ahead of its disk.
  zxid_t last_committed(zxid_t applied);
  /// True if no other node has a say, so that every durable record is committed.
  bool decides_alone() const;
  /// The id is 0 in an ensemble whose founding record is not committed, as below feature level 5.
  persistence::lineage lineage_at(zxid_t committed) const;

 private:
  std::unique_lock<std::recursive_mutex> lock_;
  std::filesystem::path data_;
  std::filesystem::path journal_;
  persistence::medium* on_;
  persistence::lmdb_log log_;
};

}  // namespace troupe::backup
