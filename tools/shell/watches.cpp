#include "tools/shell/watches.hpp"

#include <algorithm>
#include <array>

namespace troupe::tools::cli {

namespace {

/// What a type of the request stands for.
std::vector<watches::kind> kinds_of(std::int32_t type) {
  using kind = watches::kind;
  switch (type) {
    case 1:
      return {kind::children};
    case 2:
      return {kind::data, kind::exists};
    case 4:
      return {kind::persistent};
    case 5:
      return {kind::recursive};
    default:
      return {kind::data, kind::exists, kind::children, kind::persistent, kind::recursive};
  }
}

}  // namespace

void watches::add(kind what, const std::string& path) { paths_[what].insert(path); }

void watches::fired(zk::event event, const std::string& path) {
  const auto forget = [&](kind what) {
    const auto found = paths_.find(what);
    if (found == paths_.end()) return;
    found->second.erase(path);
    if (found->second.empty()) paths_.erase(found);
  };
  const bool deleted = event == zk::event::node_deleted;
  if (deleted || event == zk::event::node_children_changed) forget(kind::children);
  if (event == zk::event::node_children_changed) return;
  forget(kind::data);
  forget(kind::exists);
}

std::vector<watches::kind> watches::remove(const std::string& path, std::int32_t type) {
  std::vector<kind> removed;
  for (const auto what : kinds_of(type)) {
    const auto found = paths_.find(what);
    if (found == paths_.end() || found->second.erase(path) == 0) continue;
    removed.push_back(what);
    if (found->second.empty()) paths_.erase(found);
  }
  return removed;
}

zk::op watches::request() const {
  const bool persistent = paths_.contains(kind::persistent) || paths_.contains(kind::recursive);
  return persistent ? zk::op::set_watches2 : zk::op::set_watches;
}

void watches::write(jute::writer& out, zxid_t last_seen) const {
  std::vector<kind> order{kind::data, kind::exists, kind::children};
  if (request() == zk::op::set_watches2) order.insert(order.end(), {kind::persistent, kind::recursive});
  out.i64(last_seen);
  for (const auto what : order) {
    const auto found = paths_.find(what);
    if (found == paths_.end()) {
      out.i32(0);
      continue;
    }
    out.i32(static_cast<std::int32_t>(found->second.size()));
    for (const auto& path : found->second) out.ustring(path);
  }
}

}  // namespace troupe::tools::cli
