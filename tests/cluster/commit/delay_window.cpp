/// The write scheduler on virtual time, in front of a link with a bandwidth and a disk that syncs in batches.

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <map>

#include "cluster/commit/pipeline/write_scheduler.hpp"

namespace troupe::test {
namespace {

struct commit_path {
  std::int64_t round_trip_us;
  std::int64_t sync_us;
  std::int64_t bytes_per_us;
};
constexpr commit_path across_regions{30'000, 1'000, 250};

/// 32 sessions keep `depth` writes of 10 kB in flight each, beside one that makes small writes one at a time.
class flooded_pipeline {
 public:
  static constexpr std::size_t min_window = 256 << 10;
  struct figures {
    std::int64_t flood_per_s = 0;
    std::int64_t small_writes = 0;
    std::int64_t small_write_us = 0;  ///< the mean
  };

  flooded_pipeline(commit_path over, int depth) : path(over) {
    for (int i = 0; i < 32 * depth; ++i) arrivals_.emplace(0, small_writer + 1 + i % 32);
    arrivals_.emplace(0, small_writer);
  }

  figures run(std::int64_t seconds) {
    sums_ = {};
    for (const auto end_us = load_.now_us + seconds * 1'000'000; load_.now_us < end_us; load_.now_us += 50) {
      if (load_.now_us % 100'000 == 0) scheduler_.on_tick(load_.now_us / 1'000, load_);
      apply();
      receive();
      while (const auto next = scheduler_.pop(load_)) propose(next->request);
    }
    REQUIRE(sums_.small_writes > 0);
    return {sums_.flood_per_s / seconds, sums_.small_writes, sums_.small_write_us / sums_.small_writes};
  }

  commit_path path;

 private:
  static constexpr session_id small_writer = 1'000;
  struct transaction {
    session_id session;
    std::size_t bytes;
    std::int64_t commit_us;
  };

  void receive() {
    for (; !arrivals_.empty() && arrivals_.begin()->first <= load_.now_us; arrivals_.erase(arrivals_.begin())) {
      const auto session = arrivals_.begin()->second;
      if (session == small_writer) small_sent_us_ = load_.now_us;
      scheduler_.push(
          {2, {0, session, 0, zk::op::set_data, std::string(session == small_writer ? 100 : 10'000, 'x'), nullptr}},
          load_);
    }
  }

  void propose(const commit::forwarded_request& write) {
    const auto bytes = write.body.size();
    link_free_us_ = std::max(link_free_us_, load_.now_us) + static_cast<std::int64_t>(bytes) / path.bytes_per_us;
    if (link_free_us_ > sync_begin_us_) sync_begin_us_ = std::max(link_free_us_, sync_begin_us_ + path.sync_us);
    in_flight_.push_back({write.session, bytes, sync_begin_us_ + path.sync_us + path.round_trip_us});
    const auto before = load_;
    load_.bytes += bytes;
    ++load_.transactions;
    scheduler_.on_prepared(before, load_);
  }

  void apply() {
    for (; !in_flight_.empty() && in_flight_.front().commit_us <= load_.now_us; in_flight_.pop_front()) {
      const auto& done = in_flight_.front();
      load_.bytes -= done.bytes;
      --load_.transactions;
      ++load_.applied;
      const bool is_small = done.session == small_writer;
      ++(is_small ? sums_.small_writes : sums_.flood_per_s);
      if (is_small) sums_.small_write_us += load_.now_us - small_sent_us_;
      arrivals_.emplace(load_.now_us + (is_small ? 2'000 : 200), done.session);
    }
    scheduler_.on_applied(load_);
  }

  commit::write_scheduler scheduler_{min_window, SIZE_MAX};
  commit::pipeline_load load_;
  std::multimap<std::int64_t, session_id> arrivals_;
  std::deque<transaction> in_flight_;
  std::int64_t link_free_us_ = 0;
  std::int64_t sync_begin_us_ = 0;
  std::int64_t small_sent_us_ = 0;
  figures sums_;
};

}  // namespace

TEST_CASE("a flood across regions keeps its rate beside a small writer") {
  flooded_pipeline pipeline(across_regions, 8);
  pipeline.run(1);
  const auto seen = pipeline.run(8);
  CHECK(seen.flood_per_s > 7'000);
  CHECK(seen.small_write_us < 35'000);
}

TEST_CASE("a lasting flood fills a slow link, and delays a small write by a round trip or by the least window") {
  for (const auto path : {commit_path{30'000, 1'000, 20}, commit_path{100, 200, 20}, commit_path{200, 5'000, 20}}) {
    CAPTURE(path.round_trip_us);
    flooded_pipeline pipeline(path, 40);
    pipeline.run(20);
    const auto seen = pipeline.run(5);
    const auto alone_us = path.round_trip_us + path.sync_us;
    const auto min_window_us = static_cast<std::int64_t>(flooded_pipeline::min_window) / path.bytes_per_us;
    const auto turns_us = 32 * 10'000 / path.bytes_per_us;  // Each session of the flood may have a turn first.
    CHECK(seen.flood_per_s > 85 * path.bytes_per_us);
    CHECK(seen.small_write_us < std::max(2 * alone_us, min_window_us) * 11 / 10 + turns_us);
  }
}

TEST_CASE("the window follows a quorum that moves away and comes back") {
  constexpr commit_path nearby{100, 200, 100};
  flooded_pipeline pipeline(nearby, 8);
  pipeline.run(1);
  pipeline.path = across_regions;
  pipeline.run(3);
  CHECK(pipeline.run(2).flood_per_s > 7'000);
  pipeline.path = nearby;
  pipeline.run(7);
  CHECK(pipeline.run(1).small_write_us < 6'000);  // With the window of the regions it takes 25 ms.
}

}  // namespace troupe::test
