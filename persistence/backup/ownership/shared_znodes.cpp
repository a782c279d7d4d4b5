#include "persistence/backup/ownership/shared_znodes.hpp"

namespace troupe::backup {

/// A znode outlives its children, so the children of the root stand for the whole tree.
kinship compare_znodes(const tree::database& archived, std::int64_t archived_ms, const znode_lookup& look_up) {
  const auto& root = *archived.find("/");
  const auto root_then = archived.stat_of(root);
  // Each create and delete of a child counts in the parent's cversion.
  std::int64_t least_cversion = root_then.cversion;
  bool contradicts = false;
  for (const auto& name : archived.any_children(root, static_cast<std::size_t>(root_then.num_children))) {
    if (name == "zookeeper") continue;
    const auto then = archived.stat_of(*archived.find("/" + name));
    const auto [error, now] = look_up("/" + name);
    if (error == zk::err::no_node) ++least_cversion;
    if (error != zk::err::ok) continue;
    if (now.czxid == then.czxid && now.ctime == then.ctime) return kinship::shared;
    least_cversion += 2;
    contradicts = contradicts || now.czxid <= archived.zxid() || now.ctime < archived_ms;
  }
  const auto [error, root_now] = look_up("/");
  // With a chroot, the client's root is another znode.
  if (error != zk::err::ok || root_now.czxid != root_then.czxid) return kinship::unknown;
  const bool has_other_past = root_now.pzxid <= archived.zxid() && root_now.pzxid != root_then.pzxid;
  return contradicts || has_other_past || root_now.cversion < least_cversion ? kinship::foreign : kinship::unknown;
}

}  // namespace troupe::backup
