#pragma once
/// Rules watch_lost, watch_order, watch_spurious, set_watches.

#include "simulator/history/findings.hpp"
#include "simulator/history/index.hpp"
#include "simulator/history/replay.hpp"

namespace troupe::history {

void check_watches(const index&, const replayed&, findings&);

}  // namespace troupe::history
