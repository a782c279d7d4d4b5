/// When a running node runs its restart check.

#include "cluster/status/restart_schedule.hpp"

#include <doctest/doctest.h>

namespace troupe::status {
namespace {

TEST_CASE("a change during a restart check causes one more check") {
  restart_schedule schedule;
  schedule.on_counts(0, 0);
  CHECK_FALSE(schedule.begins_check(100));
  schedule.on_counts(1, 0);
  CHECK(schedule.begins_check(200));
  schedule.on_counts(2, 1);
  CHECK_FALSE(schedule.begins_check(300));
  schedule.on_result({}, 400);
  CHECK(schedule.report().last->began_ms == 200);
  CHECK(schedule.begins_check(400));
  schedule.on_result({}, 500);
  CHECK_FALSE(schedule.begins_check(100'000));
}

TEST_CASE("a failed restart check is repeated") {
  restart_schedule schedule;
  schedule.on_counts(1, 0);
  REQUIRE(schedule.begins_check(0));
  schedule.on_result({.error = "a missing file"}, 500);
  CHECK_FALSE(schedule.begins_check(499 + restart_schedule::retry_after_ms));
  CHECK(schedule.begins_check(500 + restart_schedule::retry_after_ms));
}

TEST_CASE("only a new request at a peer starts a restart check, and it is not passed on") {
  restart_schedule schedule;
  schedule.on_peer_report(2, {.requests = 5});
  schedule.on_peer_report(2, {.requests = 0});  // The peer has restarted.
  CHECK_FALSE(schedule.begins_check(0));
  schedule.on_peer_report(2, {.requests = 1});
  CHECK(schedule.begins_check(0));
  CHECK(schedule.report().requests == 0);
}

}  // namespace
}  // namespace troupe::status
