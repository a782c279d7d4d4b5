#pragma once
/// The pipelines in which the leader has refused a write. The client's node learns of a refusal only after the later writes
/// of that connection are in flight, so only the leader can keep them from being applied.

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>

#include "cluster/commit/requests.hpp"
#include "schema/levels.hpp"

namespace troupe::commit {

/// The leader's outcome for a refused write that deletes and locks of its pipeline may follow (blocked_sessions.hpp). The client gets
/// SYSTEMERROR, and never CONNECTIONLOSS.
inline constexpr auto refused_alone = static_cast<zk::err>(-100);
/// The feature level from which all nodes know that outcome.
inline constexpr level_t refused_alone_level = 10;

class refused_pipelines {
 public:
  static constexpr std::size_t max_per_node = 4096;

  void add(node_id origin, pipeline_id pipeline) {
    if (pipeline == no_pipeline || pipeline == after_lost_write) return;
    auto& known = by_origin_[origin];
    known.refused.insert(pipeline);
    if (known.refused.size() <= max_per_node) return;
    known.forgotten_up_to = std::max(known.forgotten_up_to, *known.refused.begin());
    known.refused.erase(known.refused.begin());
  }

  /// Whether an earlier write of the request's connection may have been refused. A pipeline that began before a forgotten one
  /// counts as refused, which costs its client a reconnect.
  bool follows_refusal(node_id origin, pipeline_id pipeline, std::uint64_t request) const {
    if (pipeline == after_lost_write) return true;
    if (pipeline == no_pipeline || pipeline == request) return false;
    const auto known = by_origin_.find(origin);
    if (known == by_origin_.end()) return false;
    return pipeline <= known->second.forgotten_up_to || known->second.refused.contains(pipeline);
  }

  void clear() { by_origin_.clear(); }

 private:
  struct of_node {
    std::set<pipeline_id> refused;
    pipeline_id forgotten_up_to = 0;
  };

  std::map<node_id, of_node> by_origin_;
};

}  // namespace troupe::commit
