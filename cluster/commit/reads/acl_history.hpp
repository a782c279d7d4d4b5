#pragma once
/// Finds the ACLs that guard a change (path_acls.hpp), whether the change was just applied or comes from the log.
///
/// A change is guarded by the latest ACL of its znode and of each ancestor: the ACL in the tree or, if that znode has
/// been deleted since, the ACL that it had at the end. So setACL also closes a znode's past, and deleting the znode does
/// not open that past again.
///
/// The ACLs of deleted znodes are kept in memory, as tombstones. Deletions from before the node's start, and those whose
/// tombstones were dropped at the memory limit, are found again by one scan of the log when a replay needs them.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cluster/commit/past_records.hpp"
#include "cluster/commit/path_acls.hpp"
#include "cluster/tree/database.hpp"

namespace troupe::commit {

class acl_history {
 public:
  /// `start`: the zxid of the tree that the node starts with. `max_bytes`: of tombstones from applied transactions.
  acl_history(zxid_t start, std::size_t max_bytes) : max_bytes_(max_bytes) { reset(start); }

  /// Forgets all tombstones. Deletions up to `zxid` are only in the log from now on.
  void reset(zxid_t zxid);

  /// Must be called for every change of a transaction before `collect` is called for any of them.
  void on_applied(zxid_t zxid, const tree::applied_change& change) {
    if (change.acl && change.what == tree::applied_change::kind::deleted) on_deleted(zxid, change);
  }

  struct change_ref {
    zxid_t zxid = 0;
    std::uint32_t number = 0;  ///< becomes path_acl::change
    std::string_view path;
    bool is_deletion = false;
  };
  /// Appends the ACLs that guard the change.
  void collect(const tree::database&, const change_ref&, path_acls& out) const;

  /// As commit_processor::add_acls.
  std::optional<past_records_wanted> add_acls(const tree::database&, past_records&);

 private:
  struct tombstone {
    zxid_t created = 0;  ///< 0 if found by a scan: the ACL then also guards earlier znodes of the same path
    tree::acl_ref acl;
  };
  /// A search of the log for the deletions between `request.after` and `horizon_`.
  struct log_scan {
    past_records_wanted request;  ///< is repeated when the scan is complete
    zxid_t horizon = 0;           ///< when the scan began
    /// Znodes that lost a child or got a new ACL. Only these need a tombstone when they are deleted.
    std::set<std::string, std::less<>> candidates{};
  };

  void on_deleted(zxid_t, const tree::applied_change&);
  bool restricts_anything(const tree::database& db) const { return db.has_acls() || !tombstones_.empty(); }
  tree::acl_ref acl_at_deletion(std::string_view path, zxid_t alive_at) const;
  path_acls acls_of(const tree::database&, const log_record&) const;
  std::optional<past_records_wanted> continue_scan(past_records&);
  void scan(const log_record&);

  std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  std::map<std::string, std::map<zxid_t, tombstone>, std::less<>> tombstones_;  ///< by path and zxid of the deletion
  zxid_t last_deletion_ = 0;                                                    ///< of the newest tombstone
  zxid_t horizon_ = 0;         ///< deletions after this zxid were seen when they were applied
  zxid_t complete_after_ = 0;  ///< changes after this zxid have all the tombstones that they need
  std::optional<log_scan> scan_;
};

/// Whether the ACL keeps anybody from reading.
inline bool restricts_reading(const tree::acl_ref& acl) { return acl && !tree::allowed(acl, zk::perm::read, {}); }

}  // namespace troupe::commit
