#pragma once
/// The containers and the znodes with a time to live of a database, the next to go first: a binary heap of each kind, in which each
/// znode knows its place. So a sweep costs what it finds, however many there are.

#include <cstdint>
#include <limits>
#include <vector>

#include "cluster/tree/znode.hpp"
#include "schema/expiring.hpp"

namespace troupe::tree {

class expiry_queue {
 public:
  std::size_t size() const { return containers_.size() + with_ttl_.size(); }
  void clear() { *this = {}; }

  void add(znode*, session_id owner);
  void remove(const znode*);
  /// Its data were set, or a child came or went.
  void update(const znode*);
  /// The znode has another address now.
  void relocate(znode* to) { heap_of(to->expiry().owner)[to->expiry().slot] = to; }

  /// Calls `f(const znode&)`, until it says false, for those that were due before `now_ms`. In no order.
  template <class F>
  void for_each_due(std::int64_t now_ms, std::int64_t unused_timeout_ms, F f) const {
    const auto changed_before_ms = unused_timeout_ms > 0 ? now_ms - unused_timeout_ms : at_once + 1;
    if (for_each_before(containers_, changed_before_ms, f)) for_each_before(with_ttl_, now_ms, f);
  }

 private:
  using znode_heap = std::vector<znode*>;
  static constexpr auto at_once = std::numeric_limits<std::int64_t>::min();

  template <class F>
  static bool for_each_before(const znode_heap& heap, std::int64_t limit_ms, F& f) {
    std::vector<std::size_t> open{0};
    while (!open.empty()) {
      auto at = open.back();
      open.pop_back();
      if (at >= heap.size() || due_ms(*heap[at]) >= limit_ms) continue;  // nor is anything below it
      if (!f(*heap[at])) return false;
      open.push_back(2 * at + 1);
      open.push_back(2 * at + 2);
    }
    return true;
  }

  /// For an unused container this lacks the timeout, which is a setting of the leader and not part of the tree.
  static std::int64_t due_ms(const znode&);
  static void put(znode_heap&, std::size_t at, znode*);
  static void settle(znode_heap&, std::size_t at);
  znode_heap& heap_of(session_id owner) { return is_ttl_owner(owner) ? with_ttl_ : containers_; }

  znode_heap containers_;
  znode_heap with_ttl_;
};

}  // namespace troupe::tree
