#pragma once
/// The state of the mirror of ZooKeeper, published by the mirror actor. `troupe migrate status` gets more, from the actor itself.

#include <cstdint>

#include "base/relaxed.hpp"

namespace troupe {

struct mirror_stats {
  relaxed<bool> configured;  ///< the node has the key `mirror`
  relaxed<bool> active;      ///< it has not taken over yet, so the ensemble has no leader of its own
  relaxed<bool> in_sync, in_doubt, digest_differs, zookeeper_is_back;
  relaxed<std::int64_t> lag_ms;
};

}  // namespace troupe
