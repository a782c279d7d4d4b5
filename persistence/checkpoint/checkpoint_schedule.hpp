#pragma once
/// When a checkpoint of the tree is to begin: one at a time, and only if something was applied since the last one began.

#include <algorithm>
#include <cstdint>
#include <optional>

#include "persistence/store/log_store.hpp"

namespace troupe::persistence {

/// It is due when any of these has been reached. Without a bound in bytes a few large values, set again and again, would
/// fill a disk with log that nothing may trim yet.
struct checkpoint_limits {
  std::uint64_t transactions = 100'000;
  std::uint64_t bytes = std::uint64_t{64} << 20;  ///< of log
  std::size_t entries = 20'000;                   ///< that changed
  /// Bytes by which the tree has grown. New data are written once whenever it is, and in small pieces they do not keep the disk
  /// from the log.
  std::uint64_t growth = UINT64_MAX;
  /// A checkpoint of scattered changes may wait beyond the first three limits, up to these two (dense_checkpoint.hpp).
  std::uint64_t max_transactions = 0;
  std::uint64_t max_bytes = 0;
};

class checkpoint_schedule {
 public:
  explicit checkpoint_schedule(checkpoint_limits l) : limits_(l) {}

  void applied(const log_records& records) {
    transactions_ += records.size();
    for (auto& r : records) {
      bytes_ += stored_bytes(r);
      has_large_record_ |= stored_bytes(r) / 4 >= limits_.growth;
    }
  }
  /// While the disk is low on space this is said again and again, each time for one checkpoint at once: until there is one,
  /// the log may not be trimmed. `free`: what the checkpoint may take.
  void on_space(bool low, std::uint64_t free) { wanted_ = low, free_ = free; }
  std::uint64_t log_bytes() const { return bytes_; }  ///< since the last checkpoint or part began
  /// Checkpoints then begin at half of the limits on bytes and entries, so that they fit into a smaller part (part_limit.hpp).
  void set_memory_short(bool is_short) { divisor_ = is_short ? 2 : 1; }
  void written() { under_way_ = false; }
  /// What has just begun is only a part: the next part is due when this one is written.
  void continues() { unfinished_ = true; }
  /// Another database took the place of the one that was to be written.
  void replaced() {
    under_way_ = false;
    unfinished_ = false;
    transactions_ = bytes_ = 0;
    data_bytes_.reset();
    most_data_bytes_ = 0;
  }

  /// True: one begins now, and is under way until `written`. `entries`: that have changed; `data_bytes`: of all there are.
  /// `dense_bytes`: what a dense checkpoint would write, or 0. It waits until the transaction log has grown by twice as much.
  bool begins(std::size_t entries, std::uint64_t data_bytes, std::uint64_t dense_bytes = 0) {
    data_bytes_ = std::min(data_bytes_.value_or(data_bytes), data_bytes);
    most_data_bytes_ = std::max(most_data_bytes_, data_bytes);
    if (under_way_ || (transactions_ == 0 && !unfinished_)) return false;
    // Values take whole pages, at most twice their size. A checkpoint that does not fit would end the node. However often
    // the same values were set, it holds each once.
    bool at_once = wanted_ && 2 * std::min(bytes_, data_bytes + bytes_around_entry * entries) <= free_;
    const bool has_grown = data_bytes - *data_bytes_ >= limits_.growth;
    // A node with less memory that can hold the present tree must be able to copy the checkpoint, and to replay the log after it.
    const bool is_oversized = has_large_record_ || (most_data_bytes_ - data_bytes) / 4 >= limits_.growth;
    const bool is_far = transactions_ >= limits_.transactions || bytes_ >= limits_.bytes / divisor_ ||
                        entries >= limits_.entries / divisor_;
    const bool waits =
        transactions_ < limits_.max_transactions && bytes_ < std::min(2 * dense_bytes, limits_.max_bytes);
    if (!at_once && !has_grown && !is_oversized && (!is_far || waits) && !unfinished_) return false;
    unfinished_ = false;
    data_bytes_ = data_bytes;
    most_data_bytes_ = data_bytes;
    has_large_record_ = false;
    under_way_ = true, wanted_ = false;
    transactions_ = bytes_ = 0;
    return true;
  }

 private:
  static constexpr std::uint64_t bytes_around_entry = 512;
  checkpoint_limits limits_;
  std::uint64_t transactions_ = 0, bytes_ = 0;  ///< applied since the last one began
  std::optional<std::uint64_t> data_bytes_;     ///< the least since then
  std::uint64_t most_data_bytes_ = 0;
  bool under_way_ = false, wanted_ = false;
  bool unfinished_ = false;
  bool has_large_record_ = false;
  std::uint64_t free_ = 0;
  std::size_t divisor_ = 1;
};

}  // namespace troupe::persistence
