#include "simulator/checks/read_history.hpp"

#include <algorithm>

#include "simulator/history/model.hpp"

namespace troupe::sim {

read_history::read_history(const std::vector<history::txn>& log) {
  using kind = history::change::kind;
  for (const auto& txn : log) {
    for (const auto& change : txn.changes) {
      if (change.what != kind::create && change.what != kind::set_acl && change.what != kind::del) continue;
      auto& lifetimes = znodes_[change.path];
      if (change.what == kind::create) {
        lifetimes.emplace_back();
      } else {
        if (lifetimes.empty()) lifetimes.push_back({period{}});  // a built-in znode
        lifetimes.back().back().end = txn.zxid;
      }
      if (change.what != kind::del)
        lifetimes.back().push_back({txn.zxid, never, history::allowed(&change.acl, zk::perm::read, {})});
    }
  }
}

const std::vector<read_history::lifetime>& read_history::lifetimes_of(std::string_view path) const {
  static const std::vector<lifetime> always_open{lifetime{period{}}};
  const auto found = znodes_.find(path);
  return found == znodes_.end() ? always_open : found->second;
}

bool read_history::may_send(std::string_view watched, std::string_view changed, zxid_t zxid,
                            const decision_window& window) const {
  const auto from = std::max(zxid, window.earliest);
  const auto allows = [&](const lifetime& znode) {
    if (zxid < znode.front().begin || zxid > znode.back().end) return false;
    const auto is_open_then = [&](const period& acl) { return acl.readable && acl.end >= from; };
    return znode.back().readable || std::any_of(znode.begin(), znode.end(), is_open_then);
  };
  for (auto path = changed; path.size() >= watched.size(); path = history::parent_of(path)) {
    const auto& lifetimes = lifetimes_of(path);
    if (std::none_of(lifetimes.begin(), lifetimes.end(), allows)) return false;
  }
  return true;
}

bool read_history::may_withhold(std::string_view watched, std::string_view changed, zxid_t zxid,
                                const decision_window& window) const {
  for (auto path = changed; path.size() >= watched.size(); path = history::parent_of(path))
    for (const auto& znode : lifetimes_of(path))
      for (const auto& acl : znode)
        if (!acl.readable && acl.end >= zxid && acl.begin <= window.latest) return true;
  return false;
}

}  // namespace troupe::sim
