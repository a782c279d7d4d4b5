#include "tools/operations/data/subtree.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>
#include <vector>

#include "client/zkclient/permissions.hpp"
#include "client/zkclient/subtree_walk.hpp"
#include "cluster/tree/path.hpp"
#include "tools/operations/data/sequence_counters.hpp"

namespace troupe::subtrees {

namespace {

void add_znode(subtree& to, znode_line line, const zk::stat& stat) {
  if (stat.ephemeral_owner != 0) {
    ++to.ephemerals;
    return;
  }
  auto path = line.path;
  to.znodes.emplace(std::move(path), present_znode{std::move(line), stat.czxid, stat.version, stat.aversion});
}

/// With `permissions`, a masked ACL is an error.
void for_each_znode(zkclient::znode_client& from, const std::string& top, zkclient::permission_check* permissions,
                    const std::function<void(zkclient::walked_znode&)>& take) {
  for (zkclient::subtree_walk walk(top, {.permissions = permissions}); !walk.is_done();) {
    for (auto& znode : walk.next_batch(from)) {
      if (znode.error == zk::err::no_node) continue;
      if (znode.error != zk::err::ok) throw refused(znode.line.path, "read", znode.error);
      if (permissions != nullptr && znode.is_acl_masked)
        throw std::runtime_error(znode.line.path +
                                 ": its complete ACL cannot be read without ADMIN permission. Log in as a user who "
                                 "has that permission, or as a superuser (--auth, --jaas or --tls-certificate)");
      take(znode);
    }
  }
}

}  // namespace

subtree read_what_is_there(zkclient::znode_client& from, const std::string& top,
                           const std::function<void(znode_line&)>& on_read) {
  subtree out;
  for_each_znode(from, top, nullptr, [&](zkclient::walked_znode& znode) {
    if (znode.stat.ephemeral_owner == 0) on_read(znode.line);
    add_znode(out, std::move(znode.line), znode.stat);
  });
  return out;
}

refusal refused(const std::string& path, const std::string& doing, zk::err e) {
  return {refusal_cause::request_failed, path, ": cannot be " + doing + ": " + zkclient::text_of(e), e};
}

void read_znode(zkclient::znode_client& from, const std::string& path, subtree& to) {
  from.get_data(path, [path, &to](zk::err e, zkclient::znode_data found) {
    if (e == zk::err::no_node) return;
    if (e != zk::err::ok) throw refused(path, "read", e);
    add_znode(to, {path, std::move(found.data), {}, 0, next_sequence_of(found.stat)}, found.stat);
  });
  from.get_acl(path, [path, &to](zk::err e, zk::acl_list acl) {
    const auto at = to.znodes.find(path);
    if (at == to.znodes.end()) return;
    if (e == zk::err::no_node) {
      to.znodes.erase(at);
      return;
    }
    if (e != zk::err::ok) throw refused(path, "read", e);
    at->second.acl = zkclient::without_open_acl(std::move(acl));
  });
}

listed_subtree read_subtree(zkclient::znode_client& from, zkclient::permission_check& permissions,
                            const std::string& top) {
  listed_subtree out;
  for_each_znode(from, top, &permissions, [&](zkclient::walked_znode& znode) {
    if (znode.stat.ephemeral_owner != 0)
      ++out.ephemerals;
    else
      out.znodes.push_back(std::move(znode.line));
  });
  if (out.znodes.empty() && out.ephemerals == 0) throw std::runtime_error(top + ": there is no such znode");
  std::sort(out.znodes.begin(), out.znodes.end(),
            [](const znode_line& a, const znode_line& b) { return tree::walk_order()(a.path, b.path); });
  return out;
}

}  // namespace troupe::subtrees
