#include "cluster/zab/own_trees.hpp"

#include <algorithm>
#include <tuple>

#include "cluster/members/history_relation.hpp"
#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"
#include "schema/zookeeper.hpp"

namespace troupe::zab {

bool is_client_write(const log_record& record) {
  wire::flat_message message(record.payload);
  const auto transaction = message.get<wire::Transaction>();
  bool writes = false;
  for (const auto change : transaction.getChanges()) {
    const auto op = static_cast<zk::op>(change.getOp());
    const bool is_expiry = transaction.getSession() == 0 && op == zk::op::delete_container;
    writes |= !(is_expiry || op == zk::op::reconfig || change.isCheck() || change.isOpenSession() ||
                change.isCloseSession() || change.isRaiseLevel());
  }
  return writes;
}

zxid_t last_client_write(const log_records& records) {
  const auto found = std::find_if(records.rbegin(), records.rend(), is_client_write);
  return found == records.rend() ? 0 : found->zxid;
}

node_id lone_member(const membership& list) {
  if (list.is_single()) return list.members.front().id;
  const auto& bound = list.identity.instances.bound;
  return bound.size() == 1 && list.quorum({bound.front().node}) ? bound.front().node : node_id{0};
}

tree_verdict compare_trees(node_id self, const own_tree& ours, node_id peer, const own_tree& theirs) {
  if (ours.ensemble_id != 0 && ours.ensemble_id == theirs.ensemble_id) return tree_verdict::one_history;
  // Nothing shows which writes an import shares with another tree, so it only makes a tree without any client write yield.
  const auto is_import = [](const own_tree& tree) { return tree.ensemble_id == 0 && tree.current_epoch == 0; };
  if (is_import(ours) || is_import(theirs)) {
    if (ours.last_write == 0) return tree_verdict::ours_yields;
    return theirs.last_write == 0 ? tree_verdict::theirs_yields : tree_verdict::one_history;
  }
  const auto common = last_common_zxid(ours.epochs, theirs.epochs);
  const bool we_have_more = ours.last_write > common;
  const bool they_have_more = theirs.last_write > common;
  if (we_have_more && they_have_more) return tree_verdict::rivals;
  // A node with an ensemble id announces its members, so that the other cannot lead. The rest is the order of an election.
  const auto rank = [](node_id id, const own_tree& tree) {
    return std::tuple(tree.has_grown, tree.ensemble_id, tree.current_epoch, tree.last, id);
  };
  const bool we_would_lead = rank(self, ours) > rank(peer, theirs);
  const auto& of_follower = we_would_lead ? theirs : ours;
  if (of_follower.last <= common && of_follower.ensemble_id == 0) return tree_verdict::one_history;
  const bool ours_stays = we_have_more || (!they_have_more && we_would_lead);
  return ours_stays ? tree_verdict::theirs_yields : tree_verdict::ours_yields;
}

}  // namespace troupe::zab
