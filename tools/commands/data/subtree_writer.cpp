/// `write_znodes` of subtree.hpp.

#include <algorithm>
#include <set>
#include <utility>

#include "actors/zkclient/permissions.hpp"
#include "actors/zkclient/typed_client.hpp"
#include "cluster/tree/path.hpp"
#include "tools/commands/data/sequence_counters.hpp"
#include "tools/commands/data/subtree.hpp"

namespace troupe::tools {

namespace {

zkclient::on_result must_succeed(const std::string& path, const char* doing) {
  return [path, doing](zk::err error) {
    if (error != zk::err::ok) throw refused(path, doing, error);
  };
}

bool is_readable_by_all(const zk::acl_list& acl) {
  return acl.empty() || std::any_of(acl.begin(), acl.end(), [](const auto& entry) {
           return entry.who.scheme == "world" && (entry.perms & zk::perm::read) != 0;
         });
}

class subtree_writer {
 public:
  subtree_writer(zkclient::client& to, bool dry, const std::function<void(const std::string&)>& told)
      : connection_(to), to_(to), dry_(dry), told_(told), permissions_(to) {}

  import_result write(const znode_lines& wanted, const znode_lines& ancestors) {
    auto all = wanted;
    for (const auto& one : wanted)
      for (auto above = std::string(tree::parent_of(one.first)); above.size() > 1 && !all.contains(above);
           above = std::string(tree::parent_of(above))) {
        const auto known = ancestors.find(above);
        all.emplace(above, known != ancestors.end() ? known->second : znode_line{above, std::string(), {}});
      }
    for (const auto& one : all) read_znode(connection_, one.first, there_);
    to_.wait();
    plan_counters(all, wanted);
    check_permissions(all, wanted);
    set_acls(early_acls_, all);
    for (const auto& [path, line] : all) {
      const auto now = there_.znodes.find(path);
      if (now == there_.znodes.end())
        create(line);
      else if (wanted.contains(path))
        update(line, now->second);
    }
    for (const auto& [path, number] : counters_) told_("# " + path + " next sequence number " + std::to_string(number));
    if (!dry_) raise_sequence_counters(connection_, counters_);
    set_acls(late_acls_, all);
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
      if (reached >= number) continue;
      counters_[path] = number;
      needed_permissions_[path] = zk::perm::create | zk::perm::del;
      if (number - reached > most_counter_steps) needed_permissions_[path] |= zk::perm::admin;
    }
  }

  /// A znode only ever has its present ACL or its wanted one, so one of the two must allow all the work on it.
  void check_permissions(const znode_lines& all, const znode_lines& wanted) {
    for (const auto& parent : new_children_) needed_permissions_[parent.first] |= zk::perm::create;
    if (new_children_.contains("/") && !all.contains("/")) permissions_.require("/", zk::perm::create);
    for (const auto& [path, line] : all) {
      const auto found = needed_permissions_.find(path);
      const auto needed = found == needed_permissions_.end() ? 0 : found->second;
      const auto now = there_.znodes.find(path);
      if (now == there_.znodes.end())
        permissions_.require(path, line.acl, needed);
      else if (wanted.contains(path))
        plan_update(line, now->second, needed);
      else
        permissions_.require(path, now->second.acl, needed);
    }
  }

  void plan_update(const znode_line& line, const znode_line& now, std::int32_t needed) {
    if (now.data != line.data) needed |= zk::perm::write;
    if (!acl_differs(line, now)) {
      permissions_.require(line.path, line.acl, needed);
      return;
    }
    permissions_.require(line.path, now.acl, zk::perm::admin);
    // Where both orders work, a private ACL precedes the data that it protects, and a public one follows the overwrite.
    const bool is_late = permissions_.missing(line.acl, needed) != 0 ||
                         (is_readable_by_all(line.acl) && permissions_.missing(now.acl, needed) == 0);
    if (is_late) permissions_.require(line.path, now.acl, needed);
    (is_late ? late_acls_ : early_acls_).insert(line.path);
  }

  bool acl_differs(const znode_line& line, const znode_line& now) {
    if (now.acl == line.acl) return false;
    if (now.acl != zkclient::with_masked_digests(line.acl)) return true;
    // The server would not have masked an ACL that gives us ADMIN.
    if (permissions_.missing(line.acl, zk::perm::admin) == 0) return true;
    told_("# " + line.path + " keeps its ACL, whose passwords cannot be compared without ADMIN permission");
    return false;
  }

  void create(const znode_line& line) {
    ++result_.created;
    told_("+ " + line.path + " " + preview(line.data));
    if (dry_) return;
    to_.create(line, must_succeed(line.path, "created"));
  }

  void update(const znode_line& line, const znode_line& now) {
    const bool other_data = now.data != line.data;
    const bool other_acl = early_acls_.contains(line.path) || late_acls_.contains(line.path);
    if (!other_data && !other_acl) {
      ++result_.same;
      return;
    }
    ++result_.changed;
    result_.overwritten[line.path] = there_.czxids.at(line.path);
    told_("~ " + line.path + (other_data ? " " + preview(now.data) + " -> " + preview(line.data) : "") +
          (other_acl ? " " + acl_text(now.acl) + " -> " + acl_text(line.acl) : ""));
    if (dry_ || !other_data) return;
    to_.set_data(line.path, line.data, there_.versions.at(line.path).first, must_succeed(line.path, "written"));
  }

  /// Waits before and after, so that a refused request stops the writes that rely on it.
  void set_acls(const std::set<std::string>& paths, const znode_lines& all) {
    if (dry_) return;
    to_.wait();
    for (const auto& path : paths) set_acl(path, all.at(path).acl, there_.versions.at(path).second);
    to_.wait();
  }

  void set_acl(const std::string& path, const zk::acl_list& acl, std::int32_t version) {
    to_.set_acl(path, acl, version, [path](zk::err error) {
      // An empty container is deleted as soon as its counter is raised.
      if (error != zk::err::ok && error != zk::err::no_node) throw refused(path, "given its ACL", error);
    });
  }

  zkclient::client& connection_;
  zkclient::typed_client to_;
  bool dry_;
  const std::function<void(const std::string&)>& told_;
  zkclient::session_permissions permissions_;
  subtree there_;
  std::map<std::string, std::int64_t> new_children_;
  std::map<std::string, std::int32_t> counters_;            ///< to be raised
  std::map<std::string, std::int32_t> needed_permissions_;  ///< for a znode's children and its counter
  std::set<std::string> early_acls_;                        ///< set before all other writes
  std::set<std::string> late_acls_;                         ///< set after them
  import_result result_;
};

}  // namespace

import_result write_znodes(zkclient::client& to, const znode_lines& wanted, bool dry,
                           const std::function<void(const std::string&)>& told, const znode_lines& ancestors) {
  return subtree_writer(to, dry, told).write(wanted, ancestors);
}

}  // namespace troupe::tools
