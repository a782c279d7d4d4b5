#pragma once
/// Judges one `undelete` by the committed transactions, the repository and the node's disk. It never reads an error's text.

#include <exception>

#include "simulator/backups.hpp"
#include "simulator/recovery/command_session.hpp"
#include "simulator/recovery/oracle.hpp"

namespace troupe::sim {

/// By path.
std::map<std::string, zxid_t> last_deletions(const log_records& history);

class undelete_oracle {
 public:
  /// `target`: the transaction at the requested moment, or else the last deletion. `source`: the node of `request.data`.
  undelete_oracle(world&, ensemble&, memory_repository&, const backup::undelete_request&, zxid_t target, node& source);

  /// Call these when the command starts, when it learns where the ensemble is, and before it looks at the archive again.
  void on_start();
  void on_catch_up();
  void on_wait();
  /// The command's session has seen `begun_at` before its first read.
  void on_refusal(const subtrees::refusal&, const tree::database& earlier, const subtrees::undelete_choices&,
                  zxid_t begun_at, const command_session&);
  void on_connect(const node& server);
  void on_connection_lost(const command_session&);

  void require_state(const backup::undelete_plan&) const;
  /// Replays the deletion. Each znode that the deleting session has deleted must return, with the data that it had last.
  void require_own_deletes_return(const backup::undelete_history&, backup::undelete_plan&) const;
  /// True if a znode below the path was deleted by this transaction or a later one.
  bool has_deletion_below(zxid_t from) const;
  /// `saw_gap`: the log archive had a gap during the command.
  bool is_justified(const std::exception_ptr& failure, bool saw_gap) const;

 private:
  std::uint64_t times_disk_was_low() const;
  bool has_lacked_room() const;
  bool has_ended(session_id) const;
  bool may_close(const command_session&) const;
  zxid_t archive_end() const;
  bool is_before_last_range() const;
  bool passes_for_other_ensemble(const backup::undelete_plan&) const;
  bool is_source_disturbed() const;
  bool has_source_trimmed() const;

  world& world_;
  ensemble& nodes_;
  memory_repository& repository_;
  oracle oracle_{world_, nodes_};
  const backup::undelete_request& request_;
  zxid_t target_;
  node& source_;
  std::uint64_t source_boot_;
  zxid_t committed_at_start_ = 0;
  zxid_t archived_at_start_ = 0;
  std::uint64_t low_disks_before_ = 0;
  bool began_with_low_disk_ = false;
  zxid_t needed_ = 0;          ///< the ensemble's last transaction when the command asked
  bool archive_lags_ = false;  ///< it ended before `needed_` after the last wait
  bool source_lags_ = false;   ///< likewise
  bool refusal_holds_ = false;
  bool loss_is_explained_ = false;

  // ---- when the command connected
  const node* server_ = nullptr;
  std::int64_t connected_us_ = 0;
  std::uint64_t cuts_before_ = 0;
};

}  // namespace troupe::sim
