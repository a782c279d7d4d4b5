#pragma once
/// Who changed a znode and its children of late, as the log of the node has it.

#include <caf/actor.hpp>
#include <string>
#include <vector>

#include "actors/admin/node_stats.hpp"
#include "actors/extension/node_actor.hpp"

namespace troupe::http {

struct recent_changes {
  /// Newest first, each with one change that concerns the znode, without data.
  std::vector<feed::transaction> list;
  zxid_t since = 0;  ///< it was looked at behind this; what is older is told by `troupe log`
};

/// Throws no_answer.
recent_changes changes_of(const std::string& path, const caf::actor& log_writer, const node_stats&);

}  // namespace troupe::http
