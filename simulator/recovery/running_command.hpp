#pragma once
/// One run of `troupe restore` or `troupe recover` with the configuration of a node. The world goes on between any two of its calls,
/// and its destructor kills it.

#include "persistence/backup/operations/replacement.hpp"
#include "simulator/recovery/ordered_nodes.hpp"
#include "simulator/suspendable.hpp"

namespace troupe::sim {

class running_command final : public backup::node_channel {
 public:
  running_command(world&, ensemble&, ordered_nodes&, node_id self, std::uint64_t seed,
                  std::function<void(running_command&)> body);

  /// The command runs on another machine, which has a copy of the node's configuration, and these files.
  void move_to_stranger(const std::shared_ptr<const disk::image>& files, bool has_running_node);
  /// True when it has ended.
  bool advance() { return world_.now_ms() >= due_ms_ && process_.resume(); }
  const std::string& error() const { return error_; }
  bool has_found_quorum() const { return has_found_quorum_; }

  // ---- for the body
  void sleep(std::int64_t ms);
  /// Surveys and plans.
  const backup::announced_replacement& plan(const backup::replacement_request&, backup::restore_request = {});
  void execute();
  bool acts() const { return acts_; }

  std::vector<answer> exchange(const std::vector<call>&) override;
  backup::local_node here() const override;
  bool runs_here() const override;
  void while_paused(const std::function<void(const backup::ordered_directory&)>& work) override;

  command_machine machine;
  new_data announced;
  std::function<bool(node_id)> reaches = [](node_id) { return true; };

 private:
  void run(const std::function<void(running_command&)>& body);

  world& world_;
  ensemble& nodes_;
  ordered_nodes& orders_;
  node_id self_;
  random_stream chance_;
  std::filesystem::path data_;
  disk* stranger_ = nullptr;
  bool stranger_runs_ = false;
  std::optional<backup::replacement> operation_;
  std::int64_t due_ms_ = 0;
  bool acts_ = false;
  bool has_found_quorum_ = false;
  std::string error_;
  suspendable process_;
};

}  // namespace troupe::sim
