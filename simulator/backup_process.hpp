#pragma once
/// The backup process of a simulated node: the product's worker, whose lanes take one step at a time.

#include <array>
#include <optional>

#include "persistence/backup/worker/worker.hpp"
#include "simulator/disk/disk.hpp"
#include "simulator/faults/memory_repository.hpp"
#include "simulator/suspendable.hpp"

namespace troupe::sim {

class backup_process final : public backup::task_host {
 public:
  struct machine {
    node_id id;
    disk& device;
    std::function<std::int64_t()> wall_ms;
    std::uint64_t reserve_bytes = 0;  ///< min-free-space
  };
  enum class progress : std::uint8_t { in_step, step_ended, task_ended };

  backup_process(machine, memory_repository&, random_stream&, const backup::worker_settings&,
                 const backup::archive_state& known);
  ~backup_process() override { host_.device.set_temporary_bytes(0); }

  backup::worker& worker() { return worker_; }
  const backup::node_files& files() const { return files_; }
  /// Whether the lane's next step is on the world's agenda.
  bool& is_scheduled(backup::lane lane) { return at(lane).scheduled; }
  bool is_in_step(backup::lane lane) { return steps_[static_cast<std::size_t>(lane)] != nullptr; }
  /// With `slowly`, returns before each request to the repository; the next call then goes on with the same step.
  progress run_step(backup::lane, bool slowly);
  /// Runs the lane's task to its end, and hands it back to the worker. No time passes.
  std::optional<backup::task_failure> complete(backup::lane);

  backup::store& repository() override;
  std::uint64_t spare_disk_bytes() override;
  void require_memory_for_tree() override {}
  std::uint64_t new_repository_id() override { return chance_() | 1; }
  std::int64_t now_ms() override { return host_.wall_ms(); }

 private:
  struct lane_state {
    std::filesystem::path scratch;
    std::optional<backup::store> store;
    bool scheduled = false;
    bool task_ended = false;
  };
  lane_state& at(backup::lane lane) { return lanes_[static_cast<std::size_t>(lane)]; }
  bool has_small_disk() const;
  void measure_temporary_files();

  machine host_;
  memory_repository& repository_;
  random_stream& chance_;
  std::unique_ptr<persistence::medium> reader_;
  backup::node_files files_;
  std::array<lane_state, backup::all_lanes.size()> lanes_;
  backup::lane running_ = backup::lane::archive;
  backup::worker worker_;
  std::array<std::unique_ptr<suspendable>, backup::all_lanes.size()>
      steps_;  ///< last, because they use the other members
};

}  // namespace troupe::sim
