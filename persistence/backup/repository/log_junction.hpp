#pragma once
/// Checks that a log file continues a restored tree. Its name cannot show that, because forks use the same zxids. Pure.

#include <stdexcept>

#include "persistence/backup/ownership/lineage.hpp"
#include "persistence/backup/repository/node_log.hpp"
#include "persistence/backup/repository/restored_tree.hpp"

namespace troupe::backup {

class log_junction {
 public:
  log_junction(const restored_tree& restored, const log_piece& file)
      : end_(restored.tree().zxid()), end_ms_(restored.time_ms()), file_after_(file.after) {
    tree_.epochs.append(end_, restored.tree().epochs().last_id());
  }

  /// The records of the file, oldest first.
  void add(const log_record& record) {
    if (file_.epochs.last() >= end_) return;
    if (file_.epochs.empty() && file_after_ < std::min(end_, record.zxid)) file_.epochs.append(file_after_, 0);
    file_.epochs.append(record.zxid, zab::epoch_id_of(record));
    // Below feature level 7, only the time tells two transactions with one zxid apart.
    if (record.zxid == end_ && end_ms_ != 0 && time_of(record) != end_ms_) refuse();
    if (conflicts(zab::relate(tree_, file_))) refuse();
  }

  /// A file that begins where the tree ends has no transaction in common with it, so its label names the predecessor.
  void finish(std::string_view label) const {
    const auto previous = previous_epoch_id(label);
    if (previous != 0 && file_.epochs.up_to(end_).empty() && previous != tree_.epochs.last_id()) refuse();
  }

 private:
  [[noreturn]] void refuse() const {
    throw std::runtime_error("the file is of another fork of the history than the transaction " +
                             persistence::zxid_text(end_));
  }

  zxid_t end_;
  std::int64_t end_ms_;
  zxid_t file_after_;
  zab::history tree_;
  zab::history file_;  ///< up to its first record that is not before `end_`
};

}  // namespace troupe::backup
