#pragma once
/// Turns the meters of a node's actors into the node's health, and writes each change of it to the server log. It is a part of
/// the broadcast actor, which reports that health to the leader.

#include <cstdint>

#include "actors/node/context.hpp"
#include "cluster/health/memory_budget.hpp"

namespace troupe::actors {

class resource_monitor {
 public:
  explicit resource_monitor(node_context& ctx) : ctx_(ctx), budget_(ctx.config.memory_bytes) {}

  /// All but the speed of the disk, which the ZAB machine knows. `log_bytes`: of the records that it keeps in memory.
  health::node_health measure(std::uint64_t log_bytes);
  /// Makes the complete health known to operators.
  void publish(const health::node_health&);

 private:
  void log_disk_speed(health::state) const;
  void log_memory(const health::node_health&) const;
  void log_refused_watches();

  node_context& ctx_;
  health::memory_budget budget_;
  health::memory_use use_;
  health::node_health published_;
  std::uint64_t logged_watches_refused_ = 0;
  std::int64_t log_watches_again_ms_ = 0;
};

}  // namespace troupe::actors
