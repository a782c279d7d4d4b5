#pragma once
/// `troupe backup now`: a base backup of a running or stopped node, outside the schedule.

#include <functional>
#include "persistence/backup/admission.hpp"

namespace troupe::backup {

struct manual_backup_plan {
  zxid_t committed = 0;  ///< the backup holds everything up to this transaction
  zxid_t logged =
      0;  ///< later transactions up to this one are left out, because the node does not know them to be committed
  admission admitted{};
};

/// Both steps throw persistence::storage_error.
class manual_backup {
 public:
  /// Surveys the node and the repository, and writes nothing. `request.committed` is taken from the node's files. A running node records
  /// its commit point with a delay: `wait` pauses for that, or returns false to go on with what is recorded.
  manual_backup(
      store&, write_request request, std::int64_t now_ms, const std::function<bool()>& wait = [] { return false; });

  const manual_backup_plan& plan() const { return plan_; }
  manifest execute(std::int64_t now_ms, const progress& = no_progress);

 private:
  void find_commit_point(const std::function<bool()>& wait);
  void check_take_over(std::int64_t now_ms) const;

  store& store_;
  write_request request_;
  contents listing_;
  manual_backup_plan plan_;
};

}  // namespace troupe::backup
