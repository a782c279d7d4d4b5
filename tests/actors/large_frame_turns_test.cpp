#include "actors/gateway/large_frame_turns.hpp"

#include <doctest/doctest.h>

namespace troupe::gateway {
namespace {

TEST_CASE("a large frame's turn ends with the frame or after a second, unless the node delays it") {
  constexpr auto turn_ms = large_frame_turns::turn_ms;
  large_frame_turns turns;
  const auto next = [&](std::int64_t now_ms, bool is_paused = false) {
    return turns.begin_turn(1, now_ms, [&](conn_id) { return is_paused; }).value_or(0);
  };
  for (conn_id id = 1; id <= 3; ++id) turns.enqueue(id);
  CHECK(next(0) == 1);
  CHECK(next(0) == 0);
  turns.end_turn(1);
  CHECK(next(0) == 2);
  CHECK(next(turn_ms, true) == 0);
  CHECK(next(2 * turn_ms - 1) == 0);
  CHECK(next(2 * turn_ms) == 3);
  CHECK_FALSE(turns.has_waiting());
}

}  // namespace
}  // namespace troupe::gateway
