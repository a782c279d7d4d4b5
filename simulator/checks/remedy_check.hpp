#pragma once
/// A last phase for some seeds: several faults of any kind stay, while writes go on. An operator who knows nothing but the status
/// follows first remedies until no warning is left. Then writes must succeed, and go on succeeding without any one voter.

#include <memory>
#include <vector>

#include "simulator/backups.hpp"
#include "simulator/checks/last_phase.hpp"
#include "simulator/operator/remedy_steps.hpp"

namespace troupe::sim {

class remedy_check : last_phase {
 public:
  /// `running_backups` may be null.
  remedy_check(world&, ensemble&, std::function<void()> step, backups* running_backups);

  void run();
  /// For faults that another check has left.
  void follow_findings();

 private:
  using status_now = std::shared_ptr<const status::ensemble_status>;

  status_now read_status();
  std::vector<status::finding> open_findings(const status::ensemble_status&) const;
  void keep_writing();
  bool creates_a_znode(std::int64_t limit_ms);
  std::int64_t repair_limit_ms() const;

  void check_safe_to_stop();
  bool follow_one_finding();
  void wait_for_end_of(const status::finding&, bool has_repaired);
  void check_truth();

  backups* backups_;
  remedy_steps steps_;
  random_stream chance_ = world_.chance_of("remedies");
  node_id viewer_ = 0;
  bool is_writing_ = false;
  bool lacks_machine_ = false;
};

}  // namespace troupe::sim
