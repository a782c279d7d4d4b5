#include "actors/operations/migration/recopy.hpp"

#include <doctest/doctest.h>

namespace troupe::migration {

TEST_CASE("A node gives up its copy only before the cut-over, and while ZooKeeper has a leader") {
  const auto has_leader = [] { return true; };
  CHECK(obstacle_to_recopy(mirror::note{}, has_leader).empty());
  CHECK(obstacle_to_recopy({}, has_leader).starts_with("the node has no copy"));
  CHECK(obstacle_to_recopy(mirror::note{.seal = 1}, has_leader).starts_with("the cut-over has begun"));
  CHECK(obstacle_to_recopy(mirror::note{}, [] { return false; }).starts_with("no address"));
}

}  // namespace troupe::migration
