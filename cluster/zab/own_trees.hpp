#pragma once
/// Which tree a first ensemble keeps, if several of its voters have run alone.
///
/// Only the writes of clients decide. A tree yields to one that has all its client writes. If each tree has writes that the other
/// lacks, both nodes take no role until the operator has chosen. Epochs, zxids and ids only order trees with the same client writes.

#include <cstdint>

#include "cluster/members/membership.hpp"
#include "cluster/zab/messages.hpp"

namespace troupe::zab {

/// Sessions, feature levels, members records and expired znodes are not writes of a client. Throws kj::Exception if the payload is
/// not a transaction.
bool is_client_write(const log_record&);
/// 0 if there is none.
zxid_t last_client_write(const log_records&);

/// The only node that has ever been in sync as a member, or 0. A single node adds the other nodes of its file as observers at once, so
/// its list of members does not show that.
node_id lone_member(const membership&);

enum class tree_verdict : std::uint8_t {
  one_history,    ///< The election's winner has the whole log of the other node.
  ours_yields,    ///< This node sets its data aside, and joins without data.
  theirs_yields,  ///< The peer does.
  rivals
};

/// The peer reaches the mirrored verdict.
tree_verdict compare_trees(node_id self, const own_tree& ours, node_id peer, const own_tree& theirs);

}  // namespace troupe::zab
