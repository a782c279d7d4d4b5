#include "simulator/checks/history_verdict.hpp"

#include "simulator/clients/users.hpp"
#include "simulator/ensemble.hpp"
#include "simulator/history/check.hpp"
#include "simulator/history/transaction_reader.hpp"
#include "simulator/history/wgl.hpp"

namespace troupe::sim {

namespace {

/// A transaction has its time from the leader's wall clock, which shows the world's unless it was made to jump, while
/// the leader waits by a monotonic one that may run too fast. What a follower's client asks may take any time until the
/// leader hears of it, so only the opening of a session counts as a sign of life.
void claim_expiry_times(world& w, history::settings& claims) {
  if (w.times("wall clock jump")) return;
  constexpr std::int64_t rounding_ms = 2;
  const auto fast_ms = w.set.max_session_timeout_ms * w.set.drift_percent / 100;
  claims.clock_offset_ms = wall_start_ms;
  claims.expiry_tolerance_ms = static_cast<std::int32_t>(fast_ms + rounding_ms);
  w.count("expiry times judged");
}

}  // namespace

void complete_history(world& w, const observer& ensemble, history::history& seen) {
  seen.set.name = "seed " + std::to_string(w.set.seed);
  seen.set.tick_ms = static_cast<std::int32_t>(w.set.tick_ms);
  seen.set.orphans = w.set.closing_bytes != 0;
  seen.set.local_sessions = w.set.local_sessions;
  seen.set.enforces_quotas = w.set.enforces_quotas;
  seen.set.linearizable_reads = w.set.linearizable_reads;
  seen.set.super_digest = super_digest(w.set);
  claim_expiry_times(w, seen.set);
  for (const auto& record : ensemble.committed())
    seen.log.push_back(history::read_transaction(record.zxid, record.payload.view()));
}

void judge_history(world& w, const history::history& seen, bool has_other_writers) {
  history::options rules;
  for (const auto& rule : history::rules())
    if (w.set.disabled_checks.contains(std::string(rule.name))) rules.disabled.insert(std::string(rule.name));
  if (has_other_writers) rules.disabled.insert("asked");
  rules.max_breaches = 1;
  if (const auto found = history::check(seen, rules); !found.empty())
    throw violation("history/" + found.front().rule, history::describe(seen, found.front()));
  if (has_other_writers || w.set.disabled_checks.contains("linearizable")) return;
  const auto result = history::check_linearizable(seen, {.max_steps = 50'000});
  w.count("linearizable: registers judged", result.znodes);
  w.count("linearizable: operations judged", result.operations);
  w.count("linearizable: registers not decided", result.undecided);
  if (result.verdict == history::linearizability::no)
    throw violation("history/linearizable",
                    "no order of the operations on " + result.path + " explains what clients saw");
}

}  // namespace troupe::sim
