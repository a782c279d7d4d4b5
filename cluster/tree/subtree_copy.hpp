#pragma once
/// Copies a subtree as it was at one zxid, in steps between which the database goes on changing.
///
/// The copy walks down the tree. If a transaction is about to change or delete a znode that the walk has not reached, that znode is
/// copied first. So the copy holds only those znodes and one step's result, however large the subtree is.

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "cluster/log_record.hpp"
#include "cluster/tree/database.hpp"

namespace troupe::tree {

/// Whether `path` is `top` or lies below it.
bool is_in_subtree(std::string_view path, std::string_view top);

struct copied_znode {
  std::string path;
  std::string data;
  zk::stat stat;  ///< The fields about children may be from a later zxid.
  acl_ref acl;
};

using acls_by_path = std::map<std::string, acl_ref>;
/// Of the ancestors of `top` that exist.
acls_by_path acls_above(const database&, std::string_view top);

struct copy_extent {
  bool with_data = true;
  /// Whether the children of a znode are copied. It is asked about the znode as it was at the copy's zxid. Null: always.
  std::function<bool(std::string_view path, const acl_ref&)> includes_children{};
};

class subtree_copy {
 public:
  /// `max_held_bytes` limits the znodes that wait for the next `take`.
  subtree_copy(const database&, std::string top, std::size_t max_held_bytes, copy_extent = {});

  zxid_t zxid() const { return zxid_; }
  /// The database must apply all of these records before the next `take`, and no others.
  void before_applying(const database&, std::span<const log_record>);
  /// Returns the next znodes, after about so much work (base/work.hpp). Each znode comes once, and after its parent.
  std::vector<copied_znode> take(const database&, std::uint64_t work);
  bool is_complete() const { return open_.empty() && held_.empty() && !has_overflowed_; }
  /// Too much has changed between two steps, so the copy cannot be completed.
  bool has_overflowed() const { return has_overflowed_; }

 private:
  /// A znode whose children the walk is visiting. The walk goes from the last slot to the first, because a delete moves the last
  /// child into the free slot. A child that is still to be visited therefore stays below `next_slot`.
  struct open_parent {
    std::uint64_t serial = 0;
    std::size_t path_size = 0;                  ///< Its path is this prefix of `path_`.
    std::uint32_t next_slot = 0;                ///< The children from this slot on have been visited.
    std::unordered_set<std::uint64_t> moved{};  ///< Visited children that a delete may have moved below `next_slot`.
  };

  /// Null if there is no such znode, or if it was created after `zxid_`.
  const znode* find_original(const database&, std::string_view path) const;
  /// Returns whether the children of the znode are to be copied.
  bool hold(const database&, std::string path, const znode&);
  void open(const znode&);
  void close();
  void copy_before_change(const database&, const znode&);

  std::string top_;
  zxid_t zxid_;
  std::size_t max_held_bytes_;
  copy_extent extent_;
  std::string path_;               ///< of the last open parent
  std::vector<open_parent> open_;  ///< from the top down
  std::unordered_map<std::uint64_t, std::size_t> depth_by_serial_;
  /// The serials of znodes that were copied before the walk reached them, each with the result of `hold`.
  std::unordered_map<std::uint64_t, bool> copied_early_;
  std::vector<copied_znode> held_;
  std::size_t held_bytes_ = 0;
  bool has_overflowed_ = false;
};

}  // namespace troupe::tree
