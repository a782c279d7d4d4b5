#pragma once
/// Fresher reads. Another node may acknowledge a write before this node hears of the commit, but this node
/// has nearly always received the proposal by then. So a read of a znode that a proposal changes waits until that
/// proposal is applied.
///
/// This is not a guarantee, and it never changes what a read may return. A proposal stops holding reads at the second
/// tick after its arrival, so that reads go on while the leader or the disks hang. Proposals are decoded only when a
/// read arrives, so writes alone cost next to nothing.

#include <cstddef>
#include <deque>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/work.hpp"
#include "cluster/commit/clients/connection_table.hpp"

namespace troupe::commit {

class proposal_wait {
 public:
  proposal_wait(connection_table& connections, const work_budget& budget)
      : connections_(connections), budget_(budget) {}

  void on_proposed(log_records);
  zxid_t last_proposed() const { return last_proposed_; }
  /// Whether any proposal up to this one still holds reads.
  bool is_pending(zxid_t proposal) const { return proposal > released_; }
  /// Holds the connection and returns true if a proposal changes what the read returns. It waits at most for `last`.
  bool hold(connection&, zk::op, std::string_view body, zxid_t last);
  /// The same if this zxid is a pending proposal.
  bool hold_until(connection&, zxid_t awaited);
  /// The proposals up to here are applied, or are not waited for any longer. Returns whether that released a read.
  bool release_up_to(zxid_t);
  void on_tick() { release_up_to(std::exchange(proposed_at_last_tick_, last_proposed_)); }

 private:
  /// The last proposals that change a znode, and its list of children.
  struct slot {
    std::size_t path_hash = 0;
    zxid_t znode = 0;
    zxid_t children = 0;
  };

  void index_proposals();
  slot& claim_slot(std::string_view path);
  zxid_t last_change_of(std::string_view path, bool with_children) const;

  connection_table& connections_;
  const work_budget& budget_;
  std::deque<log_record> unindexed_;
  /// A direct-mapped table, which needs no removal. A collision forgets a proposal, and its reads do not wait.
  std::vector<slot> slots_;
  std::set<std::pair<zxid_t, conn_id>> held_;
  std::vector<std::string_view> paths_;  ///< kept for its capacity
  zxid_t last_proposed_ = 0;
  zxid_t proposed_at_last_tick_ = 0;
  zxid_t released_ = 0;
};

}  // namespace troupe::commit
