#pragma once
/// Judges the result of a step on one machine, and decides whether the former files go back.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::tools::deployment {

/// The node of this machine at one time.
struct node_observation {
  bool is_in_sync = false;
  std::string obstacle{};       ///< why it is not in sync
  std::string write_refusal{};  ///< why it refuses writes; empty if it does not
  std::string failure{};        ///< of the step itself, such as an exit of the process or a rejected reload
  std::map<std::string, std::string> findings{};  ///< the summaries of the warnings and critical ones, by id and node
};

struct judged_step {
  node_observation before{};
  bool has_former_files = false;  ///< the step has replaced files
  std::string withdrawal{};       ///< see withdrawal_plan.hpp
  std::int64_t settle_ms = 0;     ///< a node that has just started measures its memory and its disk within this time
};

enum class step_outcome { wait, accept, stop, go_back };

struct step_verdict {
  step_outcome outcome = step_outcome::wait;
  std::string problem{};
  std::string why_files_stay{};  ///< with `stop`, if the step has replaced files
};

/// `stable_ms`: for how long the node has been in sync, and has either accepted or refused writes. `is_late`: the timeout has passed.
step_verdict judge_step(const judged_step&, const node_observation& now, std::int64_t stable_ms, bool is_late);

std::vector<std::string> new_findings(const node_observation& before, const node_observation& now);

}  // namespace troupe::tools::deployment
