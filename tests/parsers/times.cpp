/// Each way to write a moment names that moment, in every time zone.

#include <array>
#include <cstdlib>
#include <ctime>
#include <optional>

#include "base/clock.hpp"
#include "persistence/backup/s3/s3_reply.hpp"
#include "tests/parsers/random_input.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/time_argument.hpp"
#include "tools/shell/formats.hpp"

namespace troupe::testing {
namespace {

constexpr std::int64_t ms_per_minute = 60'000;
constexpr std::int64_t ms_per_day = 86'400'000;
constexpr std::int64_t now_ms = 2'000'000'000'000;

/// Sets a random time zone while it exists. Rules in the form of POSIX need no files of tzdata.
class random_zone {
 public:
  explicit random_zone(random_input& random) {
    if (const char* set = std::getenv("TZ")) former_ = set;
    const auto rule = random.one_of({"UTC0", "CET-1CEST,M3.5.0,M10.5.0/3", "EST5EDT,M3.2.0,M11.1.0", "<+0545>-5:45",
                                     "GMT0BST,M3.5.0/1,M10.5.0", "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0"});
    ::setenv("TZ", rule.c_str(), 1);
    ::tzset();
  }
  ~random_zone() {
    former_ ? ::setenv("TZ", former_->c_str(), 1) : ::unsetenv("TZ");
    ::tzset();
  }

 private:
  std::optional<std::string> former_;
};

std::string local_text(std::int64_t ms, const char* format) {
  const std::time_t seconds = ms / 1000;
  std::tm fields{};
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), format, ::localtime_r(&seconds, &fields))};
}

/// Half of the moments are within two hours of the next change of daylight saving time.
std::int64_t random_moment(random_input& random) {
  auto ms = now_ms - 400 * ms_per_day - static_cast<std::int64_t>(random.below(10'000 * ms_per_day));
  if (random.one_in(2)) return ms;
  const auto offset = local_text(ms, "%z");
  for (const auto step : {10 * ms_per_day, ms_per_day, 60 * ms_per_minute})
    for (int steps = 0; steps < 30 && local_text(ms + step, "%z") == offset; ++steps) ms += step;
  return ms - 60 * ms_per_minute + static_cast<std::int64_t>(random.below(180 * ms_per_minute));
}

std::string text_with_offset(random_input& random, std::int64_t ms) {
  const auto minutes = static_cast<std::int64_t>(random.below(1440));
  const bool is_west = random.one_in(2);
  const auto clock = utc_text(ms + (is_west ? -minutes : minutes) * ms_per_minute);
  return clock.substr(0, clock.size() - 1) + (is_west ? "-" : "+") + utc_text(minutes * ms_per_minute).substr(11, 5);
}

void check_time(const std::string& text, std::int64_t first_ms, std::int64_t last_ms) {
  CAPTURE(text);
  const auto read = tools::parse_time_argument(text, now_ms);
  REQUIRE(read.first_ms == first_ms);
  REQUIRE(read.last_ms == last_ms);
}

}  // namespace

TEST_CASE("a time that a command prints names the same moment as an argument") {
  for_each_seed([](random_input& random) {
    const random_zone zone(random);
    const auto ms = random_moment(random);
    const auto second = ms - ms % 1000;
    check_time(utc_text(ms), ms, ms);
    check_time(utc_text(ms).substr(0, 19).replace(10, 1, " "), second, second + 999);
    check_time(std::to_string(ms), ms, ms);
    check_time(text_with_offset(random, ms), ms, ms);
    check_time(local_text(ms, "%F %T %z"), second, second + 999);
    check_time(tools::cli::date_text(ms), second, second + 999);
  });
}

TEST_CASE("a local time is refused only if the clock showed it twice") {
  int refusals = 0;
  for_each_seed([&](random_input& random) {
    const random_zone zone(random);
    const auto second = random_moment(random) / 1000 * 1000;
    const auto text = local_text(second, "%F %T local");
    bool is_repeated = false;
    for (const int minutes : {-60, -30, 30, 60})
      is_repeated = is_repeated || local_text(second + minutes * ms_per_minute, "%F %T local") == text;
    if (!is_repeated) return check_time(text, second, second + 999);
    ++refusals;
    REQUIRE_THROWS_AS(tools::parse_time_argument(text, now_ms), tools::usage_error);
  });
  CHECK(refusals > 0);
}

TEST_CASE("an age is counted back from now") {
  for_each_seed([](random_input& random) {
    const auto count = static_cast<std::int64_t>(random.below(1000));
    const auto check_unit = [&](const std::string& unit, std::int64_t ms) {
      check_time(std::to_string(count) + random.one_of({"", " "}) + unit + " ago", now_ms - count * ms,
                 now_ms - count * ms);
    };
    check_unit(random.one_of({"s", "sec", "secs", "second", "seconds"}), 1000);
    check_unit(random.one_of({"m", "min", "mins", "minute", "minutes"}), ms_per_minute);
    check_unit(random.one_of({"h", "hour", "hours"}), 60 * ms_per_minute);
    check_unit(random.one_of({"d", "day", "days"}), ms_per_day);
    check_unit(random.one_of({"w", "week", "weeks"}), 7 * ms_per_day);
  });
}

TEST_CASE("a mutated time is refused with its text, or names at most one second of the past") {
  for_each_seed([](random_input& random) {
    const random_zone zone(random);
    const auto ms = random_moment(random);
    for (const auto& valid : {text_with_offset(random, ms), tools::cli::date_text(ms), local_text(ms, "%R local"),
                              std::to_string(ms), std::string("999999999 weeks ago")}) {
      const auto text = random.mutated(valid);
      CAPTURE(text);
      try {
        const auto read = tools::parse_time_argument(text, now_ms);
        REQUIRE(read.first_ms <= now_ms);
        REQUIRE((read.last_ms == read.first_ms || read.last_ms == read.first_ms + 999));
      } catch (const tools::usage_error& refusal) {
        REQUIRE(std::string(refusal.what()).starts_with("'" + text.substr(0, text.find('\0'))));
      }
    }
  });
}

TEST_CASE("a time of S3 reads back in UTC and with an offset") {
  for_each_seed([](random_input& random) {
    const auto ms = random_moment(random);
    check_reads_back(random, ms, utc_text, backup::parse_s3_time);
    REQUIRE(backup::parse_s3_time(text_with_offset(random, ms)) == ms);
  });
}

}  // namespace troupe::testing
