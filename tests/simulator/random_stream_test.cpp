#include "simulator/random_stream.hpp"

#include <doctest/doctest.h>

#include <set>

using namespace troupe::sim;

TEST_CASE("a stream is the same for one seed and name, and another one for every other") {
  std::set<std::uint64_t> first;
  for (std::uint64_t seed = 1; seed <= 100; ++seed)
    for (auto* name : {"crash", "crash-all", "disk 1", "disk 2"}) {
      CHECK(random_stream(seed, name)() == random_stream(seed, name)());
      first.insert(random_stream(seed, name)());
    }
  CHECK(first.size() == 400);
}

TEST_CASE("a stream draws every value of a range and no other") {
  random_stream chance(1, "range");
  std::set<int> drawn;
  for (int i = 0; i < 1000; ++i) drawn.insert(chance.between<int>(-3, 4));
  CHECK(drawn == std::set<int>{-3, -2, -1, 0, 1, 2, 3, 4});
  CHECK(chance.between(7, 7) == 7);
  CHECK(chance.between(7, 3) == 7);
}
