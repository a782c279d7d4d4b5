#include "tools/deployment/machine/step_verdict.hpp"

namespace troupe::tools::deployment {

namespace {

step_verdict failed_step(const judged_step& step, const std::string& problem) {
  if (!step.has_former_files) return {step_outcome::stop, problem};
  if (!step.before.is_in_sync) return {step_outcome::stop, problem, "the node was not in sync before this step"};
  if (!step.withdrawal.empty())
    return {step_outcome::stop, problem,
            "this step changes " + step.withdrawal + ", and the former files could let somebody in again"};
  return {step_outcome::go_back, problem};
}

}  // namespace

step_verdict judge_step(const judged_step& step, const node_observation& now, std::int64_t stable_ms, bool is_late) {
  if (!now.failure.empty()) return failed_step(step, now.failure);
  if (!now.is_in_sync) return is_late ? failed_step(step, "is not in sync: " + now.obstacle) : step_verdict{};
  if (stable_ms < step.settle_ms && !is_late) return {};
  // A node that did not serve has no earlier state to compare with, and its step may be part of a repair.
  const bool is_new_refusal = !now.write_refusal.empty() && step.before.is_in_sync && step.before.write_refusal.empty();
  if (is_new_refusal) return failed_step(step, "refuses writes: " + now.write_refusal);
  return {step_outcome::accept};
}

std::vector<std::string> new_findings(const node_observation& before, const node_observation& now) {
  std::vector<std::string> summaries;
  for (const auto& [key, summary] : now.findings)
    if (!before.findings.contains(key)) summaries.push_back(summary);
  return summaries;
}

}  // namespace troupe::tools::deployment
