#include "actors/operations/status/lifecycle.hpp"

#include <doctest/doctest.h>

TEST_CASE("only the first voter restores, and only if every member is known to be empty") {
  using namespace troupe;
  using operations::restore_once;
  using action = operations::restore_verdict::action;
  const zab::membership members{{{.id = 1, .observer = true}, {.id = 2}, {.id = 3}}};
  CHECK(restore_once(members, 1, false).next == action::skip);
  CHECK(restore_once(members, 3, false).next == action::skip);
  CHECK(restore_once(members, 2, true).next == action::skip);
  CHECK(restore_once(members, 2, false).next == action::wait);

  const status::node_report empty{.release = "0.4.0", .data = zab::voter_data::blank};
  status::ensemble_view view{.nodes = {{.id = 1}, {.id = 3}}};
  view.nodes[0].report = empty;
  CHECK(restore_once(members, 2, view).next == action::wait);
  auto& third = view.nodes[1].report.emplace(empty);
  CHECK(restore_once(members, 2, view).next == action::restore);
  third.data = zab::voter_data::lost;
  CHECK(restore_once(members, 2, view).next == action::wait);
  third.last_logged = 1;
  CHECK(restore_once(members, 2, view).next == action::skip);
}

TEST_CASE("a stop is delayed through an election, but not through an outage or without a spare voter") {
  using troupe::operations::stop_delay;
  troupe::zab::membership members{{{.id = 1}, {.id = 2}, {.id = 3}}};
  constexpr std::int64_t later_ms = 10 * stop_delay::outage_ms;
  stop_delay delay(0);
  CHECK(delay.keeps_waiting(members, 1, true, later_ms));
  CHECK(delay.keeps_waiting(members, 1, false, later_ms + stop_delay::outage_ms - 1));
  CHECK_FALSE(delay.keeps_waiting(members, 1, false, later_ms + stop_delay::outage_ms));
  members.members.pop_back();
  CHECK_FALSE(delay.keeps_waiting(members, 1, true, 2 * later_ms));
}
