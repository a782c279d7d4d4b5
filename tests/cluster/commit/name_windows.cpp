// The next names of a znode's children, against all of them.

#include "cluster/commit/name_windows.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>

using namespace troupe;
using extension::child_choice;

TEST_CASE("whatever is created, deleted and asked for, a window tells the same as a look at all names") {
  std::mt19937 random(7);
  auto below = [&](std::size_t n) { return random() % n; };
  std::set<std::string> all;
  commit::name_windows windows;
  std::size_t looks = 0;
  auto name = [&] { return std::string(below(3) != 0 ? "a" : "b") + std::to_string(10'000 + below(20'000)); };
  while (all.size() < 10'000) all.insert(name());
  for (int step = 0; step < 50'000; ++step) {
    if (const auto one = name(); below(2) != 0) {
      if (all.insert(one).second) windows.created("/q/" + one);
    } else if (const auto first = below(2) != 0 ? all.begin() : all.lower_bound(one); first != all.end()) {
      const auto gone = *first;
      all.erase(first);
      windows.deleted("/q/" + gone);
    }
    windows.created("/other/" + name());
    if (step % 16 != 0) continue;
    const auto after = below(3) == 0 ? name() : std::string();
    const child_choice wanted{below(2) != 0 ? "a" : "", after, below(step % 160 == 0 ? 3'000 : 5)};
    const auto got = windows.find("/q", wanted, [&](const auto& visit) {
      ++looks;
      for (auto& one : all) visit(one);
    });
    const auto right = extension::choose({all.begin(), all.end()}, wanted);
    REQUIRE(got.names == right.names);
    REQUIRE(got.total == right.total);
    REQUIRE(got.more == right.more);
  }
  CHECK(looks < 50'000 / 16);
}

TEST_CASE("pages of a directory that is many windows long have every name once, in order") {
  std::vector<std::string> sorted;
  for (int i = 100'000; i < 170'000; ++i) sorted.push_back(std::to_string(i));
  auto shuffled = sorted;
  std::shuffle(shuffled.begin(), shuffled.end(), std::mt19937(7));
  for (const auto* all : {&sorted, &shuffled}) {
    commit::name_windows windows;
    std::vector<std::string> listed;
    for (bool more = true; more;) {
      const auto after = listed.empty() ? std::string() : listed.back();
      const auto page = windows.find("/q", {"", after, 17'000}, [&](const auto& visit) {
        for (const auto& one : *all) visit(one);
      });
      listed.insert(listed.end(), page.names.begin(), page.names.end());
      more = page.more;
    }
    CHECK(listed == sorted);
  }
}
