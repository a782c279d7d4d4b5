#include "cluster/health/disk_budget.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

namespace troupe::health {

namespace {

/// A start, a second file and the replacement of a small file each create a few files.
constexpr std::uint64_t least_free_inodes = 16;

/// Low enough for sums that do not overflow.
std::uint64_t free_of(const volume_space& volume) { return std::min(volume.free_bytes, unlimited / 4); }

std::uint64_t excess_over(std::uint64_t bytes, std::uint64_t limit_bytes) {
  return bytes - std::min(bytes, limit_bytes);
}

/// Rows may fill the pages of another file less well.
std::uint64_t copy_bytes(std::uint64_t file_bytes) { return file_bytes / 4 * 5; }

/// This much has to be free on the volume itself, however many free pages the files have.
std::uint64_t floor_of(std::uint64_t reserve_bytes) { return reserve_bytes / 4; }

/// The transaction log cannot use the checkpoint's free pages, so they stand for at most half of the reserve.
std::uint64_t credit_for_checkpoint(std::uint64_t reusable_bytes, std::uint64_t reserve_bytes) {
  return std::min(reusable_bytes, reserve_bytes / 2);
}

/// A node without any free space could neither compact its files nor write the note that lets it discard them for a snapshot.
std::uint64_t spare_bytes(const volume_space& volume) {
  return volume.capacity_bytes == unlimited ? 0 : std::min(volume.capacity_bytes / 32, 16 * disk_budget::mib);
}

std::uint64_t room_for_log(const disk_use& use) { return free_of(use.on.log) + use.log_reusable_bytes; }

/// Such a volume needs no free space, because all writes go to the free pages of that one file. Without free space the log cannot be
/// compacted, so waiting for it would never end.
bool has_only_sparse_log(const volume_space& volume, const disk_use& use) {
  const bool has_only_log = volume.id != use.on.data.id && volume.id != use.on.checkpoint.id;
  return has_only_log && use.log_reusable_bytes >= use.on.log_file_bytes / 3 * 2;
}

std::uint64_t live_checkpoint_bytes(const disk_use& use) {
  return excess_over(use.on.checkpoint_file_bytes, use.checkpoint_reusable_bytes);
}

/// The rest of `in_place_bytes` is for the deletes that add up while a learner holds the checkpoint back, or that a restart replays.
std::uint64_t share_of_deletes(const volume_space& volume, std::uint64_t reusable_bytes, std::uint64_t unit_bytes) {
  return std::max((free_of(volume) / 3 + reusable_bytes) / 4, unit_bytes);
}

std::array<std::pair<disk_place, volume_space>, 3> places_of(const volumes& on) {
  return {{{disk_place::data_directory, on.data}, {disk_place::log, on.log}, {disk_place::checkpoint, on.checkpoint}}};
}

}  // namespace

// ---- warn, refuse, trim

/// A disk that only holds the log may well be smaller than `min-free-space`.
std::uint64_t disk_budget::reserve_of(const volume_space& volume, const volumes& on) const {
  return volume.id == on.data.id ? min_free_bytes_ : std::min(min_free_bytes_, volume.capacity_bytes / 4);
}

/// A file with less room than this is not written. It is small beside the reserve, because deletes cannot make room from then on.
std::uint64_t disk_budget::least_room_of(const volume_space& volume, const volumes& on) const {
  return std::min(reserve_of(volume, on) / 16, 4 * unit_bytes_);
}

std::uint64_t disk_budget::above_reserve(const volume_space& volume, const volumes& on) const {
  return excess_over(free_of(volume), reserve_of(volume, on));
}

/// Free pages count only for the volume of their file.
state disk_budget::level_of(const volume_space& volume, const disk_use& use) const {
  const auto reserve_bytes = reserve_of(volume, use.on);
  const auto serves = [&](const volume_space& part) { return volume.id == part.id; };
  const auto room_bytes = free_of(volume) + (serves(use.on.log) ? use.log_reusable_bytes : 0);
  auto credit_bytes =
      serves(use.on.checkpoint) ? credit_for_checkpoint(use.checkpoint_reusable_bytes, reserve_bytes) : 0;
  // Unarchived log can be trimmed at any time, so keeping it must not cost a client its write.
  if (serves(use.on.log)) credit_bytes += use.unarchived_bytes;
  const bool lacks_floor = free_of(volume) < floor_of(reserve_bytes) && !has_only_sparse_log(volume, use);
  if (room_bytes + credit_bytes < reserve_bytes || lacks_floor) return state::critical;
  return room_bytes < 2 * reserve_bytes ? state::warning : state::ok;
}

/// The log's file hardly shrinks, so during an outage it must leave room for the base backup that will close the gap.
bool disk_budget::crowds_out_backup(const disk_use& use) const {
  return use.next_backup_bytes != 0 && use.on.log.id == use.on.data.id &&
         free_of(use.on.data) < min_free_bytes_ + 2 * use.next_backup_bytes;
}

bool disk_budget::is_roomy(const disk_use& use) const {
  const auto has_room = [&](const auto& place) {
    return free_of(place.second) >= 2 * reserve_of(place.second, use.on);
  };
  return std::ranges::all_of(places_of(use.on), has_room) && !crowds_out_backup(use);
}

void disk_budget::warn(const disk_use& use, disk_allowance& out) const {
  bool is_first = true;
  const auto consider = [&](disk_place place, const volume_space& volume, state level, disk_shortage::kind cause) {
    const bool is_worse = level > out.level || (level == out.level && volume.free_bytes < out.free_bytes);
    if (!std::exchange(is_first, false) && !is_worse) return;
    out.level = level;
    out.free_bytes = volume.free_bytes;
    out.reserve_bytes = reserve_of(volume, use.on);
    out.shortage.place = volume.id == use.on.data.id ? disk_place::data_directory : place;
    out.shortage.cause = cause;
  };
  // Of several causes on one volume, the first one is reported.
  for (const auto& [place, volume] : places_of(use.on))
    if (volume.free_inodes < least_free_inodes) consider(place, volume, state::warning, disk_shortage::kind::inodes);
  const auto& checkpoint = use.on.checkpoint;
  const auto live_bytes = live_checkpoint_bytes(use);
  if (use.checkpoint_waits)
    consider(disk_place::checkpoint, checkpoint, state::warning, disk_shortage::kind::checkpoint_waits);
  if (free_of(checkpoint) < copy_bytes(live_bytes) + floor_of(reserve_of(checkpoint, use.on)))
    consider(disk_place::checkpoint, checkpoint, state::warning, disk_shortage::kind::no_room_for_copy);
  for (const auto& [place, volume] : places_of(use.on))
    consider(place, volume, level_of(volume, use), disk_shortage::kind::reserve);
  if (out.level != state::ok) out.shortage.volume_bytes = volume_bytes_for(live_bytes);
}

disk_allowance disk_budget::decide(const disk_use& use) const {
  disk_allowance out;
  warn(use, out);
  out.shortage.stops_serving = room_for_log(use) < lock_room_bytes(use.on);
  out.may_write_log = room_for_log(use) >= lock_room_bytes(use.on) / 8;
  out.log_lag_bytes = room_for_log(use) / 2;  // A row takes up to twice its size.

  const auto log_level = level_of(use.on.log, use);
  out.retains_log = log_level == state::ok;
  out.retains_log_after_snapshot = log_level != state::critical;
  // A gap in the archive costs the ability to undo a mistake, which is most likely during a cleanup.
  const bool is_worth_a_gap = use.unarchived_bytes > room_for_log(use) / 4;
  out.retains_unarchived_log = !is_worth_a_gap || (out.retains_log && !crowds_out_backup(use));

  // A checkpoint takes nothing from a volume that has only the log, and so keeps that volume from its reserve.
  const bool has_log_apart = use.on.log.id != use.on.checkpoint.id;
  const bool nears_reserve = has_log_apart && room_for_log(use) < reserve_of(use.on.log, use.on) / 2 * 3;
  out.wants_checkpoint = out.level == state::critical || nears_reserve;

  // Only more deletes help a checkpoint that already waits, because they empty whole pages.
  if (!use.checkpoint_waits && !has_room_for_second_file(use.on.checkpoint, live_checkpoint_bytes(use)))
    out.delete_bytes = share_of_deletes(use.on.checkpoint, use.checkpoint_reusable_bytes, unit_bytes_);
  return out;
}

/// A small part of the reserve, since the checkpoint grows beside the log, and several nodes may share a disk.
std::uint64_t disk_budget::measure_every_bytes(const volumes& on) const {
  return std::clamp(reserve_of(on.log, on) / 32, unit_bytes_, 16 * unit_bytes_);
}

std::uint64_t disk_budget::lock_room_bytes(const volumes& on) const { return least_room_of(on.log, on); }

std::uint64_t disk_budget::log_share_bytes(const volumes& on) { return on.log.capacity_bytes / 8; }

/// This holds the checkpoint, its copy, the log's share, the ballast and twice the reserve.
std::uint64_t disk_budget::volume_bytes_for(std::uint64_t checkpoint_bytes) const {
  return 3 * checkpoint_bytes + 4 * min_free_bytes_;
}

bool disk_budget::has_reserve(std::uint64_t free_bytes) const { return free_bytes >= min_free_bytes_; }

bool disk_budget::has_room_for_ballast(std::uint64_t free_bytes) const {
  return free_bytes >= min_free_bytes_ + 2 * ballast_bytes;
}

// ---- checkpoint

/// The second file may be twice as large as the tree.
bool disk_budget::may_defer_checkpoint(const volumes& on, std::uint64_t tree_bytes) const {
  return free_of(on.checkpoint) >= 3 * tree_bytes + 2 * reserve_of(on.checkpoint, on) &&
         free_of(on.log) >= tree_bytes + 2 * reserve_of(on.log, on);
}

std::uint64_t disk_budget::outrun_log_bytes(const volumes& on) const { return above_reserve(on.log, on) / 4; }

/// The transaction log and the checkpoint need the other half.
std::uint64_t disk_budget::spool_bytes(const volumes& on) const { return above_reserve(on.data, on) / 2; }

bool disk_budget::has_room_for_second_file(const volume_space& volume, std::uint64_t file_bytes) {
  constexpr std::uint64_t log_growth_bytes = 64 * mib;
  return free_of(volume) >= copy_bytes(file_bytes) + log_growth_bytes && volume.free_inodes >= least_free_inodes;
}

bool disk_budget::has_room_for_any_checkpoint(const volumes& on, std::uint64_t reusable_bytes) const {
  return free_of(on.checkpoint) + reusable_bytes >= least_room_of(on.checkpoint, on);
}

/// Values take whole pages, which is at most twice their size.
bool disk_budget::has_room_for_early_checkpoint(std::uint64_t free_bytes, std::uint64_t value_bytes) {
  return value_bytes <= free_bytes / 2;
}

bool disk_budget::is_small_write(const volume_space& volume, std::uint64_t write_bytes) {
  return write_bytes <= free_of(volume) / 4;
}

/// Deletes are not refused on a nearly full disk, so the transaction log needs the rest of the space.
std::uint64_t disk_budget::in_place_bytes(const volume_space& volume, std::uint64_t reusable_bytes,
                                          bool is_mostly_deletes) {
  const auto free_bytes = free_of(volume);
  return (is_mostly_deletes ? free_bytes / 3 * 2 : excess_over(free_bytes, spare_bytes(volume))) + reusable_bytes;
}

std::uint64_t disk_budget::delete_bytes_for(const node_health& follower) {
  if (follower.disk_space == state::ok) return unlimited;
  return std::bit_floor(share_of_deletes({.free_bytes = follower.disk_free_bytes}, 0, mib));
}

bool disk_budget::must_reuse_pages(const volume_space& volume, std::uint64_t write_bytes) {
  return write_bytes > free_of(volume) / 8;
}

/// If the node's own files are small, something else has filled the volume, and only the operator can remove that.
bool disk_budget::snapshot_needs_own_space(const volumes& on, std::uint64_t chunk_bytes) const {
  const auto reserve_bytes = reserve_of(on.checkpoint, on);
  // Two chunks may be unwritten, and a row takes up to twice its size.
  const auto needed_bytes = 4 * chunk_bytes + std::min(reserve_bytes / 16, 16 * unit_bytes_);
  const auto own_bytes = on.checkpoint_file_bytes + (on.log.id == on.checkpoint.id ? on.log_file_bytes : 0);
  return free_of(on.checkpoint) < needed_bytes && own_bytes >= std::max(reserve_bytes / 2, 16 * unit_bytes_);
}

// ---- compact

std::uint64_t disk_budget::least_compaction_bytes() const { return 16 * unit_bytes_; }

/// Updates alone can keep two thirds of the file free, and would need those pages again at once. So the data itself must have
/// halved, unless the file is far larger than updates explain.
bool disk_budget::is_checkpoint_sparse(const file_usage& file, std::uint64_t peak_bytes) const {
  return file.reusable_bytes >= least_compaction_bytes() &&
         file.live_bytes() <= std::max(peak_bytes / 2, file.size_bytes / 8);
}

/// On a disk with room, the log keeps its free pages, because it needs them again before the next checkpoint.
bool disk_budget::may_compact_log(const volumes& on) const { return free_of(on.log) < reserve_of(on.log, on); }

bool disk_budget::should_compact_log(const volumes& on, const file_usage& log, state level) const {
  // Even while writes go on, the checkpoint may need this space for its own compaction.
  const bool is_space_needed = level == state::critical || log.reusable_bytes >= reserve_of(on.log, on) / 3;
  // No transaction is logged during the compaction, so there must be little to copy.
  const bool is_cheap = log.live_bytes() <= 40 * unit_bytes_;
  return may_compact_log(on) && is_space_needed && is_cheap &&
         log.reusable_bytes >= std::max(least_compaction_bytes(), 2 * log.live_bytes());
}

std::uint64_t disk_budget::bytes_to_compact(const file_usage& file) const {
  return file.live_bytes() / 2 * 3 + unit_bytes_;
}

std::uint64_t disk_budget::compaction_floor_bytes(std::uint64_t free_bytes_at_start) { return free_bytes_at_start / 4; }

// ---- back up

/// Backups stay a quarter of the reserve away from both limits at which writes are refused. Free pages have to count, because the log
/// shrinks only on a nearly full disk.
std::uint64_t disk_budget::backup_bytes(std::uint64_t free_bytes, std::uint64_t log_reusable_bytes,
                                        std::uint64_t checkpoint_reusable_bytes) const {
  const auto reusable_bytes = log_reusable_bytes + credit_for_checkpoint(checkpoint_reusable_bytes, min_free_bytes_);
  const auto refused_below_bytes = std::max(excess_over(min_free_bytes_, reusable_bytes), floor_of(min_free_bytes_));
  return excess_over(free_bytes, refused_below_bytes + min_free_bytes_ / 4);
}

}  // namespace troupe::health
