#pragma once
/// The ACLs that decide who may learn of a change: those of the changed znode and of its ancestors.
///
/// A client that reads its way down from a path needs READ on every znode that it lists. A subscription or a recursive
/// watch at that path needs the same. The watch notifier has no tree, so the commit processor sends these ACLs along.

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "cluster/tree/acl.hpp"

namespace troupe::commit {

/// An ACL that does not let everybody READ.
struct path_acl {
  std::uint32_t change = 0;     ///< the number of the change that it guards
  std::uint32_t path_size = 0;  ///< the ACL's znode is this prefix of the changed path
  tree::acl_ref acl;
};

/// Sorted by change. Empty, and so without an allocation, where everybody may read.
using path_acls = std::vector<path_acl>;

inline std::span<const path_acl> acls_of_change(std::span<const path_acl> all, std::uint32_t change) {
  const auto first = std::partition_point(all.begin(), all.end(), [&](auto& one) { return one.change < change; });
  const auto end = std::partition_point(first, all.end(), [&](auto& one) { return one.change == change; });
  return {first, end};
}

/// Whether `who` may READ every znode from the watched one down to the changed one. `acls` are those of one change.
inline bool may_read_down_from(std::size_t watched_path_size, std::span<const path_acl> acls,
                               std::span<const zk::id> who) {
  return std::all_of(acls.begin(), acls.end(), [&](const path_acl& one) {
    return one.path_size < watched_path_size || tree::allowed(one.acl, zk::perm::read, who);
  });
}

/// Whether `who` may READ the one znode whose path is this prefix of the changed path.
inline bool may_read_at(std::size_t path_size, std::span<const path_acl> acls, std::span<const zk::id> who) {
  return std::all_of(acls.begin(), acls.end(), [&](const path_acl& one) {
    return one.path_size != path_size || tree::allowed(one.acl, zk::perm::read, who);
  });
}

}  // namespace troupe::commit
