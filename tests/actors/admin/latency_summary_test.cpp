#include "actors/admin/latency_summary.hpp"

#include <doctest/doctest.h>

using namespace troupe;

TEST_CASE("a summary tells percentiles that are a quarter too high at worst, and nothing above the longest") {
  latency_summary l;
  CHECK(l.percentile_us(0.5) == 0);
  CHECK(l.min_us() == 0);
  for (std::uint64_t us = 1; us <= 100'000; ++us) l.add(us);
  CHECK(l.count() == 100'000);
  CHECK(l.min_us() == 1);
  CHECK(l.max_us() == 100'000);
  CHECK(l.sum_us() == 5'000'050'000);
  for (double share : {0.001, 0.5, 0.95, 0.99}) {
    CAPTURE(share);
    const auto right = static_cast<std::uint64_t>(share * 100'000);
    CHECK(l.percentile_us(share) >= right);
    CHECK(l.percentile_us(share) <= right + right / 4);
  }
  CHECK(l.percentile_us(1) == 100'000);
  l.add(~std::uint64_t{0});
  CHECK(l.percentile_us(1) == ~std::uint64_t{0});
  l.reset();
  CHECK(l.count() == 0);
  CHECK(l.percentile_us(0.99) == 0);
}
