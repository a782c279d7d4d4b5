#pragma once
/// The backup worker: the state machine that carries out one assignment. Orders, the time and finished tasks go in; tasks and reports come
/// out. It does no I/O. The backup process runs each lane on a thread, and the simulator interleaves the lanes' steps.

#include <array>
#include <variant>

#include "persistence/backup/worker/archive_ledger.hpp"
#include "persistence/backup/worker/lease.hpp"
#include "persistence/backup/worker/restore_test.hpp"

namespace troupe::backup {

struct worker_settings {
  policy when;
  std::size_t keep = 7;  ///< base backups
  std::int64_t keep_for_ms = 0;
  std::size_t keep_log = 0;                        ///< as in `retention`
  std::size_t piece_bytes = std::size_t{8} << 20;  ///< of the log in one file
  std::size_t pieces_to_merge = 100;
  std::size_t merged_bytes = std::size_t{16} << 20;  ///< fewer files are merged once they have this size
  /// Long work is hurried after so many transactions. While a checkpoint is read, the node cannot reuse its pages.
  zxid_t hurry_after = 50'000;
  std::int64_t lag_timeout_ms = 10'000;  ///< a node that lags behind the repository for so long reports a failure
  std::int64_t longest_retry_ms = 60'000;
  std::int64_t idle_after_ms = 300'000;  ///< without a transaction
  std::uint32_t location = 0;            ///< archive_state::location of the configured repository
  bool downloads = false;                ///< as in restore_test::request
  bool uses_commands = false;            ///< the repository's errors may contain secrets
  bool renews_lease = true;
  member_addresses addresses{};
  std::int64_t lease_divisor =
      1;  ///< shortens the lease and its renewal interval, for hosts whose other timers are faster too
};

/// Each lane runs one task at a time, so that a long task delays neither the log archive nor the lease.
enum class lane : std::uint8_t { archive, background, lease };
inline constexpr std::array all_lanes{lane::archive, lane::background, lane::lease};

enum class pace : std::uint8_t { slow, hurried, full_speed };

class worker {
 public:
  /// `known`: what the ensemble has recorded of its backups.
  worker(node_files, const worker_settings&, const archive_state& known);

  /// Starts the tasks that are due. Times are since 1970.
  void advance(const work_order&, std::int64_t now_ms);
  /// Null if the lane is free. The worker does not touch the task before `finish`.
  task* task_in(lane);
  /// The lane's task has ended.
  void finish(lane, std::int64_t now_ms);
  std::vector<report> take_reports();

  archive_state state() const;
  const situation& now() const { return ledger_.now(); }
  pace background_pace() const;
  /// After work_order::node_stopped: nothing more can be archived.
  bool has_ended() const { return ended_; }

 private:
  struct lane_state {
    std::optional<
        std::variant<listing_check, log_archiving, log_merge, base_backup, pruning, restore_test, lease_renewal>>
        running;
    std::uint32_t failures = 0;  ///< in a row
    std::int64_t retry_ms = 0;
  };

  lane_state& at(lane which) { return lanes_[static_cast<std::size_t>(which)]; }
  const lane_state& at(lane which) const { return lanes_[static_cast<std::size_t>(which)]; }
  bool is_ready(lane) const;
  bool is_idle() const;
  bool may_write() const { return !order_.node_stopped; }

  retention retention_rule() const {
    return {settings_.keep, settings_.keep_for_ms, settings_.when.period_ms(), settings_.keep_log};
  }

  void schedule_overdue_pruning();
  void schedule_work();
  void schedule_last_log();
  void schedule_lease();
  void start_listing_check();
  void start_background(step);
  void start_archiving();

  void on_ended(const listing_check&);
  void on_ended(const log_archiving&);
  void on_ended(const log_merge&);
  void on_ended(const base_backup&);
  void on_ended(const pruning&);
  void on_ended(const restore_test&);
  void on_ended(const lease_renewal&);
  void fail(lane, const task_failure&);
  void note_problem(const task_failure&);
  void review_health();
  void adopt_operations(const operation_verdict&);
  task_failure missing_guard() const;
  void log(severity level, std::string text) { reports_.emplace_back(notice{level, std::move(text)}); }

  node_files node_;
  worker_settings settings_;
  archive_ledger ledger_;
  work_order order_;
  std::array<lane_state, all_lanes.size()> lanes_;

  // ---- the schedule
  bool admitted_ = false;     ///< no task has failed since the ledger was read from the repository
  bool just_listed_ = false;  ///< no other task has started since
  bool listing_wanted_ = false;
  bool pruning_wanted_ = false;
  bool pruning_is_overdue_ = false;          ///< it does not follow a base backup
  std::optional<std::string> last_expired_;  ///< what retention was to remove at its last review
  bool saw_other_lease_ = false;             ///< the last listing had an unexpired lease of another timeline
  bool holds_lease_ = false;
  bool ended_ = false;
  bool needs_last_listing_ = false;  ///< the node has stopped, and the record of its ensemble does not suffice
  std::string last_upload_;          ///< as in listing_check::request
  std::vector<log_piece> unmerged_;  ///< consecutive
  std::size_t unmerged_bytes_ = 0;
  zxid_t background_begun_at_ = 0;
  bool closes_gap_ = false;
  std::int64_t last_commit_ms_ = 0;
  std::int64_t renewed_ms_ = 0;
  std::int64_t leased_until_ms_ = 0;  ///< by the last renewal that has succeeded
  bool lease_is_long_ = false;
  std::optional<std::int64_t> lags_since_ms_;

  // ---- what is reported
  std::uint64_t failures_;
  task_failure problem_;
  protection_verdict protection_;                ///< Not a failure: unprotected backups are better than none.
  std::optional<operation_verdict> operations_;  ///< nothing: not tested yet
  std::string test_file_;
  std::string last_warning_;
  std::int64_t age_warning_ms_ = 0;
  std::vector<report> reports_;
  archive_state reported_;
};

}  // namespace troupe::backup
