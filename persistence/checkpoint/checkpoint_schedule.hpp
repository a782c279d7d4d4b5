#pragma once
/// When a checkpoint of the tree is to begin: one at a time, and only if something was applied since the last one began.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>

#include "cluster/health/disk_budget.hpp"
#include "persistence/store/log_store.hpp"
#include "persistence/store/replayed_log.hpp"

namespace troupe::persistence {

/// All bytes but `growth` and `page_bytes` are those of the transaction log since the last checkpoint.
struct checkpoint_limits {
  std::uint64_t max_transactions = UINT64_MAX;
  std::uint64_t max_bytes = UINT64_MAX;
  /// So many bytes, or so many changed entries, make a checkpoint that is cheap to take and to write in place.
  std::uint64_t bytes = std::uint64_t{32} << 20;
  std::size_t entries = 20'000;
  /// Bytes by which the tree has grown. New data is written once whenever that is, and in small pieces it does not keep the disk
  /// from the log.
  std::uint64_t growth = UINT64_MAX;
  std::size_t page_bytes = 4096;
};

class checkpoint_schedule {
 public:
  explicit checkpoint_schedule(checkpoint_limits l) : limits_(l) {}

  void applied(std::span<const log_record> records) {
    transactions_ += records.size();
    for (auto& r : records) {
      bytes_ += stored_bytes(r);
      has_large_record_ |= is_large(stored_bytes(r));
    }
  }
  void replayed(const replayed_log& log) {
    if (log.transactions == 0) return;
    transactions_ += log.transactions;
    bytes_ += log.bytes;
    has_large_record_ |= is_large(log.largest_record_bytes);
    least_tree_bytes_ = log.tree_bytes_before;
    note_tree_size(log.tree_bytes_before);
  }
  /// Call this before transactions are applied, or the first deletes after a start or a snapshot would go unnoticed.
  void note_tree_size(std::uint64_t tree_bytes) { most_tree_bytes_ = std::max(most_tree_bytes_, tree_bytes); }
  /// Each call with `is_wanted` gives one checkpoint at once, if that takes no more than `room_bytes`.
  void want(bool is_wanted, std::uint64_t room_bytes) {
    wanted_ = is_wanted;
    free_ = room_bytes;
  }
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
    least_tree_bytes_.reset();
    most_tree_bytes_ = 0;
  }

  /// True: one begins now, and is in progress until `written`. `entries`: that have changed. `room_bytes`: how many bytes of changes
  /// the memory and the disk can hold for a rewrite of the whole tree.
  bool begins(std::size_t entries, std::uint64_t tree_bytes, std::uint64_t room_bytes = 0) {
    least_tree_bytes_ = std::min(least_tree_bytes_.value_or(tree_bytes), tree_bytes);
    note_tree_size(tree_bytes);
    if (under_way_ || (transactions_ == 0 && !unfinished_)) return false;
    // A checkpoint that does not fit would end the node. However often the same values were set, it holds each once.
    const auto value_bytes = std::min(bytes_, tree_bytes + bytes_around_entry * entries);
    const bool at_once = wanted_ && health::disk_budget::has_room_for_early_checkpoint(free_, value_bytes);
    const auto grown_bytes = tree_bytes - *least_tree_bytes_;
    const bool has_mostly_grown = grown_bytes >= std::max(limits_.growth, bytes_ / max_log_per_new_byte);
    // A node with less memory that can hold the present tree must be able to copy the checkpoint, and to replay the log after it.
    const bool is_oversized = has_large_record_ || is_large(most_tree_bytes_ - tree_bytes);
    const bool is_far = transactions_ >= limits_.max_transactions ||
                        bytes_ >= std::min(limits_.max_bytes, distance_bytes(entries, tree_bytes, room_bytes));
    if (!at_once && !has_mostly_grown && !is_oversized && !is_far && !unfinished_) return false;
    unfinished_ = false;
    least_tree_bytes_ = tree_bytes;
    most_tree_bytes_ = tree_bytes;
    has_large_record_ = false;
    under_way_ = true, wanted_ = false;
    transactions_ = bytes_ = 0;
    return true;
  }

 private:
  static constexpr std::uint64_t bytes_around_entry = 512;
  /// A log that is more than three times the growth of the tree consists mostly of updates. Waiting then pays, because a later
  /// checkpoint writes each updated znode only once.
  static constexpr std::uint64_t max_log_per_new_byte = 3;
  /// A record or a shrinkage of this many times `growth` would not fit into the memory that a smaller node keeps free.
  static constexpr std::uint64_t large_growths = 4;
  /// Waiting makes a restart longer, so it must at least halve the bytes written.
  static constexpr double min_rewrite_gain = 2;

  bool is_large(std::uint64_t bytes) const { return bytes / large_growths >= limits_.growth; }

  /// LMDB writes a page for each scattered change. So many changes wait until the log has grown by the size of the tree, and the
  /// tree is then written once. They do not wait if there is so little room that this would not halve the bytes written.
  std::uint64_t distance_bytes(std::size_t entries, std::uint64_t tree_bytes, std::uint64_t room_bytes) const {
    if (entries < limits_.entries / divisor_) return limits_.bytes / divisor_;
    const auto distance = std::min({std::max(tree_bytes, limits_.bytes), room_bytes, limits_.max_bytes});
    const auto in_place_bytes =
        static_cast<double>(entries * limits_.page_bytes) *
        (static_cast<double>(distance) / static_cast<double>(std::max<std::uint64_t>(bytes_, 1)));
    return in_place_bytes >= min_rewrite_gain * static_cast<double>(tree_bytes) ? distance : 0;
  }

  checkpoint_limits limits_;
  std::uint64_t transactions_ = 0, bytes_ = 0;     ///< applied since the last one began
  std::optional<std::uint64_t> least_tree_bytes_;  ///< since then
  std::uint64_t most_tree_bytes_ = 0;
  bool under_way_ = false, wanted_ = false;
  bool unfinished_ = false;
  bool has_large_record_ = false;
  std::uint64_t free_ = 0;
  std::size_t divisor_ = 1;
};

}  // namespace troupe::persistence
