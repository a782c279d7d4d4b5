#pragma once
/// Turns the sizes of a node's files and volumes into all decisions about disk space: warn, refuse, trim, checkpoint, compact, back up.
/// README.md has them as a table.
///
/// Each volume has a *reserve*. Client writes are refused when it is reached, and the node lives on it meanwhile: for deletes,
/// sessions, locks, checkpoints and compactions. A node that has no room left for locks stops serving.

#include <cstdint>

#include "cluster/health/node_health.hpp"

namespace troupe::health {

struct volume_space {
  std::uint64_t id = 0;  ///< equal for paths on one file system
  std::uint64_t capacity_bytes = unlimited;
  std::uint64_t free_bytes = unlimited;
  std::uint64_t free_inodes = unlimited;
};

/// The folders `log` and `state` may be on other file systems than the data directory.
struct volumes {
  volume_space data{};
  volume_space log{};
  volume_space checkpoint{};
  std::uint64_t log_file_bytes = 0;
  std::uint64_t checkpoint_file_bytes = 0;

  static volumes single(std::uint64_t free_bytes) {
    const volume_space one{.free_bytes = free_bytes};
    return {one, one, one};
  }
};

struct file_usage {
  std::uint64_t size_bytes = 0;
  std::uint64_t reusable_bytes = 0;  ///< free pages, which take new data only in this file

  std::uint64_t live_bytes() const { return size_bytes > reusable_bytes ? size_bytes - reusable_bytes : 0; }
};

struct disk_use {
  volumes on{};
  std::uint64_t log_reusable_bytes = 0;  ///< may be left 0 while disk_budget::is_roomy
  std::uint64_t checkpoint_reusable_bytes = 0;
  std::uint64_t unarchived_bytes = 0;  ///< of the log that stays only because the backups lack it
  std::uint64_t next_backup_bytes =
      0;  ///< of the base backup that may follow an outage of the repository; 0: no outage
  bool checkpoint_waits = false;
};

struct disk_allowance {
  // These four describe the volume that is worst off.
  state level = state::ok;  ///< critical: writes that need space are refused if the quorum needs this node
  std::uint64_t free_bytes = 0;
  std::uint64_t reserve_bytes = 0;
  disk_shortage shortage{};

  bool retains_log = true;  ///< for nodes that lag
  bool retains_log_after_snapshot = true;
  bool retains_unarchived_log = true;
  bool wants_checkpoint = false;  ///< at once, so that the log can be trimmed
  /// False: writes and trims of the log wait. Even a trim takes new pages first, and a failed write ends the node.
  bool may_write_log = true;
  /// How far the disk may fall behind the commits. It catches up in one write, which has to fit.
  std::uint64_t log_lag_bytes = unlimited;
  /// The pages that the deletes of one checkpoint may touch (persistence/checkpoint/delete_pacer.hpp).
  std::uint64_t delete_bytes = unlimited;
};

class disk_budget {
 public:
  static constexpr std::uint64_t mib = std::uint64_t{1} << 20;
  static constexpr std::uint64_t ballast_bytes = 64 * mib;

  /// `unit_bytes` stands for a MiB in all fixed sizes, so that the simulator's small files meet the same rules.
  explicit disk_budget(std::uint64_t min_free_bytes = 0, std::uint64_t unit_bytes = mib)
      : min_free_bytes_(min_free_bytes), unit_bytes_(unit_bytes) {}

  // ---- warn, refuse, trim
  disk_allowance decide(const disk_use&) const;
  /// The free pages of the log then change no decision, and need not be counted.
  bool is_roomy(const disk_use&) const;
  /// Between two ticks a fast disk could take the whole reserve, so the volumes are also measured after this much log.
  std::uint64_t measure_every_bytes(const volumes&) const;
  /// A node serves only while its transaction log has this much room, as free space or as free pages of its own file.
  std::uint64_t lock_room_bytes(const volumes&) const;
  /// What lagging nodes may get of the log, unless the operator has set `log-retain-bytes`.
  static std::uint64_t log_share_bytes(const volumes&);
  /// The manual's rule for the size of a volume.
  std::uint64_t volume_bytes_for(std::uint64_t checkpoint_bytes) const;
  bool has_reserve(std::uint64_t free_bytes) const;
  bool has_room_for_ballast(std::uint64_t free_bytes) const;

  // ---- checkpoint
  /// Whether scattered changes may wait until the log is as large as the tree, and then be written to a second file.
  bool may_defer_checkpoint(const volumes&, std::uint64_t tree_bytes) const;
  /// By how much the log may grow while clients outrun a checkpoint, and the size of the spool that then ends it.
  std::uint64_t outrun_log_bytes(const volumes&) const;
  std::uint64_t spool_bytes(const volumes&) const;
  static bool has_room_for_second_file(const volume_space&, std::uint64_t file_bytes);
  /// Even a checkpoint of few changes takes new pages. Without this much room it waits, because a failed write would end the node.
  bool has_room_for_any_checkpoint(const volumes&, std::uint64_t reusable_bytes) const;
  /// Whether a checkpoint that is not due yet may begin, if it has at most `value_bytes` of values.
  static bool has_room_for_early_checkpoint(std::uint64_t free_bytes, std::uint64_t value_bytes);
  /// A write of this many new pages fits without counting the free pages of the file.
  static bool is_small_write(const volume_space&, std::uint64_t write_bytes);
  static std::uint64_t in_place_bytes(const volume_space&, std::uint64_t reusable_bytes, bool is_mostly_deletes);
  /// A leader with a larger disk must not delete faster than this follower can write checkpoints. The result changes in few steps.
  static std::uint64_t delete_bytes_for(const node_health& follower);
  /// Whether such a write must use the pages that the previous checkpoint has freed, at the price of one more commit.
  static bool must_reuse_pages(const volume_space&, std::uint64_t write_bytes);
  /// True if a snapshot cannot go on beside the node's outdated files, and if these are worth giving up.
  bool snapshot_needs_own_space(const volumes&, std::uint64_t chunk_bytes) const;

  // ---- compact
  /// A smaller file cannot have enough free pages.
  std::uint64_t least_compaction_bytes() const;
  /// `peak_bytes`: the most data that the file has had.
  bool is_checkpoint_sparse(const file_usage&, std::uint64_t peak_bytes) const;
  /// False unless the log's volume is short of free space, so that the free pages need not be counted otherwise.
  bool may_compact_log(const volumes&) const;
  bool should_compact_log(const volumes&, const file_usage& log, state level) const;
  std::uint64_t bytes_to_compact(const file_usage&) const;
  /// A compaction gives up at this free space, because a failed write of another file would stop the node.
  static std::uint64_t compaction_floor_bytes(std::uint64_t free_bytes_at_start);

  // ---- back up
  /// What the temporary files of backups may take of the data directory's volume.
  std::uint64_t backup_bytes(std::uint64_t free_bytes, std::uint64_t log_reusable_bytes,
                             std::uint64_t checkpoint_reusable_bytes) const;

 private:
  std::uint64_t reserve_of(const volume_space&, const volumes&) const;
  std::uint64_t least_room_of(const volume_space&, const volumes&) const;
  std::uint64_t above_reserve(const volume_space&, const volumes&) const;
  state level_of(const volume_space&, const disk_use&) const;
  bool crowds_out_backup(const disk_use&) const;
  void warn(const disk_use&, disk_allowance&) const;

  std::uint64_t min_free_bytes_;
  std::uint64_t unit_bytes_;
};

}  // namespace troupe::health
