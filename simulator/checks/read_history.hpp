#pragma once
/// When an anonymous client could READ which znode, according to the committed log.
///
/// A node judges a change by the latest ACLs of the znodes from the watched path down to the changed one, at the moment
/// when it sends or replays the change. The checks know that moment only roughly, so they ask two questions.

#include <functional>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "simulator/history/history.hpp"

namespace troupe::sim {

/// The zxids between which a node decided what a client hears next.
struct decision_window {
  zxid_t earliest = 0;                                 ///< the node had applied this when the client connected
  zxid_t latest = std::numeric_limits<zxid_t>::max();  ///< was committed when the client heard it
};

class read_history {
 public:
  explicit read_history(const std::vector<history::txn>& log);

  /// False if one of the znodes was unreadable from the beginning of the window to its deletion or the end of the log.
  bool may_send(std::string_view watched, std::string_view changed, zxid_t, const decision_window&) const;
  /// False if all of the paths were readable from the change to the end of the window.
  bool may_withhold(std::string_view watched, std::string_view changed, zxid_t, const decision_window&) const;

 private:
  static constexpr zxid_t never = std::numeric_limits<zxid_t>::max();
  /// One ACL of a znode. Both ends are inclusive.
  struct period {
    zxid_t begin = 0;
    zxid_t end = never;
    bool readable = true;
  };
  using lifetime = std::vector<period>;  ///< from a znode's creation to its deletion

  const std::vector<lifetime>& lifetimes_of(std::string_view path) const;

  std::map<std::string, std::vector<lifetime>, std::less<>> znodes_;
};

}  // namespace troupe::sim
