#pragma once
/// `troupe undelete`: finds the earlier state in the repository, followed by the transaction log of a node on this machine.

#include "persistence/backup/operations/ensemble_restore.hpp"
#include "persistence/backup/operations/undelete_errors.hpp"
#include "persistence/backup/operations/undone_znodes.hpp"
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/ownership/own_history.hpp"
#include "persistence/backup/ownership/shared_znodes.hpp"

namespace troupe::backup {

class running_ensemble {
 public:
  virtual ~running_ensemble() = default;
  virtual zxid_t committed_zxid() = 0;
  /// The transaction changes no znode.
  virtual own_transaction log_own_transaction() = 0;
  /// Waits, and keeps the session alive.
  virtual void idle_ms(std::int64_t) = 0;
  virtual std::int64_t monotonic_ms() = 0;
};

struct undelete_request {
  std::string path;
  moment when;                            ///< without a zxid and a time: the last deletion is undone
  zxid_t since = 0;                       ///< where that deletion began; 0: the log has to show it
  std::filesystem::path data;             ///< of a running node; empty: only the repository is read
  std::filesystem::path configured_data;  ///< as for list_known_repository
  std::string servers;                    ///< names the ensemble in messages
  std::int64_t wait_ms = 0;               ///< for the log archive
  /// The backups may be of another ensemble or timeline, and no moment means their end.
  bool copies = false;
  std::string base_name{};              ///< of a copy, as in restore_request
  std::string timeline{};               ///< likewise
  std::uint64_t target_id = 0;          ///< of a copy: the ensemble id of the running ensemble; 0: unknown
  bool target_may_lack_backup = false;  ///< its id may be missing from its own repository, as just after a restore
};

struct undelete_plan {
  std::optional<deletion> undone;  ///< nothing if the request names a moment, or copies
  restore_point point;
  std::unique_ptr<restored_tree> earlier;  ///< as of `point`, which for a deletion is just before its beginning
};

/// Throws archive_gap if missing transactions could change the result, unless the request allows gaps.
class undelete_history {
 public:
  undelete_history(environment&, undelete_request);

  /// For a copy, before catch_up: looks for signs that the target is another ensemble, whose writes the repository will never
  /// have. May restore the backup, so the lookup should open its session at its first use.
  void examine_target(const znode_lookup&, const progress& = no_progress);
  /// Waits until the history reaches the ensemble. The session may end afterwards, because planning can outlast it.
  void catch_up(running_ensemble&);
  /// Call catch_up first.
  undelete_plan plan(const progress& = no_progress);

  using deletion_visitor = std::function<void(const tree::database& before, const deleted_znode&, bool returns)>;
  /// For a plan that undoes a deletion. Visits each znode that was deleted meanwhile, with the tree just before that delete.
  /// This applies the deletion to `earlier`, which so frees its memory while the visitor copies the znodes.
  void replay_deletion(undelete_plan&, const deletion_visitor&, const progress& = no_progress) const;

 private:
  const std::filesystem::path& own_data() const {
    return request_.data.empty() ? request_.configured_data : request_.data;
  }
  bool may_end_before_moment();
  undelete_plan state_in_repository(const progress& told) const;
  void wait_for(zxid_t needed, const own_transaction& own, running_ensemble& ensemble);
  deletion_search search_deletions(const progress& told) const;
  undelete_plan undo_last_deletion(const progress& told) const;
  undelete_plan state_before(zxid_t first, const progress& told) const;
  void replay(restored_tree&, zxid_t last, const std::function<void(const deleted_znode&)>&,
              const progress& told) const;
  [[noreturn]] void offer_beginnings(const deletion&, const progress& told) const;
  undelete_plan state_at(const moment& when, const progress& told) const;
  void require_not_ahead_of(zxid_t committed) const;
  void require_same_ensemble(const own_transaction& own) const;
  zxid_t archived() const;
  bool reaches(zxid_t zxid);
  bool node_log_reaches(zxid_t zxid);
  void read_node_log(const std::function<bool(const log_record&)>& f) const;
  void require_no_gap_since(const deletion&) const;

  environment& env_;
  undelete_request request_;
  store& store_;
  contents all_;
  kinship target_ = kinship::shared;
  std::optional<undelete_plan> foreign_copy_;  ///< what examine_target has restored, if the target is foreign
  std::optional<own_transaction> own_;         ///< nothing: a copy reads only the repository
  bool has_unreadable_end_ = false;            ///< The last archived file was corrupted, so its time is unknown.
  zxid_t live_end_ = 0;                        ///< 0: the node's log is not used
};

}  // namespace troupe::backup
