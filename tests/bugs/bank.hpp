#pragma once
/// Runs seeds of the simulator with a bug planted, until one of them fails.

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "simulator/stage.hpp"
#include "tests/bugs/planted_bug.hpp"

namespace troupe::bugs {

struct search {
  planted_bug bug = planted_bug::none;
  std::uint64_t from = 1, limit = 1000;      ///< seeds from .. from + limit - 1
  std::function<bool(std::uint64_t)> skips;  ///< may be empty
  bool trace = false;                        ///< to stderr, step by step
  std::set<std::string> disabled;            ///< checks of the simulator, and rules of the history without their prefix
};

struct finding {
  std::uint64_t seeds = 0;  ///< that were run; the last of them failed, if any
  std::uint64_t seed = 0;   ///< the one that failed; 0: none did
  std::string check, what;
  double seconds = 0;
  bool found() const { return seed != 0; }
};

finding look_for(sim::stage&, const search&);

/// What each seed does without a bug. A seed runs at most once, when it is first asked for. A failure is printed.
class control_runs {
 public:
  explicit control_runs(sim::stage& stage) : stage_(stage) {}

  /// False if the seed fails without a bug, or reaches no plant of the bug and so runs the same with it.
  bool can_find(planted_bug, std::uint64_t seed);

  std::size_t count() const { return reached_.size(); }
  std::size_t failures() const { return failures_; }

 private:
  sim::stage& stage_;
  std::map<std::uint64_t, std::set<planted_bug>> reached_;
  std::size_t failures_ = 0;
};

}  // namespace troupe::bugs
