#pragma once
/// The switch of the planted bugs. Only the copy of the sources that tests/bugs/plant.py makes has use of it: there each
/// plant asks whether its bug is the active one.

#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <string_view>

namespace troupe {

enum class planted_bug {
  none,
#define PLANTED_BUG(name) name,
#include "tests/bugs/planted_bugs.inc"
#undef PLANTED_BUG
};

struct planted_bug_info {
  planted_bug bug;
  std::string_view name;
};

inline constexpr planted_bug_info planted_bugs[] = {
#define PLANTED_BUG(name) {planted_bug::name, #name},
#include "tests/bugs/planted_bugs.inc"
#undef PLANTED_BUG
};

/// For whole programs, such as a server under the faults of tests/chaos: TROUPE_PLANTED_BUG in the environment names one.
inline planted_bug planted_by_environment() {
  const char* name = std::getenv("TROUPE_PLANTED_BUG");
  if (name == nullptr) return planted_bug::none;
  for (auto& one : planted_bugs)
    if (one.name == name) return one.bug;
  std::fprintf(stderr, "TROUPE_PLANTED_BUG: no planted bug has the name %s\n", name);
  std::exit(2);
}

inline planted_bug active_planted_bug = planted_by_environment();

/// Whether a plant has asked for the bug, by the bug's number.
inline std::array<std::atomic<bool>, std::size(planted_bugs) + 1> reached_plants;

inline bool planted(planted_bug b) {
  reached_plants[static_cast<std::size_t>(b)].store(true, std::memory_order_relaxed);
  return b == active_planted_bug;
}

}  // namespace troupe
