#pragma once
/// What a persistent recursive watch of the whole tree promises over all connections of a session, held against the log that
/// was committed: every change, in order, before any answer that shows it. After a return some may come again, from some
/// transaction on; none may be missing unless the log of the node did not have them any more,
/// or ACLs hide them (read_history.hpp).

#include <string>
#include <vector>

#include "simulator/checks/read_history.hpp"
#include "simulator/history/history.hpp"

namespace troupe::sim {

struct told_watch {
  enum class kind {
    event,
    answered,  ///< a reply as of `zxid`. The first one answers the watch itself
    returned,  ///< the client left its watch again; what follows may begin further back
  };
  struct item {
    kind what = kind::event;
    zxid_t zxid = 0;
    zk::event type = zk::event::node_created;
    std::string path{};
    bool log_lacks = false;  ///< of `returned`: something may be missing
    decision_window window{};
  };
  std::vector<item> heard;
};

/// Says what is wrong with the first that was not told right. Empty: all were.
std::string fault_of(const std::vector<const told_watch*>&, const std::vector<history::txn>& log);

}  // namespace troupe::sim
