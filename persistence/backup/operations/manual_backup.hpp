#pragma once
/// `troupe backup now`: a base backup of a running or stopped node, outside the schedule.

#include "persistence/backup/operations/environment.hpp"
#include "persistence/backup/ownership/admission.hpp"

namespace troupe::backup {

struct manual_backup_request {
  std::filesystem::path data;
  bool new_key = false;  ///< as in write_request
};

struct manual_backup_plan {
  zxid_t committed = 0;  ///< the backup holds everything up to this transaction
  zxid_t logged =
      0;  ///< later transactions up to this one are left out, because the node does not know them to be committed
  admission admitted{};
};

/// Both steps throw persistence::storage_error.
class manual_backup {
 public:
  /// Surveys the node and the repository, and writes nothing.
  manual_backup(environment&, const manual_backup_request&);

  const manual_backup_plan& plan() const { return plan_; }
  manifest execute(const progress& = no_progress);

 private:
  void find_commit_point();
  void survey();

  environment& env_;
  write_request request_;
  store& store_;
  contents listing_;
  manual_backup_plan plan_;
};

}  // namespace troupe::backup
