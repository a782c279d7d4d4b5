#pragma once
/// The room from which a leader admits small ephemeral znodes and their containers while the disks or the memory are full.
///
/// A znode is charged until it is deleted. One session may use only a share, so that a runaway client leaves room for the
/// locks of the others. On full disks the transaction log keeps growing under creates and deletes, so there a session gets a
/// deleted znode's charge back only at the end of the minute. Other sessions can use that room at once.
///
/// Blocked sessions (blocked_sessions.hpp) may also make small writes that are not locks. Those may use only the spare room, which
/// is half of the reserve and half of a share.
///
/// The reserve does not depend on free disk space: a node that has no room for it stops serving (disk_budget::lock_room_bytes).

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "cluster/commit/transaction_builder.hpp"

namespace troupe::commit {

class ephemeral_reserve {
 public:
  /// A larger request gets nothing from the reserve.
  static constexpr std::size_t max_request_bytes = 4096;
  static constexpr std::uint64_t max_bytes = std::uint64_t{4} << 20;
  static constexpr std::uint64_t shares = 16;
  /// For the records of a znode's create and delete, beside its path, data and ACL.
  static constexpr std::uint64_t znode_overhead_bytes = 512;
  static constexpr std::int64_t refund_interval_ms = 60'000;

  /// The reserve is at most a 32nd of the largest tree.
  void fit_to_tree_limit(std::uint64_t tree_limit_bytes) { tree_limit_bytes_ = tree_limit_bytes; }
  bool admits(session_id, std::span<const change_draft>) const;
  /// Whether the changes fit into the spare room.
  bool spares(session_id, std::span<const change_draft>) const;
  /// An estimate of that, for a request that is not prepared yet.
  bool may_spare(session_id, std::size_t request_bytes) const;
  /// Does nothing unless the change is a create, setData or setACL.
  void charge(session_id, const change_draft&);
  /// Does nothing unless the change deletes a charged znode.
  void release(const change_draft&, bool is_disk_full);
  void on_tick(std::int64_t now_ms);
  bool is_unused() const { return used_bytes_ == 0; }
  /// The ensemble has room for the charged znodes, or a leadership begins.
  void clear();

 private:
  struct znode_charge {
    session_id session = 0;
    std::uint64_t bytes = 0;
  };

  std::uint64_t size_bytes() const;
  bool fits(session_id, std::uint64_t bytes, std::uint64_t room_bytes) const;
  void refund_to_session(const znode_charge&);

  std::uint64_t tree_limit_bytes_ = UINT64_MAX;
  std::uint64_t used_bytes_ = 0;  ///< the charges of `znodes_`
  std::map<session_id, std::uint64_t> bytes_by_session_;
  std::multimap<std::string, znode_charge, std::less<>> znodes_;
  std::vector<znode_charge> awaiting_refund_;
  std::int64_t last_refund_ms_ = 0;
};

}  // namespace troupe::commit
