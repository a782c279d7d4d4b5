#include "tools/commands/subtree.hpp"

#include <stdexcept>
#include <utility>
#include <vector>

#include "cluster/tree/path.hpp"
#include "schema/expiring.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::tools {

namespace {

const zk::acl_list open_to_all{{zk::perm::all, {"world", "anyone"}}};

std::runtime_error refused(const std::string& path, const std::string& doing, zk::err e) {
  return std::runtime_error(path + ": cannot be " + doing + ": " + zkclient::text_of(e));
}

std::string child_of(const std::string& parent, std::string_view name) {
  auto path = parent == "/" ? parent : parent + "/";
  return path.append(name);
}

/// How a znode of that kind is asked for.
struct create_mode {
  zk::op op = zk::op::create;
  std::int32_t flags = 0;
};

create_mode create_mode_of(const znode_line& line) {
  if (line.expiry == container_owner) return {.op = zk::op::create_container, .flags = 4};
  if (is_ttl_owner(line.expiry)) return {.op = zk::op::create_ttl, .flags = 5};
  return {};
}

/// Without its children.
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

subtree read_subtree(zkclient::client& from, const std::string& top) {
  auto out = read_what_is_there(from, top);
  if (!out.znodes.contains(top) && out.ephemerals == 0) throw std::runtime_error(top + ": there is no such znode");
  return out;
}

import_result write_znodes(zkclient::client& to, const std::map<std::string, znode_line, tree::walk_order>& wanted,
                           bool dry, const std::function<void(const std::string&)>& told) {
  auto all = wanted;
  for (const auto& [path, line] : wanted)
    for (auto above = std::string(tree::parent_of(path)); above.size() > 1 && !all.contains(above);
         above = std::string(tree::parent_of(above)))
      all.emplace(above, znode_line{above, std::string(), {}});
  subtree there;
  for (const auto& [path, line] : all) read_znode(to, path, there);
  to.wait();

  import_result out;
  for (const auto& one : all) {
    const std::string& path = one.first;
    const znode_line& line = one.second;
    const auto& acl = line.acl.empty() ? open_to_all : line.acl;
    const auto put_data = [&line](jute::writer& w) {
      if (line.data)
        w.buffer(*line.data);
      else
        w.null_buffer();
    };
    const auto must_be = [path](const char* doing) {
      return [path, doing](zk::err e, jute::reader&) {
        if (e != zk::err::ok) throw refused(path, doing, e);
      };
    };
    const auto now = there.znodes.find(path);
    if (now == there.znodes.end()) {
      ++out.created;
      told("+ " + path + " " + preview(line.data));
      if (dry) continue;
      const auto mode = create_mode_of(line);
      to.send(
          mode.op,
          [&](jute::writer& w) {
            w.ustring(path);
            put_data(w);
            zk::write(w, acl);
            w.i32(mode.flags);
            if (mode.op == zk::op::create_ttl) w.i64(ttl_of(line.expiry));
          },
          must_be("created"));
      continue;
    }
    if (!wanted.contains(path)) continue;
    if (now->second.data == line.data && now->second.acl == line.acl) {
      ++out.same;
      continue;
    }
    ++out.changed;
    told("~ " + path + " " + preview(now->second.data) + " -> " + preview(line.data));
    if (dry) continue;
    const auto [version, aversion] = there.versions.at(path);
    if (now->second.data != line.data)
      to.send(
          zk::op::set_data,
          [&, version = version](jute::writer& w) {
            w.ustring(path);
            put_data(w);
            w.i32(version);
          },
          must_be("written"));
    if (now->second.acl != line.acl)
      to.send(
          zk::op::set_acl,
          [&, aversion = aversion](jute::writer& w) {
            w.ustring(path);
            zk::write(w, acl);
            w.i32(aversion);
          },
          must_be("given its ACL"));
  }
  to.wait();
  return out;
}

std::size_t remove_others(zkclient::client& at, const std::string& top,
                          const std::map<std::string, znode_line, tree::walk_order>& wanted, bool dry,
                          const std::function<void(const std::string&)>& told) {
  const auto there = read_what_is_there(at, top);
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
          if (e == zk::err::not_empty) throw std::runtime_error(path + ": cannot be deleted: ephemerals are below it");
          if (e != zk::err::ok && e != zk::err::no_node) throw refused(path, "deleted", e);
        });
  }
  at.wait();
  return removed;
}

}  // namespace troupe::tools
