#pragma once
/// How much disk and memory the actors of a node use. Each number has one writer. Unlike the other statistics, these lead to
/// decisions (actors/node/resource_monitor.hpp), but only to such where a value from a moment ago is as good as the present one.

#include <cstdint>

#include "base/relaxed.hpp"
#include "cluster/health/node_health.hpp"

namespace troupe {

struct resource_meters {
  // ---- measured, by the actor named
  relaxed<health::state> disk_space{health::state::ok};  ///< log writer
  relaxed<std::uint64_t> tree_bytes;                     ///< commit
  relaxed<std::uint64_t> watch_bytes, event_bytes;       ///< watch notifier
  relaxed<std::uint64_t> watches_refused;                ///< watch notifier
  relaxed<std::uint64_t> peer_output_bytes;              ///< peer links

  // ---- derived by the resource monitor
  relaxed<std::uint64_t> buffer_bytes;  ///< of clients, peer links and the transaction log together
  relaxed<std::uint64_t> overhead_bytes;
  relaxed<std::uint64_t> watch_limit_bytes{health::unlimited}, restored_watch_limit_bytes{health::unlimited};
};

}  // namespace troupe
