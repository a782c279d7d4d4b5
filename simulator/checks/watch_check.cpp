#include "simulator/checks/watch_check.hpp"

#include <algorithm>

#include "persistence/store/log_store.hpp"
#include "simulator/history/model.hpp"

namespace troupe::sim {

namespace {

using persistence::zxid_text;

struct told_event {
  zxid_t zxid = 0;
  zk::event type = zk::event::node_created;
  std::string path;
};

/// What everybody may know of the log, in order.
std::vector<told_event> events_of(const std::vector<history::txn>& log) {
  using kind = history::change::kind;
  const history::base_state empty;
  history::model m(empty);
  std::vector<told_event> out;
  for (auto& t : log) {
    for (auto& c : t.changes) {
      auto* before = m.find(c.path);
      auto acl = c.what == kind::create ? &c.acl : before ? before->acl : nullptr;
      const bool told = history::allowed(acl, zk::perm::read, {});
      m.apply(t, c);
      if (!told) continue;
      if (c.what == kind::create) out.push_back({t.zxid, zk::event::node_created, c.path});
      if (c.what == kind::del) out.push_back({t.zxid, zk::event::node_deleted, c.path});
      if (c.what == kind::set_data) out.push_back({t.zxid, zk::event::node_data_changed, c.path});
    }
    m.finish(t);
  }
  return out;
}

std::size_t first_from(const std::vector<told_event>& all, zxid_t zxid) {
  auto at = std::lower_bound(all.begin(), all.end(), zxid, [](auto& e, zxid_t z) { return e.zxid < z; });
  return static_cast<std::size_t>(at - all.begin());
}

std::string fault_of(const told_watch& w, const std::vector<told_event>& all, const read_history& access) {
  std::size_t next = 0;  // the event that is due
  bool begun = false, returned = false, may_lack = false;
  for (auto& h : w.heard) {
    const auto is_due = [&] {
      return next < all.size() && all[next].zxid == h.zxid && all[next].type == h.type && all[next].path == h.path;
    };
    const auto skip_withheld = [&] {
      while (next < all.size() && all[next].zxid <= h.zxid && !is_due() &&
             access.may_withhold("/", all[next].path, all[next].zxid, h.window))
        ++next;
    };
    switch (h.what) {
      case told_watch::kind::returned:
        returned = true;
        may_lack = may_lack || h.log_lacks;
        break;
      case told_watch::kind::answered:
        if (!begun || may_lack) next = std::max(next, first_from(all, h.zxid + 1));
        skip_withheld();
        if (next < all.size() && all[next].zxid <= h.zxid)
          return "is answered as of " + zxid_text(h.zxid) + ", but was not told of " + all[next].path + " at " +
                 zxid_text(all[next].zxid);
        begun = true, returned = may_lack = false;
        break;
      case told_watch::kind::event: {
        if (!begun) return "is told of a change before its watch stands";
        if (auto from = first_from(all, h.zxid); returned && (from < next || may_lack)) next = from;
        returned = false;  // from the beginning of that transaction on
        if (!access.may_send("/", h.path, h.zxid, h.window))
          return "is told of " + h.path + " at " + zxid_text(h.zxid) + ", which plain reads would refuse";
        skip_withheld();
        const bool right = is_due();
        if (!right && may_lack) {
          next = first_from(all, h.zxid) + 1;
          break;
        }
        if (!right)
          return "is told of " + h.path + " at " + zxid_text(h.zxid) + ", where " +
                 (next < all.size() ? all[next].path + " at " + zxid_text(all[next].zxid) : "nothing") + " was due";
        ++next;
        break;
      }
    }
  }
  return {};
}

}  // namespace

std::string fault_of(const std::vector<const told_watch*>& list, const std::vector<history::txn>& log) {
  auto all = events_of(log);
  const read_history access(log);
  for (auto* w : list)
    if (auto fault = fault_of(*w, all, access); !fault.empty()) return "a persistent watch " + fault;
  return {};
}

}  // namespace troupe::sim
