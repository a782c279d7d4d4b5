#include "persistence/backup/worker/plan.hpp"

#include <algorithm>

namespace troupe::backup {

namespace {

bool base_is_due(const policy& p, const situation& s) {
  const bool old = s.now_ms - s.base_ms >= p.every_ms;
  const bool something_new = s.committed > s.kept || s.behind_base != 0;
  const bool many = p.every_transactions != 0 && s.behind_base >= p.every_transactions;
  // At once only the first time: new ones that fail as well must not drive out the old ones.
  const bool failed_its_trial = s.damaged && (s.failed_trials == 1 || old);
  return (old && something_new) || many || failed_its_trial || s.base_outdated;
}

bool trial_is_due(const policy& p, const situation& s) {
  if (s.now_ms < s.prove_after_ms) return false;
  if (s.failed_trials == 0) return s.test_requested || s.now_ms - s.proven_ms >= p.prove_every_ms;
  if (!s.damaged) return true;
  // A trial fetches all of a backup: it waits a minute where other work waits a second.
  return s.now_ms - s.failed_ms >= std::min(p.prove_every_ms, 60 * pause_after(s.failed_trials));
}

}  // namespace

/// The log comes last, since it is kept during the other steps as well.
step next_step(const policy& p, const situation& s) {
  if (s.committed == 0) return step::nothing;  // an ensemble without a transaction, or not known yet
  if (s.base_ms == 0 || s.base_wanted) return step::base;
  const bool base = base_is_due(p, s);
  // Where both are always due, they take turns.
  const bool newest_was_tried = s.damaged || s.proven_ms > s.base_ms;
  if (trial_is_due(p, s) && !(base && newest_was_tried)) return step::prove;
  if (base) return step::base;
  return s.committed > s.kept && s.now_ms - s.log_ms >= p.log_every_ms ? step::log : step::nothing;
}

std::int64_t pause_after(unsigned failures) {
  constexpr std::int64_t first_ms = 1000;
  constexpr std::int64_t longest_ms = 60'000;
  return failures == 0 ? 0 : std::min(longest_ms, first_ms << std::min(failures - 1, 6U));
}

}  // namespace troupe::backup
