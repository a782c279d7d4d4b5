#pragma once
/// The person who runs the ensemble. The operator does what docs/ensembles.md and docs/disaster.md describe, several things at
/// once, gives up halfway, and leaves configuration files stale or writes them ahead of time.
///
/// The operator avoids one thing, the documented limit: files by which nodes without data bootstrap a second ensemble while
/// no member reaches them (`avoid_second_ensemble`). Any amount of data may be destroyed. Once the voters without data are a
/// quorum nobody may serve, and the operator accepts the loss by a recovery.

#include <deque>
#include <functional>
#include <list>
#include <set>
#include <string>
#include <vector>

#include "simulator/ensemble.hpp"
#include "simulator/faults/faults.hpp"

namespace troupe::sim {

class ensemble_operator {
 public:
  /// Prepares the first start, and acts from then on. `before_recovery` is called while the old ensemble still counts.
  ensemble_operator(world&, ensemble&, faults&, std::function<void()> before_recovery);
  ensemble_operator(const ensemble_operator&) = delete;

  /// Begins nothing more: starts the members where the ensemble expects them, and stops the other nodes.
  void finish();
  bool finished(std::string* why) const;

 private:
  using member_list = std::vector<zab::member>;
  /// Tried again and again until it returns true, or the operator loses patience with the whole procedure.
  using step = std::function<bool()>;
  using steps = std::deque<step>;
  struct procedure {
    const char* name;
    steps left;
    std::int64_t due_ms;  ///< of the next step
  };

  // ---- ensemble_operator.cpp: when to act
  void tick();
  void begin_procedure();
  bool advance(procedure&);
  void begin_calm();
  void end_calm();
  void tidy_up();
  void keep_old_machine(node_id);
  bool may_boot(const ensemble::machine&);
  bool is_at_member_address(const ensemble::machine&);
  void boot_retired_machines();
  void stop_retired_machines();
  bool place(const zab::member&, const zab::membership&);

  // ---- what the operator sees
  bool is_settled();  ///< a quorum follows a leader, and no change of members is under way
  bool all_members_serve();
  bool has_data(node_id);
  bool knows_members(node_id);  ///< its log names them
  zab::membership newest_members();
  bool may_have_forgotten(node_id);
  bool is_quorum_lost();
  bool lacks_quorum(const zab::membership&);
  node_id best_survivor(const std::vector<node_id>& among);
  std::vector<node_id> shuffled_members();
  std::vector<node_id> shuffled_spares();

  // ---- single actions
  zab::member entry_of(node_id);
  void write_file(node_id, member_list);
  void start(node_id);
  void stop(node_id);
  bool wipe(node_id);  ///< false: it has the last copy of the data, or the bootstrap is not over
  void mark_new(node_id);
  void avoid_second_ensemble();
  void recover();

  // ---- procedures.cpp: each returns its steps, none if it does not apply now
  steps add_members();
  steps remove_member();
  steps replace_member();
  steps shrink_to_one();
  steps scale();
  steps change_role();
  steps move_machine();
  steps move_by_files();
  steps replace_two_machines();
  steps move_port();
  steps update_files();
  steps change_by_files();
  steps stop_members();
  steps replace_disk();
  steps replace_disk_in_calm();
  steps start_stray();
  steps lose_majority();
  steps start_newcomers(const std::vector<node_id>&, node_id replaced);
  steps retire(node_id);
  step change(std::function<void(member_list&)> edit);
  step pause_for(std::int64_t ms);
  bool moves_a_quorum(node_id);
  bool is_called_when_wiped(node_id);
  node_id member_with_narrowest_file();

  struct kind {
    const char* name;
    steps (ensemble_operator::*plan)();
  };
  static const std::vector<kind>& kinds();

  world& world_;
  ensemble& nodes_;
  faults& faults_;
  std::function<void()> before_recovery_;
  fault begins_{world_, &options::operate};
  random_stream& chance_ = begins_.chance;
  std::vector<kind> habits_;  ///< the kinds of this seed, the frequent ones several times
  std::list<procedure> running_;
  std::set<node_id> installed_;  ///< machines that have a configuration file
  /// These nodes may still follow a file that was overwritten without a reload.
  std::set<node_id> may_follow_old_file_;
  std::vector<ensemble::machine> old_machines_;
  struct switched_off {
    ensemble::machine machine;
    bool in_service;
  };
  std::vector<switched_off> replacements_;  ///< of the old machines that run now
  std::int64_t old_machines_run_until_ms_ = 0;
  bool has_served_ = false;  ///< since the first start, or the last recovery
  bool calm_ = false;        ///< faults and other procedures wait for the one that runs
  bool finishing_ = false;
  int settled_looks_ = 0;  ///< in a row, while finishing
  std::int64_t quorum_seen_ms_ = 0;
  std::int64_t correct_files_ms_ = 0;  ///< see `place`
  unsigned addresses_ = 0;             ///< given out so far
};

}  // namespace troupe::sim
