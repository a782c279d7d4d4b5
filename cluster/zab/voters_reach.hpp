#pragma once
/// How far each voter's log has reached, as leaders told. A disk that was put back to a snapshot shows nothing of that to its own
/// node: only the others can tell that it has forgotten what it acknowledged.

#include <algorithm>
#include <vector>

#include "cluster/zab/effects.hpp"

namespace troupe::zab {

class voters_reach {
 public:
  explicit voters_reach(std::vector<reach> kept) : list_(std::move(kept)) {}

  /// The last word counts, not the highest: an ensemble may have been put back as a whole.
  void learn(const std::vector<reach>& news, effects& fx) {
    bool changed = false;
    for (const auto& one : news) {
      if (of(one.node) == one.zxid) continue;
      std::erase_if(list_, [&](const reach& known) { return known.node == one.node; });
      list_.push_back(one);
      changed = true;
    }
    if (changed) fx.reached = list_;
  }

  /// 0: nobody told.
  zxid_t of(node_id id) const {
    const auto found = std::find_if(list_.begin(), list_.end(), [&](const reach& known) { return known.node == id; });
    return found == list_.end() ? 0 : found->zxid;
  }

  zxid_t furthest() const { return list_.empty() ? 0 : std::ranges::max(list_, {}, &reach::zxid).zxid; }

 private:
  std::vector<reach> list_;
};

}  // namespace troupe::zab
