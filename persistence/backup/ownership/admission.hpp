#pragma once
/// Who may write to a backup repository. Scheduled backups and `troupe backup now` follow the same rules.
///
/// The repository belongs to the history of its newest base backup. That history may continue the log, and a relative that was restored
/// or recovered may start a new timeline. Where the backup or the node has no id, the node needs other proof: its ensemble has recorded
/// the repository's id, its log holds the last archived transaction, or it took the newest backup. A higher epoch or zxid proves nothing.

#include <optional>
#include <string>
#include <vector>
#include "cluster/backup/archive_state.hpp"
#include "persistence/backup/repository/store.hpp"

namespace troupe::backup {

struct write_request {
  node_files node;
  zxid_t committed = 0;
  archive_state recorded{};  ///< what the node's ensemble knows of its backups
  bool by_hand = false;
  bool take_over = false;  ///< the operator states that the repository is now this ensemble's
  bool new_key = false;    ///< the operator states that the repository's key is lost
};

struct archived_transaction {
  zxid_t zxid = 0;
  std::int64_t time_ms = 0;
  bool surely_committed = false;  ///< false for a base backup, which an earlier release may have taken by hand
};

struct admission {
  struct corrupted_piece {
    log_piece piece;
    std::string problem;
  };

  lineage writer;
  bool new_timeline = false;  ///< the caller has to check the lease of the previous owner
  bool proven = true;         ///< false: the node is admitted only on the operator's word, or has yet to catch up
  zxid_t must_reach = 0;      ///< the node lags behind the repository until it has committed this transaction
  std::optional<archived_transaction> end;
  std::vector<corrupted_piece> corrupted;  ///< log files after `end`, which have to be written again
};

/// Only reads. Throws persistence::storage_error, with the remedy, if the node must not write.
admission admit(const store&, const contents&, std::optional<std::uint64_t> repository_id, const write_request&);

/// A base backup takes minutes. Throws persistence::storage_error if another ensemble has completed one since the admission.
void require_no_new_owner(const contents& admitted, const contents& now, const lineage& writer);

}  // namespace troupe::backup
