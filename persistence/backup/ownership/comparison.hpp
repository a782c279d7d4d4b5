#pragma once
/// Reads the history of a node and that of a repository, and relates them (cluster/members/history_relation.hpp).
/// The functions throw persistence::storage_error.

#include "persistence/backup/repository/store.hpp"

namespace troupe::backup {

struct node_history {
  lineage origin{};
  epoch_chain epochs{};
  zxid_t checkpoint = 0;
};

/// Leaves out the transactions after `committed`. No other thread of the process may be reading the node's checkpoint.
node_history read_history(const node_files&, zxid_t committed);

/// What the node's history is to that of the base backup.
zab::relation relate(const node_history&, const manifest&);

struct comparison {
  zab::relation found = zab::relation::unknown;
  zxid_t archived = 0;  ///< The last transaction of the repository's owner, even after a gap. Not set after a conflict.
};

/// Compares with the newest base backup, if any, and with the log after it. Reads two log files, unless they are corrupted.
comparison compare_with_archive(const node_history&, const store&, const contents&);

/// True if a restore or recovery has given the node transactions that contradict the archive of the history it came from.
/// Its identity cannot show that, because all forks of a history have the same id.
bool descends_from_other_fork(const node_history&, const store&, const contents&);

}  // namespace troupe::backup
