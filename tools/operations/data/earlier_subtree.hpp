#pragma once
/// The znodes of a restored tree that `troupe undelete` writes into a running ensemble.

#include "cluster/tree/database.hpp"
#include "tools/operations/data/subtree_writer.hpp"

namespace troupe::subtrees {

znode_line line_of(const tree::database&, const std::string& path, const tree::znode&);

struct undelete_choices {
  bool names_moment = false;  ///< --at
  bool remove_later = false;  ///< --delete
  bool overwrite = false;
};

class earlier_subtree {
 public:
  /// Copies `top` and all below it, without ephemerals and without /zookeeper.
  earlier_subtree(const tree::database& earlier, std::string top);
  /// The same, but frees the tree as the copy grows.
  earlier_subtree(std::unique_ptr<tree::database> earlier, std::string top);
  /// Empty, for znodes that were deleted after this transaction.
  earlier_subtree(std::string top, zxid_t);

  /// Copies one znode, which is not ephemeral. With `top`, it also copies the ancestors.
  void add(const tree::database&, const std::string& path);

  bool empty() const { return znodes_.empty(); }

  /// The znodes move into the request. Throws a refusal if nothing would return, or nothing that lasts.
  write_request undelete_request(const undelete_choices&);
  /// The newer znodes that the plan would overwrite without the operator's consent.
  std::vector<std::string> conflicts(const write_plan&, const undelete_choices&) const;
  /// Throws a refusal if there are any.
  void require_no_conflict(const write_plan&, const undelete_choices&) const;

 private:
  void copy_from(const tree::database&, const std::function<void(const std::string& path)>& on_copied);
  void copy_ancestors(const tree::database&);
  bool is_emptied_container() const;

  std::string top_;
  zxid_t zxid_;
  znode_lines znodes_;
  znode_lines ancestors_;
};

}  // namespace troupe::subtrees
