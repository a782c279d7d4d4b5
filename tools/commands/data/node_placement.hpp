#pragma once
/// Where `troupe migrate in` puts the node's data and its transaction log, and how it moves them there.

#include <filesystem>
#include <memory>
#include <string>

#include "actors/config/zookeeper_folders.hpp"

namespace troupe::tools {

/// The unit's ProtectHome hides this path, whatever its permissions.
bool is_hidden_by_unit(const std::filesystem::path&);

class node_placement {
 public:
  /// `present_dir`: where the node's files are now, if it has any. `is_for_service`: the unit's restrictions apply.
  node_placement(zookeeper_folders, std::filesystem::path present_dir, bool is_for_service);

  /// Why the node must not keep files there; empty if it may.
  std::string objection_to(const std::filesystem::path&) const;
  /// Both throw usage_error. The default of the second is the folder `log` of the data directory.
  void choose_data_dir(const std::filesystem::path&);
  void choose_log_dir(const std::filesystem::path&);
  /// Chooses places in the service's own directory for what lies in an unsafe place now.
  void leave_unsafe_places();

  const std::filesystem::path& data_dir() const { return data_dir_; }
  /// The folder that will have the files of the transaction log.
  std::filesystem::path log_dir() const { return log_link_.empty() ? data_dir_ / "log" : log_link_; }
  bool changes_anything() const { return data_dir_ != present_dir_ || log_link_ != present_log_link_; }

  /// The lines of the plan about what moves.
  void print_moves() const;
  /// The lines of the plan about disks that ZooKeeper uses and the node would not.
  void print_disk_advice(const std::filesystem::path& zookeeper_data, const std::filesystem::path& zookeeper_log) const;

  /// Creates the folders, and copies the files. They get the owner of `model`. No node can start on the present directory while
  /// the result lives. Throws if one runs.
  std::shared_ptr<void> apply(const std::filesystem::path& model) const;
  /// Renames a data directory that `apply` has copied, once the configuration names the copy.
  void retire_present_dir() const;

 private:
  void replace_log() const;
  std::string advice_for_disk(const std::filesystem::path& used, const std::string& option, const char* name) const;

  zookeeper_folders folders_;
  bool is_for_service_;
  std::filesystem::path present_dir_;
  std::filesystem::path present_log_link_;  ///< where `log` leads; empty if it is not a link
  std::filesystem::path data_dir_;
  std::filesystem::path log_link_;
};

}  // namespace troupe::tools
