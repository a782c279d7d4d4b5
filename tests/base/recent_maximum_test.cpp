#include "base/recent_maximum.hpp"

#include <doctest/doctest.h>

TEST_CASE("a peak is reported for at least one minute and at most two") {
  constexpr std::int64_t minute_ms = 60'000;
  troupe::recent_maximum peak;
  peak.add(11 * minute_ms - 1, 900);
  peak.add(11 * minute_ms - 1, 20);
  peak.add(11 * minute_ms, 30);
  CHECK(peak.at(12 * minute_ms - 1) == 900);
  CHECK(peak.at(12 * minute_ms) == 30);
  peak.add(12 * minute_ms, 5);
  CHECK(peak.at(13 * minute_ms) == 5);
  peak.reset();
  CHECK(peak.at(13 * minute_ms) == 0);
}
