#include "base/made_in_order.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <stdexcept>
#include <vector>

using namespace troupe::persistence;

namespace {

struct range {
  int first, last;
};
using work = made_in_order<range, std::vector<int>>;

/// Ten at a time; the rest in two pieces.
work::made ten_of(const range& r) {
  work::made out;
  int i = r.first;
  for (; i <= r.last && i < r.first + 10; ++i) out.result.push_back(i);
  if (i > r.last) return out;
  const int middle = i + (r.last - i) / 2;
  out.rest.push_back({i, middle});
  if (middle < r.last) out.rest.push_back({middle + 1, r.last});
  return out;
}

}  // namespace

TEST_CASE("what several threads make is used in its order, also of pieces that were divided") {
  for (const std::size_t helpers : {0, 1, 3}) {
    std::vector<int> used;
    work made({{0, 4}, {5, 4000}, {4001, 4999}}, helpers, [](std::size_t, const range& r) { return ten_of(r); });
    made.use([&](const std::vector<int>& some) { used.insert(used.end(), some.begin(), some.end()); });
    REQUIRE(used.size() == 5000);
    for (int i = 0; i < 5000; ++i) REQUIRE(used[static_cast<std::size_t>(i)] == i);
  }
}

TEST_CASE("of several failures the first in order is told, behind what stands before it") {
  for (const std::size_t helpers : {0, 1, 3}) {
    std::vector<range> pieces;
    for (int i = 0; i < 100; ++i) pieces.push_back({i, i});
    int used = 0;
    work made(pieces, helpers, [](std::size_t, const range& r) {
      if (r.first >= 50) throw std::runtime_error(std::to_string(r.first));
      return ten_of(r);
    });
    CHECK_THROWS_WITH_AS(made.use([&](const std::vector<int>&) { ++used; }), "50", std::runtime_error);
    CHECK(used == 50);
  }
}

TEST_CASE("helpers run only a limited number of pieces ahead") {
  std::atomic<int> begun = 0;
  const auto make = [&](std::size_t, const range& r) {
    ++begun;
    return ten_of(r);
  };
  work made(std::vector<range>(100, range{0, 0}), 3, make, 2);
  int used = 0;
  made.use([&](const std::vector<int>&) {
    const int allowed = std::min(++used + 2, 100);
    while (begun < allowed) std::this_thread::yield();
    CHECK(begun == allowed);
  });
}

TEST_CASE("who uses what is made may end it") {
  std::vector<range> pieces(1000, range{0, 0});
  work made(pieces, 2, [](std::size_t, const range& r) { return ten_of(r); });
  const auto refuses = [](const std::vector<int>&) { throw std::runtime_error("enough"); };
  CHECK_THROWS_WITH_AS(made.use(refuses), "enough", std::runtime_error);
}
