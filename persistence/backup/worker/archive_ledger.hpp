#pragma once
/// What the backup worker knows of the repository, from the results of its tasks. Pure.

#include <deque>

#include "persistence/backup/worker/archiving.hpp"
#include "persistence/backup/worker/base_backup.hpp"
#include "persistence/backup/worker/listing_check.hpp"
#include "persistence/backup/worker/plan.hpp"

namespace troupe::backup {

class archive_ledger {
 public:
  archive_ledger(const policy&, const retention&, archive_state known);

  void set_time(std::int64_t now_ms);
  void on_order(const work_order&);
  /// Returns the losses that the listing shows.
  std::vector<std::string> on_listed(const listing_check::result&, std::uint32_t location, bool may_write);
  void on_unavailable() { state_.unavailable = true; }
  /// For a stopped node, which has no listing to go by.
  void set_recovery_point(zxid_t archived) { state_.archived = archived; }
  /// `in_base`: the base backup in progress goes at least up to this transaction; 0 if there is none.
  /// Returns false if the recovery point should have advanced, but the file could not be read back.
  bool on_archived(const log_archiving::result&, zxid_t in_base);
  void on_base_begun();
  void on_base_taken(const base_backup::result&);
  void on_test_begun();
  /// Without an outcome the test is repeated.
  void on_test_ended(std::optional<catalog::outcome>, std::int64_t passed_ms = 0);

  archive_state state() const;
  const situation& now() const { return now_; }
  const contents& listing() const { return listing_; }
  const admission& admitted() const { return admitted_; }
  /// True if archiving continues where a restorable range ends. Only there does a trimmed log leave a gap.
  bool is_at_end_of_range() const;
  /// The ensemble's digest at the latest transaction that the newest backup reaches. Nothing: more log has to be archived first.
  std::optional<tree::tree_sum> digest_to_compare() const;

 private:
  void set_listing(contents);
  void plan_from_listing(const listing_check::result&, bool may_write);
  void adopt_test(const std::optional<test_record>&);
  void note_failed_test(bool corrupted);
  const manifest* newest_base() const;

  policy when_;
  retention retained_;
  situation now_;
  archive_state state_;  ///< but for the fields that `state` takes from `now_`
  contents listing_;
  std::size_t files_before_base_ = 0;  ///< in `listing_.log` when the last base backup began
  admission admitted_;
  std::int64_t log_end_ms_ = 0;    ///< the time of the last transaction that this worker has archived
  std::int64_t requested_ms_ = 0;  ///< the last test_record::failed_ms that has led to a restore test
  std::deque<tree::tree_sum> digests_;
};

}  // namespace troupe::backup
