#pragma once
/// `troupe restore` and `troupe recover` with the configuration of a node: gathers the input, has it planned
/// (replacement_plan.hpp), and directs the nodes.

#include "persistence/backup/operations/ensemble_restore.hpp"
#include "persistence/backup/operations/reachable_nodes.hpp"

namespace troupe::backup {

/// What the operator has to agree to.
struct announced_replacement : replacement_plan {
  // ---- of a recovery
  std::int64_t time_ms = 0;   ///< of the last transaction that is kept; 0: unknown
  bool time_is_exact = true;  ///< false: that transaction is later

  // ---- of a restore
  restore_plan restored{};  ///< without the tree
  zxid_t lost_until = 0;    ///< the last transaction of the restored timeline that the nodes or the repository have
  std::vector<node_id> of_other_history{};
};

/// Failures throw std::runtime_error, or invalid_request if the operator has to change an option or make a choice.
class replacement {
 public:
  replacement(environment&, node_channel&, replacement_request,
              std::int64_t timeout_ms = reachable_nodes::default_timeout_ms);

  /// Asks the nodes, and changes nothing.
  const replacement_input& survey();
  /// After the survey. Reads the repository. For a restore, `moment` says what to restore, and no directory.
  const announced_replacement& plan(restore_request moment = {}, const progress& = no_progress);
  /// Throws if the plan gives up a tree that is being served, and the request does not allow that.
  void require_consent() const;
  /// If this machine's node runs and has peers, returns when the new ensemble has committed a write.
  /// Returns where a restore has moved the previous files of that node; empty if it had none.
  std::filesystem::path execute();

 private:
  bool has_settled() const;
  void date_recovery();
  void prepare_restore(restore_request, const progress&);
  void require_current_plan();
  void while_paused(const std::function<void(const ordered_directory&)>&);
  lineage recover(orders::order);
  lineage restore(const orders::order&, std::filesystem::path& set_aside);
  lineage found_again_without(const std::vector<node_id>& lost_voters);

  environment& env_;
  node_channel& channel_;
  replacement_request request_;
  reachable_nodes nodes_;
  replacement_input now_;
  announced_replacement plan_;
  std::optional<ensemble_restore> restore_;
};

}  // namespace troupe::backup
