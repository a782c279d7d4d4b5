#include "tests/bugs/bank.hpp"

#include <chrono>
#include <iostream>

#include "simulator/simulation.hpp"

namespace troupe::bugs {

namespace {

/// A planted bug is on for as long as this lives.
struct planting {
  explicit planting(planted_bug b) { active_planted_bug = b; }
  ~planting() { active_planted_bug = planted_bug::none; }
};

}  // namespace

finding look_for(sim::stage& stage, const search& s) {
  finding out;
  auto start = std::chrono::steady_clock::now();
  for (auto seed = s.from; seed < s.from + s.limit && !out.found(); ++seed) {
    if (s.skips && s.skips(seed)) continue;
    const planting on(s.bug);
    auto o = sim::random_options(seed);
    o.trace = s.trace;
    o.disabled_checks.insert(s.disabled.begin(), s.disabled.end());
    auto r = sim::run(stage, o);
    ++out.seeds;
    if (!r.good) out.seed = seed, out.check = r.check, out.what = r.what;
  }
  out.seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  return out;
}

bool control_runs::can_find(planted_bug bug, std::uint64_t seed) {
  if (const auto known = reached_.find(seed); known != reached_.end()) return known->second.contains(bug);
  for (auto& flag : reached_plants) flag = false;
  search control;
  control.from = seed;
  control.limit = 1;
  const auto result = look_for(stage_, control);
  auto& reached = reached_[seed];
  if (result.found()) {
    std::cout << "without any bug, seed " << seed << " fails: " << result.what << std::endl;
    ++failures_;
    return false;
  }
  for (const auto& one : planted_bugs)
    if (reached_plants[static_cast<std::size_t>(one.bug)]) reached.insert(one.bug);
  return reached.contains(bug);
}

}  // namespace troupe::bugs
