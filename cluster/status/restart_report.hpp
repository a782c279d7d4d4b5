#pragma once
/// What a node reports about its restart check: would it start and rejoin with the files that are on its disk now?

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "schema/ids.hpp"

namespace troupe::status {

struct peer_refusal {
  node_id peer = 0;
  std::string reason{};
};

struct restart_result {
  std::string error{};                   ///< the first one in the node's own files; empty: there is none
  std::vector<peer_refusal> refusals{};  ///< the peers with which a new connection would be refused
  std::int64_t began_ms = 0;             ///< the node's uptime when the check began

  bool passes() const { return error.empty() && refusals.empty(); }
};

struct restart_report {
  /// Grows when a command asks this node for fresh checks. Every peer that sees it grow runs its own check too.
  std::uint64_t requests = 0;
  std::optional<restart_result> last{};  ///< nothing: no check has ended since the node's start
};

}  // namespace troupe::status
