#include "tools/commands/data/subtree.hpp"

#include <stdexcept>
#include <utility>
#include <vector>

#include "actors/zkclient/permissions.hpp"
#include "actors/zkclient/subtree_walk.hpp"
#include "cluster/tree/path.hpp"
#include "tools/commands/data/sequence_counters.hpp"

namespace troupe::tools {

namespace {

void add_znode(subtree& to, znode_line line, const zk::stat& stat) {
  if (stat.ephemeral_owner != 0) {
    ++to.ephemerals;
    return;
  }
  const auto path = line.path;
  to.czxids[path] = stat.czxid;
  to.versions[path] = {stat.version, stat.aversion};
  to.znodes.emplace(path, std::move(line));
}

/// Empty if there is no such znode.
subtree read_what_is_there(zkclient::client& from, const std::string& top) {
  subtree out;
  zkclient::typed_client typed(from);
  for (zkclient::subtree_walk walk(top); !walk.is_done();) {
    for (auto& znode : walk.next_batch(typed)) {
      if (znode.error == zk::err::no_node) continue;
      if (znode.error != zk::err::ok) throw refused(znode.line.path, "read", znode.error);
      add_znode(out, std::move(znode.line), znode.stat);
    }
  }
  return out;
}

}  // namespace

std::runtime_error refused(const std::string& path, const std::string& doing, zk::err e) {
  return std::runtime_error(path + ": cannot be " + doing + ": " + zkclient::text_of(e));
}

void read_znode(zkclient::client& from, const std::string& path, subtree& to) {
  zkclient::typed_client typed(from);
  typed.get_data(path, [path, &to](zk::err e, zkclient::znode_data found) {
    if (e == zk::err::no_node) return;
    if (e != zk::err::ok) throw refused(path, "read", e);
    add_znode(to, {path, std::move(found.data), {}, 0, next_sequence_of(found.stat)}, found.stat);
  });
  typed.get_acl(path, [path, &to](zk::err e, zk::acl_list acl) {
    const auto at = to.znodes.find(path);
    if (at == to.znodes.end()) return;
    if (e == zk::err::no_node) {
      to.znodes.erase(at);
      return;
    }
    if (e != zk::err::ok) throw refused(path, "read", e);
    at->second.acl = without_open_acl(std::move(acl));
  });
}

subtree read_subtree(zkclient::client& from, const std::string& top) {
  auto out = read_what_is_there(from, top);
  if (!out.znodes.contains(top) && out.ephemerals == 0) throw std::runtime_error(top + ": there is no such znode");
  zkclient::session_permissions permissions(from);
  for (const auto& [path, line] : out.znodes) {
    if (!zkclient::has_masked_digest(line.acl) || permissions.missing(line.acl, zk::perm::admin) == 0) continue;
    throw std::runtime_error(path +
                             ": its complete ACL cannot be read without ADMIN permission. Log in as a user who "
                             "has that permission, or as a superuser (--auth, --jaas or --tls-certificate)");
  }
  return out;
}

std::size_t remove_others(zkclient::client& at, const std::string& top,
                          const std::map<std::string, znode_line, tree::walk_order>& wanted, bool dry,
                          const std::function<void(const std::string&)>& told) {
  const auto there = read_what_is_there(at, top);
  zkclient::session_permissions permissions(at);
  for (const auto& znode : there.znodes) {
    if (znode.first == "/" || wanted.contains(znode.first)) continue;
    const std::string parent(tree::parent_of(znode.first));
    if (const auto known = there.znodes.find(parent); known != there.znodes.end())
      permissions.require(parent, known->second.acl, zk::perm::del);
    else
      permissions.require(parent, zk::perm::del);
  }
  std::size_t removed = 0;
  // Children before their parents.
  for (auto znode = there.znodes.rbegin(); znode != there.znodes.rend(); ++znode) {
    const auto& path = znode->first;
    if (path == "/" || wanted.contains(path)) continue;
    ++removed;
    told("- " + path + " " + preview(znode->second.data));
    if (dry) continue;
    zkclient::typed_client(at).remove(path, there.versions.at(path).first, [path](zk::err e) {
      if (e == zk::err::not_empty) throw std::runtime_error(path + ": cannot be deleted: it has ephemeral descendants");
      if (e != zk::err::ok && e != zk::err::no_node) throw refused(path, "deleted", e);
    });
  }
  at.wait();
  return removed;
}

}  // namespace troupe::tools
