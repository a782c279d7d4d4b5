#include "persistence/backup/repository/pacing.hpp"

#include <doctest/doctest.h>

using namespace std::chrono_literals;
using namespace troupe::backup;

namespace {

/// A minute of steps of a millisecond, in which others keep the processor for `kept` whenever they get it. Back with the steps done.
int steps_in_a_minute(pacing_clock::duration kept) {
  courtesy polite;
  const auto beginning = pacing_clock::time_point(1h);
  int steps = 0;
  for (auto now = beginning; now < beginning + 1min; now += 1ms) {
    ++steps;
    if (!polite.may_give_way(now)) continue;
    polite.waited(kept);
    now += kept;
  }
  return steps;
}

}  // namespace

TEST_CASE("a backup works a twentieth of the time, or a sixth, and never rests long") {
  CHECK(rest_after(1ms, false) == 19ms);
  CHECK(rest_after(1ms, true) == 5ms);
  CHECK(rest_after(30s, false) == 100ms);
}

TEST_CASE("on a machine that is always busy the log is kept for three quarters of the time") {
  CHECK(steps_in_a_minute(0ms) == 60'000);
  CHECK(steps_in_a_minute(4ms) == 45'000);
}
