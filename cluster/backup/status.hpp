#pragma once
/// The state of an ensemble's backups as one node knows it. Metrics and status displays are rendered from this struct.

#include <cstdint>

#include "cluster/backup/archive_state.hpp"

namespace troupe::backup {

/// The default is unhealthy: a node reports good backups only after it has evidence of them.
struct status {
  archive_state archive{};
  node_id worker = 0;       ///< the node that takes the backups; 0: none is known to be alive
  bool active = false;      ///< that is this node
  std::int64_t lag_ms = 0;  ///< how long the oldest committed transaction that is not archived has waited
  bool late = false;        ///< the lag is far above `archive-every`
  bool healthy = false;     ///< the backups are restorable and current, and nothing is failing
};

}  // namespace troupe::backup
