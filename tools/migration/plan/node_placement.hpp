#pragma once
/// Where the node's data and its transaction log go. The functions change nothing, and throw `refused`.

#include <filesystem>
#include <string>
#include <vector>

#include "tools/migration/plan/machine_facts.hpp"

namespace troupe::migration {

struct node_placement {
  std::filesystem::path present_dir{};       ///< where the node's files are now, if it has any
  std::filesystem::path present_log_link{};  ///< where its folder `log` leads; empty if that is not a link
  std::filesystem::path data_dir{};
  std::filesystem::path log_link{};

  /// The folder that will have the files of the transaction log.
  std::filesystem::path log_dir() const { return log_link.empty() ? data_dir / "log" : log_link; }
  bool changes_anything() const { return data_dir != present_dir || log_link != present_log_link; }
};

/// Applies the options. With `leaves_unsafe_places`, files in a place that `objection_to` rejects move to the service's own directory.
node_placement place_node(const plan_input&, const std::filesystem::path& present_dir, bool leaves_unsafe_places);

/// Why the node must not keep files there, with the remedy. Empty if it may.
std::string objection_to(const plan_input&, const std::filesystem::path&);

/// The steps of the plan that move files.
std::vector<std::string> move_steps(const plan_input&, const node_placement&);
/// The notes of the plan about disks that ZooKeeper uses and the node would not.
std::vector<std::string> disk_advice(const plan_input&, const node_placement&);

/// Throws if the node would refuse writes once the directory has got that many bytes. Warns if the space is only low.
void require_space(const plan_input&, const node_config&, const std::filesystem::path& directory, std::uint64_t bytes,
                   std::vector<std::string>& warnings);
/// The same for the files that move.
void require_space_for_moves(const plan_input&, const node_config&, const node_placement&,
                             std::vector<std::string>& warnings);

}  // namespace troupe::migration
