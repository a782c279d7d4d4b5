#pragma once
/// Which parts of a repository and of a node's transaction log are the past of a running ensemble.

#include <cstdint>
#include <map>

#include "persistence/backup/repository/store.hpp"

namespace troupe::backup {

/// The transactions that the newest history of a repository has made or inherited. The others were undone by a restore, or are of an
/// earlier owner of the repository.
class inherited_log {
 public:
  explicit inherited_log(const contents&);
  bool contains(zxid_t) const;

 private:
  std::map<zxid_t, zxid_t> ends_;  ///< the last inherited transaction, by the checkpoint of each base backup
};

/// The client protocol has no history id. A client recognizes the log of its ensemble by a transaction of its own session.
struct own_transaction {
  session_id session = 0;
  zxid_t after = 0;  ///< the transaction is later than this zxid
  zxid_t last = 0;   ///< and not later than this one; equal to `after` if the client could not write
};

enum class log_owner : std::uint8_t { unknown, this_ensemble, another_ensemble };
log_owner owner_of(const store&, const contents&, const own_transaction&);
log_owner owner_of(const node_files&, const own_transaction&);

/// Throws foreign_backups if the newest backup is neither of the node's history nor of an ancestor.
void require_backups_of(const node_files&, zxid_t committed, const store&, const contents&);
/// Throws persistence::storage_error if the base backup is of an earlier owner of the repository.
void require_related_to_newest(const contents&, const manifest&);

}  // namespace troupe::backup
