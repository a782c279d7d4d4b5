#pragma once
/// The three ways in which `troupe migrate in` arrives at a node.conf, and the plan and the steps that they share.

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/commands/common/node_source.hpp"
#include "tools/commands/data/packaged_service.hpp"
#include "tools/commands/data/zookeeper_server.hpp"

namespace troupe::tools {

/// What the command line asks for.
struct setup_request {
  node_source source;
  std::filesystem::path log_dir;

  /// The value of --set=data-dir; empty without it.
  std::filesystem::path data_dir() const;
};

/// Loads a zoo.cfg whose data is judged elsewhere, and prints its remarks. Throws usage_error.
zoo_cfg_result load_for_migration(const std::filesystem::path& zoo_cfg, std::vector<std::string> settings,
                                  const std::vector<std::string>& definitions);

class service_setup {
 public:
  /// The arguments must outlive this object.
  service_setup(packaged_service, const setup_request&, const zookeeper_server&);

  /// The data directory that the service has, or would get.
  std::filesystem::path present_dir() const;
  /// The service runs on the copy of zoo.cfg that release 0.8 has made.
  bool uses_copied_zoo_cfg() const;
  /// The service has the node.conf of a new installation, and would serve an empty tree.
  bool would_start_empty() const;
  /// The command line has an option that the service does not have yet.
  bool has_new_options() const;

  // Call one of these three. They change nothing, and throw usage_error if the service could not start.
  void plan_from_zookeeper(const std::filesystem::path& node_dir);
  void plan_from_copied_zoo_cfg();
  void plan_amendment();

  const node_config& config() const { return service_.config(); }
  const node_placement& placement() const { return *placement_; }
  void print_plan() const;
  /// What the node does not take over.
  void print_losses() const;
  void install();

 private:
  node_conf_draft earlier_own_keys();
  void translate(node_conf_draft&, const std::filesystem::path& zoo_cfg, const std::vector<std::string>& definitions);
  void plan(node_conf_draft, const std::filesystem::path& node_dir, bool leaves_unsafe_places);
  void place_marker() const;

  packaged_service service_;
  const setup_request& request_;
  const zookeeper_server& server_;
  node_source running_;  ///< the service's present flags
  std::optional<migration_record> earlier_;
  std::optional<node_placement> placement_;
  std::vector<std::string> definitions_;
  std::map<std::string, std::filesystem::path> earlier_originals_;  ///< of the copies that an amendment keeps
  std::vector<std::string> losses_;
  bool is_private_ = false;
};

}  // namespace troupe::tools
