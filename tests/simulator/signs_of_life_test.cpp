#include "simulator/checks/signs_of_life.hpp"

#include <doctest/doctest.h>

using troupe::sim::signs_of_life;

TEST_CASE("a leader's last sign of a session is the newest one, or its own beginning") {
  signs_of_life s;
  s.begin(1000);
  CHECK(s.last_ms(7, 10) == 1000);
  s.hear(7, 20, 1500);
  s.hear(7, 30, 1600);
  CHECK(s.last_ms(7, 40) == 1600);
  CHECK(s.last_ms(8, 40) == 1000);
  s.begin(3000);
  CHECK(s.last_ms(7, 50) == 3000);
}

TEST_CASE("signs of this very moment do not count yet, however many there are") {
  signs_of_life s;
  s.begin(1000);
  s.hear(7, 20, 1500);
  for (int i = 0; i < 3; ++i) s.hear(7, 30, 1600);
  CHECK(s.last_ms(7, 30) == 1500);
  CHECK(s.last_ms(7, 31) == 1600);
}
