#pragma once
/// Decides when a checkpoint begins, how its changes are taken from the tree, and whether transactions wait for it. Pure.
///
/// The changes are taken in one of three ways:
/// - A few changes are copied at once.
/// - Many changes are copied in steps (change_collector.hpp), so that the clients are served in between.
/// - If the clients outrun a checkpoint that is taken in parts, the remaining parts go to a scratch file (checkpoint_spool.hpp).

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "cluster/health/disk_budget.hpp"
#include "persistence/checkpoint/change_collector.hpp"
#include "persistence/checkpoint/checkpoint_schedule.hpp"
#include "persistence/checkpoint/checkpoint_spool.hpp"
#include "persistence/checkpoint/delete_pacer.hpp"
#include "persistence/checkpoint/part_limit.hpp"

namespace troupe::persistence {

struct checkpoint_settings {
  checkpoint_limits limits{};
  part_limit parts{};
  health::disk_budget disk{0};
  std::size_t spool_part_bytes = SIZE_MAX;
  replayed_log replayed{};  ///< what the start has applied after the last checkpoint
};

/// The policy calls these only when it needs them, because each takes system calls.
struct checkpoint_callbacks {
  std::function<health::volumes()> measure_volumes;
  std::function<std::unique_ptr<file>()> open_scratch_file;
};

struct checkpoint_effects {
  std::optional<tree::state_changes> changes{};       ///< a checkpoint or one of its parts, which is to be written
  std::unique_ptr<checkpoint_spool> earlier_parts{};  ///< to be written before `changes`
  bool wants_turn = false;                            ///< call `advance` again after the clients have been served
  bool began_spool = false;                           ///< the clients are slowed down from now on
};

class checkpoint_policy {
 public:
  checkpoint_policy(const checkpoint_settings&, checkpoint_callbacks, const tree::database&, std::int64_t now_us);

  /// Takes the next step of a checkpoint, if one is due or in progress.
  checkpoint_effects advance(tree::database&, std::int64_t now_us);
  /// Changes are being copied in steps, so `advance` is due in every turn.
  bool is_copying() const { return spool_ != nullptr || collector_.has_begun(); }
  /// Whether `advance` may be left to the next turn after transactions have been applied.
  bool can_pause(const tree::database& db) const { return collector_.can_pause(db); }

  /// No transaction should be applied until the spool has caught up, which takes further turns.
  bool waits_for_spool() const { return spool_ != nullptr && spool_->lags(); }
  /// No transaction should be applied for now, because too many deletes are not in a checkpoint yet (delete_pacer.hpp).
  bool holds_back_deletes(std::int64_t now_us) const { return !has_snapshot_queued_ && deletes_.holds_back(now_us); }

  /// Call this before each step that applies records.
  void before_applying(const tree::database& db) { schedule_.note_tree_size(db.memory_bytes()); }
  /// Call this after each such step. `applied` holds only the records that this step applied, because the schedule compares their
  /// bytes with the number of changed znodes.
  void after_applying(const tree::database&, std::span<const log_record> applied, std::size_t znodes_before,
                      std::int64_t now_us);

  /// A backup or a low disk asks for one checkpoint, which begins at once if it fits into `room_bytes`. False withdraws the request.
  void on_request(bool is_wanted, std::uint64_t room_bytes) { schedule_.want(is_wanted, room_bytes); }
  /// The last checkpoint or part is written, so the next one may begin.
  void on_accepted() { schedule_.written(); }
  void on_free_memory(std::size_t free_bytes);

  /// The disk space that the deletes of one checkpoint may take. A leader also obeys the limit of its followers.
  void on_own_delete_limit(std::uint64_t bytes);
  void on_followers_delete_limit(std::uint64_t bytes);
  void on_role(bool is_leader);

  /// The last chunk of a snapshot is queued after the transactions, and no checkpoint is written until that chunk is installed.
  /// The transactions must then not wait for a checkpoint, because that would be a deadlock.
  void set_snapshot_queued(bool is_queued) { has_snapshot_queued_ = is_queued; }
  /// Frees the copies of a tree that is about to be replaced.
  void drop_copies();
  void on_tree_replaced();

 private:
  bool has_many_changes(const tree::database&) const;
  std::uint64_t deferrable_bytes(std::uint64_t tree_bytes, std::size_t part_bytes, std::int64_t now_ms);
  bool spool_if_outrun(const tree::database&);
  void limit_deletes();

  checkpoint_settings settings_;
  checkpoint_callbacks callbacks_;
  checkpoint_schedule schedule_;
  part_limit parts_;
  change_collector collector_;
  std::unique_ptr<checkpoint_spool> spool_;  ///< takes the next parts
  health::volumes volumes_ = health::volumes::single(0);
  std::int64_t next_measurement_ms_ = 0;  ///< of `volumes_`
  delete_pacer deletes_;
  std::uint64_t own_delete_bytes_ = health::unlimited;
  std::uint64_t followers_delete_bytes_ = health::unlimited;
  bool is_leader_ = false;
  bool has_snapshot_queued_ = false;
};

}  // namespace troupe::persistence
