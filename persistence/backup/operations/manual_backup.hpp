#pragma once
/// `troupe backup now`: a base backup of a running or stopped node, outside the schedule.

#include "persistence/backup/operations/environment.hpp"
#include "persistence/backup/ownership/admission.hpp"
#include "persistence/backup/worker/lease.hpp"

namespace troupe::backup {

struct manual_backup_request {
  std::filesystem::path data;
  bool take_over = false;  ///< as in write_request
  bool new_key = false;
};

struct manual_backup_plan {
  zxid_t committed = 0;  ///< the backup holds everything up to this transaction
  zxid_t logged =
      0;  ///< later transactions up to this one are left out, because the node does not know them to be committed
  admission admitted{};
  bool owner_unknown = false;  ///< nothing shows whether the earlier backups are of this ensemble
};

/// Both steps throw persistence::storage_error.
class manual_backup {
 public:
  /// Surveys the node and the repository, and writes nothing. A take-over or a fork waits for the lease of a stopped owner.
  manual_backup(environment&, const manual_backup_request&);

  const manual_backup_plan& plan() const { return plan_; }
  manifest execute(const progress& = no_progress);

 private:
  void find_commit_point();
  void survey();
  foreign_lease check_owner() const;
  void wait_for_change(const foreign_lease&);

  environment& env_;
  write_request request_;
  store& store_;
  contents listing_;
  manual_backup_plan plan_;
  bool ends_foreign_lease_ = false;
};

}  // namespace troupe::backup
