#pragma once
/// The files of a node that does not run, looked into without a change to any of them.

#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include "persistence/checkpoint/lmdb_state.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/log/lmdb_log.hpp"
#include "persistence/log/log_replay.hpp"

namespace troupe::persistence {

/// Returns the directory. Throws storage_error unless it is the data-dir of a node.
std::filesystem::path require_data(std::filesystem::path directory);

class stopped_directory {
 public:
  /// Throws storage_error: it is no data directory, a node uses it, or a part of it is damaged. No node starts on it as
  /// long as this lives.
  explicit stopped_directory(const std::filesystem::path&);
  /// For a directory that the caller has checked. The medium must ignore writes.
  stopped_directory(std::filesystem::path, medium&, std::shared_ptr<void> lock);

  const std::string& owner() const { return owner_; }  ///< "node 1 of ensemble 'troupe'"
  zxid_t first() const;                                ///< the log has what is behind it
  zxid_t last() const { return last_; }
  zxid_t checkpoint() const { return state_.zxid(); }
  /// A leader's checkpoint has arrived, and the next start discards the transaction log.
  bool log_is_superseded() const {
    return log_.unfinished_install() != 0 && log_.unfinished_install() == state_.zxid() && state_.installed();
  }
  const zab::log_state& log_state() const { return log_state_; }

  /// Every transaction behind `after`, oldest first, until `f` returns false.
  void for_each_record(zxid_t after, const std::function<bool(const log_record&)>& f);
  /// The tree as it was right after `zxid`, which is between the checkpoint and the end of the log.
  std::unique_ptr<tree::database> tree_at(zxid_t, const progress& = no_progress);

 private:
  std::filesystem::path directory_;
  std::shared_ptr<void> lock_;
  std::string owner_;
  lmdb_log log_;
  lmdb_state state_;
  log_records journal_;  ///< behind what log_ has
  zab::log_state log_state_;
  zxid_t last_ = 0;
};

/// How many records stand behind `after` up to `last`; those of earlier epochs than the last are not known, and left out.
inline std::uint64_t records_between(zxid_t after, zxid_t last) {
  return epoch_of(after) == epoch_of(last) ? static_cast<std::uint64_t>(last - after) : counter_of(last);
}

}  // namespace troupe::persistence
