#pragma once
/// Judges the operator's commands by the transactions that the observers saw. Each section below is one rule of checks.cpp.

#include "persistence/backup/operations/ensemble_restore.hpp"
#include "persistence/backup/operations/undelete_history.hpp"
#include "simulator/recovery/command_machine.hpp"
#include "tools/operations/data/earlier_subtree.hpp"

namespace troupe::sim {

/// What a data directory held before a disaster, and which parts the disaster has spared.
struct remains {
  zxid_t checkpoint = 0;
  zxid_t log_after = 0;
  zxid_t log_last = 0;
  bool checkpoint_intact = false;
  bool log_intact = false;
  epoch_t epoch = 0;
};

/// The writes of an `undelete` that has succeeded.
struct undelete_writes {
  const tree::database& earlier;
  std::string top;
  subtrees::undelete_choices choices;
  const subtrees::write_plan& plan;
  zxid_t begun_at;
  std::set<zxid_t> transactions;
};

class oracle {
 public:
  oracle(world& w, ensemble& e) : world_(w), nodes_(e) {}

  std::unique_ptr<tree::database> tree_at(zxid_t) const;

  // ---- loss_as_announced
  void require_tree(const tree::database&, zxid_t announced) const;
  void require_point(const backup::moment& asked, const backup::restore_point&, const backup::contents& before) const;
  /// Compares each new directory with the history up to `announced`. Returns the history of the new ensemble.
  log_records require_created(const command_machine&, zxid_t announced) const;
  void require_deletion(const backup::undelete_plan&, const std::string& path, zxid_t last_deleted) const;
  /// Judges the znodes that no other client has changed meanwhile.
  void require_undeleted(const undelete_writes&) const;
  std::set<std::string> changed_since(zxid_t, const std::set<zxid_t>& except) const;
  /// The new ensemble begins after every epoch that its inputs show.
  void require_new_epoch(const log_records& history, epoch_t shown) const;

  // ---- listed_is_restorable
  /// Restores both ends of each listed range, and a moment in between. Only a corrupted repository may give an error.
  void require_restorable(backup::store, bool intact, random_stream&) const;

  // ---- intact_inputs_suffice
  void on_failure(const std::string& command, const std::string& error, bool inputs_intact) const;
  /// Whether a transaction from before the moment's time follows one from after it, in the present history or in those of `earlier`.
  bool is_ambiguous(const backup::moment&, const std::vector<backup::restorable_range>& earlier = {}) const;
  /// The last acknowledged transaction that the intact parts lead to.
  zxid_t recoverable_from(const std::vector<remains>&) const;
  void require_recovered(zxid_t recovered, zxid_t recoverable) const;

  // ---- check_agrees_with_start
  /// The errors are empty after a success. A repair counts as an error of the start.
  void require_agreement(const std::string& check_error, const std::string& start_error, bool corrupted) const;

 private:
  void wrong_loss(const std::string& what) const { world_.breach("loss_as_announced", what); }

  world& world_;
  ensemble& nodes_;
};

}  // namespace troupe::sim
