#include "persistence/repair/directory_check.hpp"

#include <algorithm>

#include "persistence/directory/small_files.hpp"
#include "persistence/directory/storage.hpp"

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
  if (!*read_directory(directory_, on_).owner && directory_.filename() != "damaged")
    throw data_damage((directory_ / identity_file).string() + ": missing, although the directory contains data");
  if (opened_->checkpoint() < opened_->first())
    throw data_damage(directory_.string() + ": the checkpoint is at " + zxid_text(opened_->checkpoint()) +
                      ", but the log begins after " + zxid_text(opened_->first()));
  const auto tree = opened_->tree_at(opened_->last(), told);
  return {tree->zxid(), tree->node_count(), tree->session_count()};
}

void directory_check::check_other_files() const {
  const auto found = read_directory(directory_, on_);
  found.members.require_intact();
  found.history.require_intact();
}

}  // namespace troupe::persistence
