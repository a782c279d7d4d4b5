#include "cluster/backup/archive_lag.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace troupe::backup {
namespace {

using lag_news = archive_lag::news;

/// A transaction a second, none of which is kept. Back with the seconds in which that was said.
std::vector<std::int64_t> hang(archive_lag& lag, std::int64_t seconds) {
  std::vector<std::int64_t> said;
  for (std::int64_t second = 0; second <= seconds; ++second)
    if (lag.look(1000 * second, 1 + second, 0) == lag_news::late) said.push_back(second);
  return said;
}

TEST_CASE("a store that hangs is late after half a minute, which is said ever more rarely") {
  archive_lag lag(5000);
  CHECK(hang(lag, 300) == std::vector<std::int64_t>{30, 60, 120, 240});
  CHECK(lag.lag_ms() == 300'000);
  CHECK(lag.late());

  SUBCASE("the lag is that of the oldest transaction that waits, until the store has caught up") {
    CHECK(lag.look(300'000, 301, 280) == lag_news::none);
    CHECK(lag.lag_ms() == 20'000);
    CHECK(lag.late());
    CHECK(lag.look(300'000, 301, 301) == lag_news::caught_up);
    CHECK(lag.lag_ms() == 0);
    CHECK(lag.look(301'000, 301, 301) == lag_news::none);
  }
  SUBCASE("a longer lag that a peer has measured counts until more is archived") {
    lag.backdate(0, -100'000);
    lag.look(300'000, 301, 0);
    CHECK(lag.lag_ms() == 400'000);
    lag.look(300'000, 301, 280);
    CHECK(lag.lag_ms() == 20'000);
  }
}

TEST_CASE("a log that is kept rarely is late a minute after it was due") {
  archive_lag lag(600'000);
  CHECK(hang(lag, 700) == std::vector<std::int64_t>{660});
}

TEST_CASE("an ensemble without writes has no lag of backups") {
  archive_lag lag(5000);
  lag.look(0, 7, 7);
  CHECK(lag.look(3'600'000, 7, 7) == lag_news::none);
  CHECK(lag.look(7'200'000, 8, 7) == lag_news::none);
  CHECK(lag.lag_ms() == 0);
}

TEST_CASE("after hours without a store no transaction passes for kept") {
  archive_lag lag(5000);
  hang(lag, 10'000);
  lag.look(10'000'000, 10'001, 9000);
  CHECK(lag.lag_ms() >= 1'000'000);
  CHECK(lag.look(10'000'000, 10'001, 10'001) == lag_news::caught_up);
}

}  // namespace
}  // namespace troupe::backup
