// Restorable ranges and gaps of a listing.

#include "persistence/backup/repository/coverage.hpp"

#include <doctest/doctest.h>

#include "persistence/backup/repository/store.hpp"

namespace troupe::backup {
namespace {

manifest base_from_to(zxid_t checkpoint, zxid_t last) {
  manifest base;
  base.checkpoint = checkpoint;
  base.last = last;
  return base;
}

TEST_CASE("base backups and the log between them make one range") {
  contents all;
  CHECK(coverage_of(all, 7).ranges.empty());
  all.bases = {base_from_to(5, 10), base_from_to(20, 25)};
  all.log = {{25, 30}, {1, 3}, {10, 20}};
  const auto covered = coverage_of(all, 30);
  REQUIRE(covered.ranges.size() == 1);
  CHECK(covered.ranges[0].first == 5);
  CHECK(covered.ranges[0].last == 30);
  CHECK(covered.gaps.empty());
}

TEST_CASE("a missing log file is an open gap until a base backup follows") {
  contents all;
  all.bases = {base_from_to(5, 10)};
  all.log = {{10, 20}, {30, 40}};
  const auto open = coverage_of(all);
  REQUIRE(open.open_gap() != nullptr);
  CHECK(open.open_gap()->after == 20);
  CHECK(open.open_gap()->until == 30);

  all.bases.push_back(base_from_to(35, 38));
  const auto closed = coverage_of(all);
  CHECK(closed.open_gap() == nullptr);
  REQUIRE(closed.gap_after(20) != nullptr);
  CHECK(closed.gap_after(20)->resumes == 35);
  CHECK(closed.ranges.back().last == 40);
  CHECK(coverage_of(all, 41).open_gap() != nullptr);
}

TEST_CASE("a restored ensemble begins a timeline, which does not hide a gap before it") {
  contents all;
  all.bases = {base_from_to(5, 10), base_from_to(make_zxid(1000, 1), make_zxid(1001, 4))};
  CHECK(coverage_of(all).gaps.at(0).new_timeline);
  all.log = {{20, 30}};
  CHECK_FALSE(coverage_of(all).gaps.at(0).new_timeline);
}

}  // namespace
}  // namespace troupe::backup
