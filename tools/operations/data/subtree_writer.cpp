#include "tools/operations/data/subtree_writer.hpp"

#include <algorithm>
#include <format>
#include <set>
#include <utility>

#include "client/zkclient/permissions.hpp"
#include "client/zkclient/requests.hpp"
#include "client/zkclient/typed_client.hpp"
#include "cluster/tree/path.hpp"
#include "schema/expiring.hpp"
#include "schema/parent_acl.hpp"
#include "tools/operations/data/sequence_counters.hpp"
#include "tools/operations/data/subtree.hpp"

namespace troupe::subtrees {

namespace {

constexpr std::size_t request_header_bytes = 8;  ///< the xid and the operation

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

/// Call this only when the plan has looked up the parent of `path`, or knows that the parent is missing.
bool has_missing_parent(const subtree& present, const std::string& path) {
  const auto parent = tree::parent_of(path);
  return parent.size() > 1 && !present.znodes.contains(std::string(parent));
}

class write_planner {
 public:
  write_planner(zkclient::znode_client& to, zkclient::permission_check& permissions)
      : to_(to), permissions_(permissions) {}

  /// A subtree may be as large as the whole tree, so its znodes move into the plan and are never copied.
  write_plan plan(write_request request) {
    auto& all = request.wanted;
    if (request.remove_below)
      there_ = read_what_is_there(to_, *request.remove_below, [&](znode_line& now) { drop_equal_data(all, now); });
    plan_removals(all);
    add_parents(all, request.ancestors);
    read_present(all);
    fill_in_acls(all);
    plan_counters(all);
    check_permissions(all);
    require_own_acls(all);
    for (const auto& path : result_.removals) {
      const auto parent = all.find(std::string(tree::parent_of(path)));
      if (parent != all.end() && parent->second.expiry == container_owner &&
          !result_.early_acls.contains(parent->first))
        result_.late_removals.insert(path);
    }
    while (!all.empty()) {
      auto znode = all.extract(all.begin());
      if (count_write(znode.mapped())) result_.writes.insert(result_.writes.end(), std::move(znode));
    }
    result_.present = std::move(there_);
    return std::move(result_);
  }

 private:
  bool is_wanted(const std::string& path) const { return !added_parents_.contains(path); }

  void add_parents(znode_lines& all, const znode_lines& models) {
    for (const auto& one : all)
      for (auto above = std::string(tree::parent_of(one.first)); above.size() > 1 && !all.contains(above);
           above = std::string(tree::parent_of(above))) {
        const auto known = models.find(above);
        all.emplace(above, known != models.end()
                               ? known->second
                               : znode_line{.path = above, .data = "", .acl = {}, .states_acl = false});
        added_parents_.insert(above);
      }
  }

  static void drop_equal_data(znode_lines& all, znode_line& now) {
    const auto wanted = all.find(now.path);
    if (wanted == all.end() || wanted->second.data != now.data) return;
    wanted->second.data.reset();
    now.data.reset();
  }

  void read_present(znode_lines& all) {
    constexpr std::size_t batch_bytes = std::size_t{4} << 20;
    constexpr std::size_t batch_znodes = 1'000;
    for (auto next = all.begin(); next != all.end();) {
      auto first = next;
      for (std::size_t bytes = 0, count = 0; next != all.end() && bytes < batch_bytes && count < batch_znodes;
           ++next, ++count) {
        if (!there_.znodes.contains(next->first)) read_znode(to_, next->first, there_);
        if (next->second.data) bytes += next->second.data->size();
      }
      to_.wait();
      for (; first != next; ++first)
        if (const auto now = there_.znodes.find(first->first); now != there_.znodes.end())
          drop_equal_data(all, now->second);
      // Nothing exists below a missing znode. Parents come first, so we already know whether the parent of `next` exists.
      while (next != all.end() && has_missing_parent(there_, next->first)) ++next;
    }
  }

  /// A line without an ACL gets that of its existing znode, or else that which its parent will have. Parents come first.
  void fill_in_acls(znode_lines& all) {
    for (auto& [path, line] : all) {
      if (line.states_acl) continue;
      const auto now = there_.znodes.find(path);
      line.acl = now != there_.znodes.end() ? now->second.acl : final_acl(std::string(tree::parent_of(path)), all);
    }
  }

  /// An added parent has no data, so it may copy any ACL. That keeps an export of a deep subtree importable.
  void require_own_acls(const znode_lines& all) const {
    for (const auto& [path, line] : all) {
      if (line.states_acl || !is_wanted(path) || there_.znodes.contains(path)) continue;
      if (may_copy_parent_acl(path, line.acl)) continue;
      throw std::runtime_error(std::format(
          R"({}: needs its own ACL, because the ACL that it would copy gives nobody CREATE permission; nothing was )"
          R"(changed. Give its line an ACL, such as "acl":[{{"scheme":"x509","id":"CN=app","perms":"cdrwa"}}])",
          path));
    }
  }

  zk::acl_list final_acl(const std::string& path, const znode_lines& all) {
    const auto planned = all.find(path);
    if (planned != all.end() && (is_wanted(path) || !there_.znodes.contains(path))) return planned->second.acl;
    if (!there_.znodes.contains(path)) {  // Only the root is not planned.
      read_znode(to_, path, there_);
      to_.wait();
    }
    if (!there_.znodes.contains(path)) throw refused(path, "read", zk::err::no_node);
    return there_.znodes.at(path).acl;
  }

  void plan_removals(const znode_lines& wanted) {
    for (auto znode = there_.znodes.rbegin(); znode != there_.znodes.rend(); ++znode) {
      if (znode->first == "/" || wanted.contains(znode->first)) continue;
      const std::string parent(tree::parent_of(znode->first));
      if (const auto known = there_.znodes.find(parent); known != there_.znodes.end())
        permissions_.require(parent, known->second.acl, zk::perm::del);
      else
        permissions_.require(parent, zk::perm::del);
      result_.removals.push_back(znode->first);
    }
  }

  /// Finds the counters that would be too low after the creates, each of which counts one.
  void plan_counters(const znode_lines& all) {
    std::map<std::string, std::int32_t> needed;
    for (const auto& [path, line] : all) {
      const bool exists = there_.znodes.contains(path);
      if (line.sequence > 0 && (!exists || is_wanted(path))) needed[path] = line.sequence;
      if (path == "/") continue;
      const std::string parent(tree::parent_of(path));
      if (!exists) ++new_children_[parent];
      const auto after = is_wanted(path) && all.contains(parent) ? sequence_after(path) : 0;
      if (after != 0) needed[parent] = std::max(needed[parent], after);
    }
    for (const auto& [path, number] : needed) {
      const auto now = there_.znodes.find(path);
      const auto created = new_children_.find(path);
      const auto reached = (now == there_.znodes.end() ? 0 : now->second.sequence) +
                           (created == new_children_.end() ? 0 : created->second);
      if (reached >= number) continue;
      result_.counters[path] = number;
      // The counter is read back, to see whether the server has raised it.
      needed_permissions_[path] = zk::perm::create | zk::perm::del | zk::perm::read;
      if (number - reached > most_counter_steps) needed_permissions_[path] |= zk::perm::admin;
    }
  }

  /// A znode only ever has its present ACL or its wanted one, so one of the two must allow all the work on it.
  void check_permissions(const znode_lines& all) {
    for (const auto& parent : new_children_) needed_permissions_[parent.first] |= zk::perm::create;
    if (new_children_.contains("/") && !all.contains("/")) permissions_.require("/", zk::perm::create);
    for (const auto& [path, line] : all) {
      const auto found = needed_permissions_.find(path);
      const auto needed = found == needed_permissions_.end() ? 0 : found->second;
      const auto now = there_.znodes.find(path);
      if (now == there_.znodes.end())
        permissions_.require(path, line.acl, needed);
      else if (is_wanted(path))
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
    (is_late ? result_.late_acls : result_.early_acls).insert(line.path);
  }

  bool acl_differs(const znode_line& line, const znode_line& now) {
    if (now.acl == line.acl) return false;
    if (now.acl != zkclient::with_masked_digests(line.acl)) return true;
    // The server would not have masked an ACL that gives us ADMIN.
    if (permissions_.missing(line.acl, zk::perm::admin) == 0) return true;
    result_.unknown_acls.insert(line.path);
    return false;
  }

  /// False if the znode needs no write.
  bool count_write(const znode_line& line) {
    const auto now = there_.znodes.find(line.path);
    if (now == there_.znodes.end()) {
      ++result_.created;
      return true;
    }
    if (!is_wanted(line.path)) return false;
    const bool differs = now->second.data != line.data || result_.changes_acl(line.path);
    ++(differs ? result_.changed : result_.same);
    return differs;
  }

  zkclient::znode_client& to_;
  zkclient::permission_check& permissions_;
  subtree there_;
  std::set<std::string> added_parents_;  ///< are created if missing, but never changed
  std::map<std::string, std::int64_t> new_children_;
  std::map<std::string, std::int32_t> needed_permissions_;  ///< for a znode's children and its counter
  write_plan result_;
};

refusal taken_by_ephemeral(const std::string& path) {
  return {refusal_cause::taken_by_ephemeral, path,
          ": exists already as an ephemeral znode; nothing was changed. End its session first"};
}

void require_free_names(const write_plan& plan, zkclient::znode_client& to) {
  for (const auto& write : plan.writes) {
    if (plan.present.znodes.contains(write.first)) continue;
    to.exists(write.first, [path = write.first](zk::err error, const zk::stat& stat) {
      if (error == zk::err::ok && stat.ephemeral_owner != 0) throw taken_by_ephemeral(path);
    });
  }
  to.wait();
}

/// A child that the plan does not delete would stop the work after some deletes, and before anything is restored.
void require_removable(const write_plan& plan, zkclient::znode_client& to) {
  std::map<std::string, std::int32_t> removed_children;
  for (const auto& path : plan.removals) ++removed_children[std::string(tree::parent_of(path))];
  for (const auto& path : plan.removals)
    to.exists(path, [path, removed = removed_children[path]](zk::err error, const zk::stat& stat) {
      if (error == zk::err::ok && stat.num_children > removed)
        throw refusal(refusal_cause::has_other_children, path,
                      ": cannot be deleted: it has ephemeral descendants, or new ones; nothing was changed. "
                      "Stop the clients that use it, or leave --delete out");
    });
  to.wait();
}

/// The size of the frame that writes the znode's data, without its length field.
std::size_t write_frame_bytes(const write_plan& plan, const znode_line& line) {
  auto request = zkclient::requests::set_data(line.path, std::nullopt, 0).body;
  if (!plan.present.znodes.contains(line.path)) {
    zkclient::creation znode{line.path, std::nullopt, line.acl};
    if (line.expiry != container_owner && is_ttl_owner(line.expiry)) znode.ttl_ms = ttl_of(line.expiry);
    request = zkclient::requests::create(znode).body;
  }
  return request_header_bytes + request.size() + (line.data ? line.data->size() : 0);
}

/// A server does not report its limit, and closes the connection at a larger frame. So a read of the same size goes first.
void require_accepted_size(const write_plan& plan, zkclient::znode_client& to) {
  constexpr std::size_t min_probed_data_bytes = 64 << 10;
  std::string largest;
  std::size_t frame_bytes = 0;
  for (const auto& [path, line] : plan.writes) {
    if (!line.data || line.data->size() < min_probed_data_bytes) continue;
    const auto bytes = write_frame_bytes(plan, line);
    if (bytes <= frame_bytes) continue;
    largest = path;
    frame_bytes = bytes;
  }
  if (frame_bytes == 0) return;
  std::string padding = "/";
  padding.resize(frame_bytes - request_header_bytes - zkclient::requests::exists("").body.size(), 'x');
  try {
    to.exists(padding, [](zk::err, const zk::stat&) {});
    to.wait();
  } catch (const zkclient::connection_lost& lost) {
    throw std::runtime_error(largest + ": needs a request of " + std::to_string(frame_bytes) +
                             " bytes, and the server closed the connection at that size (" + lost.what() +
                             "); nothing was changed. Raise max-request-size on every node (in ZooKeeper: "
                             "jute.maxbuffer), whose default is " +
                             std::to_string(zk::max_frame) + " bytes");
  }
}

/// An operator may take long to confirm a plan, and a version alone does not reveal a recreated znode.
void require_current(const write_plan& plan, zkclient::znode_client& to) {
  const auto check = [&](const std::string& path, bool is_removal) {
    to.exists(path, [&plan, path, is_removal](zk::err error, const zk::stat& stat) {
      if (error != zk::err::ok && error != zk::err::no_node) throw refused(path, "read", error);
      const auto was = plan.present.znodes.find(path);
      const bool was_present = was != plan.present.znodes.end();
      if (error == zk::err::no_node && (is_removal || !was_present)) return;
      if (error == zk::err::ok && was_present && stat.czxid == was->second.czxid &&
          stat.version == was->second.version && stat.aversion == was->second.aversion)
        return;
      if (stat.ephemeral_owner != 0) throw taken_by_ephemeral(path);
      throw refusal(refusal_cause::changed_meanwhile, path,
                    ": was written or deleted meanwhile; nothing was changed. Stop the clients that write it, and run "
                    "the command again");
    });
  };
  // The check that a new znode is still missing covers its descendants.
  for (const auto& write : plan.writes)
    if (!has_missing_parent(plan.present, write.first)) check(write.first, false);
  for (const auto& path : plan.removals) check(path, true);
  to.wait();
}

void send_removal(const write_plan& plan, const std::string& path, zkclient::znode_client& to) {
  to.remove(path, plan.present.znodes.at(path).version, [path](zk::err error) {
    if (error == zk::err::not_empty)
      throw refusal(refusal_cause::has_other_children, path,
                    ": cannot be deleted: it has ephemeral descendants, or new ones");
    if (error != zk::err::ok && error != zk::err::no_node) throw refused(path, "deleted", error);
  });
}

/// Waits before and after, so that a refused request stops the writes that rely on it.
void set_acls(const write_plan& plan, const std::set<std::string>& paths, zkclient::znode_client& to) {
  to.wait();
  for (const auto& path : paths)
    to.set_acl(path, plan.writes.at(path).acl, plan.present.znodes.at(path).aversion, [path](zk::err error) {
      // An empty container is deleted as soon as its counter is raised.
      if (error != zk::err::ok && error != zk::err::no_node) throw refused(path, "given its ACL", error);
    });
  to.wait();
}

}  // namespace

std::vector<std::string> write_plan::name_conflicts(zxid_t zxid) const {
  std::vector<std::string> paths;
  for (const auto& write : writes)
    if (present.znodes.contains(write.first) && present.znodes.at(write.first).czxid > zxid)
      paths.push_back(write.first);
  return paths;
}

write_plan plan_write(zkclient::znode_client& to, zkclient::permission_check& permissions, write_request request) {
  auto plan = write_planner(to, permissions).plan(std::move(request));
  // The plan leaves ephemeral znodes out, but a dry run must report those that are in the way.
  if (plan.present.ephemerals != 0) {
    require_free_names(plan, to);
    require_removable(plan, to);
  }
  require_accepted_size(plan, to);
  return plan;
}

void execute(const write_plan& plan, zkclient::znode_client& to) {
  require_current(plan, to);
  require_removable(plan, to);
  for (const auto& path : plan.removals)
    if (!plan.late_removals.contains(path)) send_removal(plan, path, to);
  set_acls(plan, plan.early_acls, to);
  for (const auto& [path, line] : plan.writes) {
    const auto now = plan.present.znodes.find(path);
    if (now == plan.present.znodes.end()) {
      auto znode = line;
      if (!line.states_acl) znode.acl = zkclient::acl_for_child(line.acl);
      to.create(znode, must_succeed(path, "created"));
    } else if (now->second.data != line.data) {
      to.set_data(path, line.data, now->second.version, must_succeed(path, "written"));
    }
  }
  for (const auto& path : plan.late_removals) send_removal(plan, path, to);
  raise_sequence_counters(to, plan.counters);
  set_acls(plan, plan.late_acls, to);
}

}  // namespace troupe::subtrees
