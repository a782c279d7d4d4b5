#pragma once
/// The operator of docs/backup.md and docs/disaster.md, who runs the product's own operations, one at a time. The ensemble, its
/// faults and the backup worker go on during each request of a command to the repository.

#include "simulator/backups.hpp"
#include "simulator/faults/faults.hpp"
#include "simulator/recovery/oracle.hpp"

namespace troupe::sim {

class undelete_oracle;

class recovery_operator {
 public:
  /// `step` advances the world. `before_new_ensemble` is called while the old ensemble still counts.
  recovery_operator(world&, ensemble&, backups&, std::function<void()> step, std::function<void()> before_new_ensemble);

  /// Runs a command if one is due. Must be called between steps.
  void poll();

 private:
  using excuse = std::function<bool(const std::runtime_error&)>;

  template <class Cause>
  static bool is_a(const std::runtime_error& error) {
    return dynamic_cast<const Cause*>(&error) != nullptr;
  }

  // ---- recovery_operator.cpp: commands that leave the ensemble as it is
  /// May kill the command, and then mostly repeats it. False: the command has not succeeded.
  bool run(const std::string& name, command_machine&, const std::function<void()>& command, const excuse&);
  /// Kills the command when its time has come.
  void count_request();
  void pass_time(std::int64_t ms);
  backup::contents listing() const { return repository_.inspect().list_readable(); }
  bool has_several_heads() const;
  bool owns_repository() const;
  std::filesystem::path mount_node(command_machine&, node_id);
  void back_up();
  void back_up_other_ensemble();
  void verify();
  void prune();
  void change_key();

  // ---- undelete.cpp
  void undelete();
  void write_back(const tree::database& earlier, const backup::undelete_request&, undelete_oracle&);

  // ---- disasters.cpp
  void check();
  void restore();
  void recover();
  void fork();
  remains strike(node&, disk& copy);
  std::string start_on(node_id, disk&);
  std::vector<std::filesystem::path> new_directories(command_machine&);
  bool stops_ensemble();
  void replace_ensemble(command_machine&, log_records history, const std::string& mark);
  std::optional<second_ensemble::data> idle_copy_of(node&);
  void start_ensemble();

  world& world_;
  ensemble& nodes_;
  backups& backups_;
  memory_repository& repository_;
  std::function<void()> step_;
  std::function<void()> before_new_ensemble_;
  oracle oracle_{world_, nodes_};
  random_stream chance_;
  bool encrypts_;
  std::int64_t requests_left_ = 0;  ///< until the running command is killed
  bool saw_gap_ = false;            ///< the log archive had one at some request of that command
  std::int64_t due_ms_ = 0;
  std::int64_t founded_ms_;
  std::string timeline_;
  std::optional<second_ensemble::data> snapshot_;   ///< of a node of the present ensemble
  std::shared_ptr<const disk::image> former_node_;  ///< node 1 of the ensemble that was replaced last
};

}  // namespace troupe::sim
