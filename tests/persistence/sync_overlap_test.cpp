#include "persistence/log/sync_overlap.hpp"

#include <doctest/doctest.h>

#include "persistence/store/background_sync.hpp"

namespace troupe::persistence {
namespace {

struct overlap_fixture {
  void alone(int count, std::int64_t took_us) {
    for (int i = 0; i < count; ++i) overlap.on_sync(took_us, false);
  }
  void overlapping(int count, std::int64_t took_us) {
    for (int i = 0; i < count; ++i) overlap.on_sync(took_us, true);
  }
  sync_overlap overlap{750};
};

TEST_CASE_FIXTURE(overlap_fixture, "syncs overlap only while most of them are slow") {
  CHECK(overlap.limit() == 1);
  alone(9, 749);
  alone(4, 100'000);
  CHECK(overlap.limit() == 1);
  alone(1, 750);
  CHECK(overlap.limit() == sync_lanes);
  alone(5, 200);
  CHECK(overlap.limit() == 1);
}

TEST_CASE_FIXTURE(overlap_fixture, "syncs that wait for each other stop overlapping, and are tried again later") {
  alone(9, 5000);
  for (int trial = 0; trial < 2; ++trial) {
    overlapping(sync_overlap::max_excess - 1, 7501);
    CHECK(overlap.limit() == sync_lanes);
    overlapping(1, 7501);
    CHECK(overlap.limit() == 1);
    overlapping(3, 20'000);  // These were in flight.
    alone(sync_overlap::paused_syncs - 1, 5000);
    CHECK(overlap.limit() == 1);
    alone(1, 5000);
    CHECK(overlap.limit() == sync_lanes);
  }
}

TEST_CASE_FIXTURE(overlap_fixture, "stalls of a disk that serves syncs in parallel do not end the overlap") {
  alone(9, 5000);
  for (int stall = 0; stall < 100; ++stall) {
    overlapping(sync_lanes, 1'000'000);
    overlapping(10, 7500);
  }
  CHECK(overlap.limit() == sync_lanes);
}

TEST_CASE_FIXTURE(overlap_fixture, "a usual time from a bad moment does not hide a serial disk for ever") {
  alone(9, 100'000);
  overlapping(sync_overlap::syncs_between_samples, 20'000);
  CHECK(overlap.limit() == 1);
  alone(sync_overlap::samples, 5000);
  CHECK(overlap.limit() == sync_lanes);
  overlapping(sync_overlap::max_excess, 20'000);
  CHECK(overlap.limit() == 1);
}

}  // namespace
}  // namespace troupe::persistence
