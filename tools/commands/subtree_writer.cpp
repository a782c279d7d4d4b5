/// `write_znodes` of subtree.hpp.

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/tree/path.hpp"
#include "schema/expiring.hpp"
#include "schema/zookeeper_records.hpp"
#include "tools/commands/sequence_counters.hpp"
#include "tools/commands/subtree.hpp"

namespace troupe::tools {

namespace {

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

void write_data(jute::writer& out, const znode_line& line) {
  if (line.data)
    out.buffer(*line.data);
  else
    out.null_buffer();
}

void write_acl(jute::writer& out, const zk::acl_list& acl) {
  static const zk::acl_list open_to_all{{zk::perm::all, {"world", "anyone"}}};
  zk::write(out, acl.empty() ? open_to_all : acl);
}

zkclient::client::answer must_succeed(const std::string& path, const char* doing) {
  return [path, doing](zk::err error, jute::reader&) {
    if (error != zk::err::ok) throw refused(path, doing, error);
  };
}

class subtree_writer {
 public:
  subtree_writer(zkclient::client& to, bool dry, const std::function<void(const std::string&)>& told)
      : to_(to), dry_(dry), told_(told) {}

  import_result write(const znode_lines& wanted, const znode_lines& ancestors) {
    auto all = wanted;
    for (const auto& one : wanted)
      for (auto above = std::string(tree::parent_of(one.first)); above.size() > 1 && !all.contains(above);
           above = std::string(tree::parent_of(above))) {
        const auto known = ancestors.find(above);
        all.emplace(above, known != ancestors.end() ? known->second : znode_line{above, std::string(), {}});
      }
    for (const auto& one : all) read_znode(to_, one.first, there_);
    to_.wait();
    plan_counters(all, wanted);
    for (const auto& [path, line] : all) {
      const auto now = there_.znodes.find(path);
      if (now == there_.znodes.end())
        create(line);
      else if (wanted.contains(path))
        update(line, now->second);
    }
    for (const auto& [path, number] : counters_) told_("# " + path + " next sequence number " + std::to_string(number));
    if (!dry_) raise_sequence_counters(to_, counters_);
    for (const auto& [line, version] : widened_) set_acl(line->path, line->acl, version);
    to_.wait();
    return result_;
  }

 private:
  /// Finds the counters that would be too low after the creates, each of which counts one.
  void plan_counters(const znode_lines& all, const znode_lines& wanted) {
    std::map<std::string, std::int32_t> needed;
    for (const auto& [path, line] : all) {
      const bool exists = there_.znodes.contains(path);
      if (line.sequence > 0 && (!exists || wanted.contains(path))) needed[path] = line.sequence;
      if (path == "/") continue;
      const std::string parent(tree::parent_of(path));
      if (!exists) ++new_children_[parent];
      const auto after = wanted.contains(path) && all.contains(parent) ? sequence_after(path) : 0;
      if (after != 0) needed[parent] = std::max(needed[parent], after);
    }
    for (const auto& [path, number] : needed) {
      const auto now = there_.znodes.find(path);
      const auto created = new_children_.find(path);
      const auto reached = (now == there_.znodes.end() ? 0 : now->second.sequence) +
                           (created == new_children_.end() ? 0 : created->second);
      if (reached < number) counters_[path] = number;
    }
  }

  bool has_work_below(const std::string& path) const {
    return new_children_.contains(path) || counters_.contains(path);
  }

  /// The final ACL may forbid the writes that complete a znode. Until they are done, this client gets all permissions. An anonymous
  /// client can only give them to everybody, so it does that only for a znode that everybody may read.
  std::optional<zk::acl_list> widened(const zk::acl_list& acl) {
    const auto gives_world = [&](std::int32_t permissions) {
      return std::any_of(acl.begin(), acl.end(), [&](const auto& entry) {
        return entry.who.scheme == "world" && (entry.perms & permissions) == permissions;
      });
    };
    if (acl.empty() || gives_world(zk::perm::all)) return {};
    if (!is_authenticated()) return gives_world(zk::perm::read) ? std::optional(zk::acl_list{}) : std::nullopt;
    auto more = acl;
    more.push_back({zk::perm::all, {"auth", ""}});
    return more;
  }

  bool is_authenticated() {
    if (authenticated_) return *authenticated_;
    const auto reply = to_.request(zk::op::who_am_i, {});
    jute::reader in(reply.body);
    bool found = false;
    for (auto left = reply.error == zk::err::ok ? in.count(8) : 0; left > 0 && in.ok(); --left) {
      const auto scheme = in.ustring();
      in.ustring();
      found = found || scheme == "digest" || scheme == "sasl" || scheme == "x509";
    }
    authenticated_ = found;
    return found;
  }

  void create(const znode_line& line) {
    ++result_.created;
    told_("+ " + line.path + " " + preview(line.data));
    if (dry_) return;
    const auto for_now = has_work_below(line.path) ? widened(line.acl) : std::nullopt;
    if (for_now) widened_.emplace_back(&line, 0);
    const auto mode = create_mode_of(line);
    const auto request = [&](jute::writer& out) {
      out.ustring(line.path);
      write_data(out, line);
      write_acl(out, for_now ? *for_now : line.acl);
      out.i32(mode.flags);
      if (mode.op == zk::op::create_ttl) out.i64(ttl_of(line.expiry));
    };
    to_.send(mode.op, request, must_succeed(line.path, "created"));
  }

  void update(const znode_line& line, const znode_line& now) {
    const bool other_data = now.data != line.data;
    const bool other_acl = now.acl != line.acl;
    if (!other_data && !other_acl) {
      ++result_.same;
      return;
    }
    ++result_.changed;
    told_("~ " + line.path + (other_data ? " " + preview(now.data) + " -> " + preview(line.data) : "") +
          (other_acl ? " " + acl_text(now.acl) + " -> " + acl_text(line.acl) : ""));
    if (dry_) return;
    const auto versions = there_.versions.at(line.path);
    const auto for_now = other_acl && (other_data || has_work_below(line.path)) ? widened(line.acl) : std::nullopt;
    if (for_now) widened_.emplace_back(&line, tree::next_version(versions.second));
    const bool acl_first = other_acl && (for_now || line.acl.empty());
    if (acl_first) set_acl(line.path, for_now ? *for_now : line.acl, versions.second);
    const auto request = [&](jute::writer& out) {
      out.ustring(line.path);
      write_data(out, line);
      out.i32(versions.first);
    };
    if (other_data) to_.send(zk::op::set_data, request, must_succeed(line.path, "written"));
    if (other_acl && !acl_first) set_acl(line.path, line.acl, versions.second);
  }

  void set_acl(const std::string& path, const zk::acl_list& acl, std::int32_t version) {
    const auto request = [&](jute::writer& out) {
      out.ustring(path);
      write_acl(out, acl);
      out.i32(version);
    };
    to_.send(zk::op::set_acl, request, [path](zk::err error, jute::reader&) {
      // An empty container is deleted as soon as its counter is raised.
      if (error != zk::err::ok && error != zk::err::no_node) throw refused(path, "given its ACL", error);
    });
  }

  zkclient::client& to_;
  bool dry_;
  const std::function<void(const std::string&)>& told_;
  subtree there_;
  std::map<std::string, std::int64_t> new_children_;
  std::map<std::string, std::int32_t> counters_;                     ///< to be raised
  std::vector<std::pair<const znode_line*, std::int32_t>> widened_;  ///< with the version of the interim ACL
  std::optional<bool> authenticated_;
  import_result result_;
};

}  // namespace

import_result write_znodes(zkclient::client& to, const znode_lines& wanted, bool dry,
                           const std::function<void(const std::string&)>& told, const znode_lines& ancestors) {
  return subtree_writer(to, dry, told).write(wanted, ancestors);
}

}  // namespace troupe::tools
