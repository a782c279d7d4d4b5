#pragma once
/// The ACLs and the ephemeral owners of a view's subtree, as of the view's own zxid. ACLs are in their canonical form (tree::canonical).

#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

#include "cluster/tree/acl.hpp"
#include "schema/ids.hpp"

namespace troupe::actors {

class subtree_access {
 public:
  void add(const std::string& path, std::string_view acl, session_id owner);
  /// The znode must have been added.
  void remove(const std::string& path);
  session_id owner_of(const std::string& path) const;

  void set_ancestor(const std::string& path, std::string_view acl);
  void remove_ancestor(const std::string& path) { ancestors_.erase(path); }

  /// Whether the client may read every znode. While the subtree is missing, its nearest ancestor decides.
  bool may_read_all(const tree::credentials&) const;

 private:
  struct counted_acl {
    tree::acl_ref list;
    std::size_t znodes = 0;  ///< never 0
  };
  using acl_counts = std::map<std::string, counted_acl, std::less<>>;
  struct entry {
    acl_counts::iterator acl;
    session_id owner = 0;
  };

  acl_counts acls_;
  /// The ACL with which the top znode was added. Most znodes have it too, and a persistent one then costs no memory here.
  std::string usual_acl_;
  std::unordered_map<std::string, entry> unusual_znodes_;
  std::map<std::string, tree::acl_ref> ancestors_;  ///< Only those that exist, so the last one is the nearest.
};

}  // namespace troupe::actors
