#include "actors/zkclient/subtree_walk.hpp"

#include <algorithm>

namespace troupe::zkclient {

std::vector<walked_znode> subtree_walk::next_batch(znode_source& from) {
  constexpr std::size_t batch_size = 64;
  std::vector<walked_znode> batch(std::min(batch_size, unread_.size()));
  for (auto& znode : batch) {
    znode.line.path = std::move(unread_.back());
    unread_.pop_back();
    read(from, znode);
  }
  from.wait();
  // Children are counted before they are listed: a list of a million would hold up the server's I/O thread.
  for (auto& znode : batch)
    if (!is_too_large() && znode.error == zk::err::ok && znode.stat.num_children > 0) list(from, znode);
  from.wait();
  if (is_too_large()) return {};
  std::erase_if(batch, [&](const auto& znode) { return znode.error == zk::err::no_node && znode.line.path != top_; });
  return batch;
}

void subtree_walk::read(znode_source& from, walked_znode& znode) {
  from.get_data(znode.line.path, [this, &znode](zk::err error, znode_data found) {
    znode.error = error;
    if (error != zk::err::ok || is_too_large()) return;
    znodes_ += static_cast<std::size_t>(found.stat.num_children);
    bytes_ += found.data ? found.data->size() : 0;
    znode.stat = found.stat;
    znode.line.data = std::move(found.data);
    znode.line.sequence = next_sequence_of(found.stat);
  });
  from.get_acl(znode.line.path, [this, &znode](zk::err error, zk::acl_list acl) {
    if (znode.error == zk::err::ok) znode.error = error;
    if (is_too_large()) return;
    znode.line.acl = without_open_acl(std::move(acl));
    for (const auto& entry : znode.line.acl)
      bytes_ += 3 * sizeof(std::int32_t) + entry.who.scheme.size() + entry.who.name.size();
  });
}

void subtree_walk::list(znode_source& from, walked_znode& znode) {
  from.get_children(znode.line.path, [this, &znode](zk::err error, const std::vector<std::string>& names) {
    znode.error = error;
    const auto prefix = znode.line.path == "/" ? znode.line.path : znode.line.path + "/";
    for (const auto& name : names) {
      auto child = prefix + name;
      bytes_ += child.size();
      if (is_too_large()) return;
      if (options_.enters_zookeeper || child != "/zookeeper") unread_.push_back(std::move(child));
    }
  });
}

}  // namespace troupe::zkclient
