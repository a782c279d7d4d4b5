#pragma once
/// What can be asked of znodes: ZooKeeper's requests as functions. All throw refusal and connection_lost.

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/zkclient/requests.hpp"
#include "client/zkclient/subtree_walk.hpp"
#include "tools/shell/session.hpp"

namespace troupe::tools::cli {

struct znode {
  std::string data;
  bool null = false;  ///< there are no data, not even empty ones
  zk::stat stat;
};

struct children {
  std::vector<std::string> names;  ///< sorted
  zk::stat stat;                   ///< of their parent
  zk::err error = zk::err::ok;     ///< only from `list_all`
};

using zkclient::creation;
using zkclient::walked_znode;

class znodes {
 public:
  explicit znodes(session& s) : session_(s) {}

  znode get(const std::string& path, bool watch = false);
  std::optional<zk::stat> exists(const std::string& path, bool watch = false);
  children list(const std::string& path, bool watch = false);
  /// Of many znodes at once; for what is refused, the reason.
  std::vector<children> list_all(const std::vector<std::string>& paths);
  std::vector<std::pair<zk::err, znode>> get_all(const std::vector<std::string>& paths);
  std::vector<std::pair<zk::err, zk::acl_list>> acl_all(const std::vector<std::string>& paths);
  std::vector<std::pair<zk::err, zk::stat>> stat_all(const std::vector<std::string>& paths);
  std::vector<zk::err> remove_each(const std::vector<std::string>& paths);
  /// One page of children, in no order. All of them if the server has no such pages.
  children list_some(const std::string& path);
  std::pair<zk::acl_list, zk::stat> acl(const std::string& path);
  /// The ACL with which a create of `path` copies that of its parent. If that ACL may not be copied (schema/parent_acl.hpp), the
  /// result is `named`. If that is empty too, this throws.
  zk::acl_list inherited_acl(const std::string& path, const zk::acl_list& named = {});
  /// Visits `top` and all below it, depth first. Only an unreadable `top` is a refusal. The visitor may send requests.
  void visit(const std::string& top, const std::function<void(const walked_znode&)>&,
             std::size_t max_level = std::numeric_limits<std::size_t>::max(), bool reads_acls = false);
  /// The paths of such a visit. Every unreadable znode is a refusal.
  std::vector<std::string> subtree_paths(const std::string& top);

  std::string create(const creation&);  ///< its path
  zk::stat set(const std::string& path, std::string_view data, std::int32_t version = -1);
  zk::stat set_acl(const std::string& path, const zk::acl_list&, std::int32_t version = -1);
  void remove(const std::string& path, std::int32_t version = -1);
  /// These two send all writes at once, and throw the first refusal. The writes after a refused write may have succeeded.
  void create_each(std::vector<creation>);
  void set_acl_of_each(const std::vector<std::string>& paths, const zk::acl_list&, std::int32_t version);
  /// All or none, children before parents as they are given; what was refused, and why.
  std::optional<refusal> remove_all(const std::vector<std::string>& paths);

  /// Of the ensemble. Its path is the same for every connect string.
  znode configuration(bool watch = false);
  void sync(const std::string& path);
  std::int32_t count_below(const std::string& path);
  std::vector<std::string> ephemerals(const std::string& prefix);
  std::vector<zk::id> who_am_i();
  void add_watch(const std::string& path, bool recursive);
  void remove_watches(const std::string& path, std::int32_t type);
  znode reconfigure(const std::string& joining, const std::string& leaving, const std::string& members,
                    std::int64_t version);

 private:
  std::string checked(const std::string& path) const;  ///< its path on the server
  session& session_;
};

}  // namespace troupe::tools::cli
