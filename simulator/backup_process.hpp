#pragma once
/// The backup process of a simulated node: the product's worker, whose lanes take one step at a time.

#include <array>
#include <optional>

#include "persistence/backup/worker.hpp"
#include "simulator/faults/memory_repository.hpp"
#include "simulator/node.hpp"

namespace troupe::sim {

class backup_process final : public backup::task_host {
 public:
  backup_process(node& host, const backup::node_files& files, memory_repository& repository, random_stream& chance,
                 const backup::worker_settings& settings, const backup::archive_state& known)
      : host_(host), chance_(chance), store_(repository.open()), worker_(files, settings, known) {}

  backup::worker& worker() { return worker_; }
  /// Whether the lane's next step is on the world's agenda.
  bool& is_scheduled(backup::lane lane) { return scheduled_[static_cast<std::size_t>(lane)]; }

  backup::store& repository() override { return store_; }
  std::uint64_t spare_disk_bytes() override { return UINT64_MAX; }
  void require_memory_for_tree() override {}
  std::uint64_t new_repository_id() override { return chance_() | 1; }
  std::int64_t now_ms() override { return host_.env->wall_ms(); }

 private:
  node& host_;
  random_stream& chance_;
  backup::store store_;
  backup::worker worker_;
  std::array<bool, backup::all_lanes.size()> scheduled_{};
};

}  // namespace troupe::sim
