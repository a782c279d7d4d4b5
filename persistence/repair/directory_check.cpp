#include "persistence/repair/directory_check.hpp"

#include <algorithm>

#include "persistence/directory/history_file.hpp"
#include "persistence/directory/known_members.hpp"
#include "persistence/directory/storage.hpp"
#include "persistence/store/slot_file.hpp"

namespace troupe::persistence {

directory_check::tree_summary directory_check::check_checkpoint(const progress& told) const {
  lmdb_state state(directory_ / "state", storage_settings().map_size_bytes, on_);
  const auto tree = state.load(told);
  return {state.zxid(), tree->node_count(), tree->session_count()};
}

directory_check::log_summary directory_check::check_log(const progress& told) {
  opened_.emplace(directory_, on_, nullptr);
  log_summary found{opened_->first(), opened_->last()};
  const auto expected = records_between(found.after, found.last);
  opened_->for_each_record(0, [&](const log_record&) {
    told(std::min<std::uint64_t>(++found.transactions, expected), expected);
    return true;
  });
  return found;
}

directory_check::tree_summary directory_check::check_together(const progress& told) {
  if (opened_->log_is_superseded()) return check_checkpoint(told);
  if (!slot_file::peek(directory_ / "identity", on_) && directory_.filename() != "damaged")
    throw data_damage((directory_ / "identity").string() + ": missing, although the directory contains data");
  if (opened_->checkpoint() < opened_->first())
    throw data_damage(directory_.string() + ": the checkpoint is at " + zxid_text(opened_->checkpoint()) +
                      ", but the log begins after " + zxid_text(opened_->first()));
  const auto tree = opened_->tree_at(opened_->last(), told);
  return {tree->zxid(), tree->node_count(), tree->session_count()};
}

void directory_check::check_other_files() const {
  read_known_members(directory_, on_);
  read_history_file(directory_, on_);
}

}  // namespace troupe::persistence
