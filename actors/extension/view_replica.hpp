#pragma once
/// One view, and what stands between it and the tree: its callers' chroot, their access, and the owners that the transaction log
/// lacks. It has no thread and no messages, so a node and testing::memory_tree run the same code.
///
/// Every member but `answer` passes on what the view throws, after which the object is of no use.

#include <memory>

#include "actors/extension/abstract_view.hpp"
#include "actors/extension/actor_callers.hpp"
#include "actors/extension/subtree_access.hpp"
#include "cluster/log_record.hpp"
#include "cluster/tree/subtree_copy.hpp"

namespace troupe::actors {

class view_replica {
 public:
  view_replica(const view_factory&, const node_actor_setup&);

  /// The full path of the subtree.
  const std::string& top() const { return top_; }
  const actor_callers& callers() const { return callers_; }

  /// Both take what the tree had at one zxid.
  void load_ancestors(const tree::acls_by_path&);
  void load(tree::copied_znode);

  /// False if `apply` would do nothing.
  bool is_changed_by(const log_record&) const;
  void apply(const log_record&);

  /// Throws extension::request_failed if the client may not ask, and what the view throws. `who` must not be null.
  std::string answer(const asked&);

 private:
  std::string without_chroot(std::string path) const;
  void track_ancestor(wire::Change::Reader);
  /// Also fills in the owner.
  void track(wire::Change::Reader, feed::change&);

  const std::string name_;
  const actor_callers callers_;
  const std::unique_ptr<abstract_view> view_;
  std::string top_;
  subtree_access access_;
};

}  // namespace troupe::actors
