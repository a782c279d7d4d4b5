#include "tools/commands/data/subtree.hpp"

#include <stdexcept>
#include <utility>
#include <vector>

#include "actors/zkclient/permissions.hpp"
#include "cluster/tree/path.hpp"
#include "schema/zookeeper_records.hpp"
#include "tools/commands/data/sequence_counters.hpp"

namespace troupe::tools {

namespace {

std::string child_of(const std::string& parent, std::string_view name) {
  auto path = parent == "/" ? parent : parent + "/";
  return path.append(name);
}

/// `found`: its children.
void read_below(zkclient::client& from, const std::string& path, subtree& to, std::vector<std::string>& found) {
  read_znode(from, path, to);
  from.send(
      zk::op::get_children,
      [path](jute::writer& w) {
        w.ustring(path);
        w.boolean(false);
      },
      [path, &found](zk::err e, jute::reader& in) {
        if (e == zk::err::no_node) return;
        if (e != zk::err::ok) throw refused(path, "read", e);
        for (auto n = in.count(4); n != 0 && in.ok(); --n) {
          auto child = child_of(path, in.ustring());
          if (child != "/zookeeper") found.push_back(std::move(child));
        }
      });
}

/// Empty if there is no such znode.
subtree read_what_is_there(zkclient::client& from, const std::string& top) {
  subtree out;
  for (std::vector<std::string> level{top}, next; !level.empty(); level = std::exchange(next, {})) {
    for (const auto& path : level) read_below(from, path, out, next);
    from.wait();
  }
  return out;
}

}  // namespace

std::runtime_error refused(const std::string& path, const std::string& doing, zk::err e) {
  return std::runtime_error(path + ": cannot be " + doing + ": " + zkclient::text_of(e));
}

void read_znode(zkclient::client& from, const std::string& path, subtree& to) {
  const auto path_only = [path](jute::writer& w) {
    w.ustring(path);
    w.boolean(false);
  };
  from.send(zk::op::get_data, path_only, [path, &to](zk::err e, jute::reader& in) {
    if (e == zk::err::no_node) return;
    if (e != zk::err::ok) throw refused(path, "read", e);
    bool null = false;
    znode_line line{path, std::string(in.buffer(&null)), {}};
    if (null) line.data.reset();
    const auto stat = zk::read_stat(in);
    if (stat.ephemeral_owner != 0) {
      ++to.ephemerals;
      return;
    }
    line.sequence = next_sequence_of(stat);
    to.czxids[path] = stat.czxid;
    to.versions[path] = {stat.version, stat.aversion};
    to.znodes.emplace(path, std::move(line));
  });
  from.send(
      zk::op::get_acl, [path](jute::writer& w) { w.ustring(path); },
      [path, &to](zk::err e, jute::reader& in) {
        const auto at = to.znodes.find(path);
        if (at == to.znodes.end()) return;
        if (e == zk::err::no_node) {
          to.znodes.erase(at);
          return;
        }
        if (e != zk::err::ok) throw refused(path, "read", e);
        at->second.acl = without_open_acl(zk::read_acl(in));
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
    at.send(
        zk::op::del,
        [&](jute::writer& w) {
          w.ustring(path);
          w.i32(there.versions.at(path).first);
        },
        [path](zk::err e, jute::reader&) {
          if (e == zk::err::not_empty)
            throw std::runtime_error(path + ": cannot be deleted: it has ephemeral descendants");
          if (e != zk::err::ok && e != zk::err::no_node) throw refused(path, "deleted", e);
        });
  }
  at.wait();
  return removed;
}

}  // namespace troupe::tools
