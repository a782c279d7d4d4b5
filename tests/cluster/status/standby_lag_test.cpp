#include "cluster/status/standby_lag.hpp"

#include <doctest/doctest.h>

TEST_CASE("a standby that never reaches the latest report is as far behind as the last report that it has reached") {
  troupe::status::standby_lag lag;
  lag.on_leader_report(10, 1000);
  CHECK(lag.measure_ms(9, 1100) == -1);
  lag.on_leader_report(20, 1500);
  CHECK(lag.measure_ms(15, 1600) == 600);
  lag.on_leader_report(30, 2000);
  lag.on_leader_report(30, 2500);
  CHECK(lag.measure_ms(30, 2600) == 100);
  CHECK(lag.measure_ms(30, 9000) == 6500);
}
