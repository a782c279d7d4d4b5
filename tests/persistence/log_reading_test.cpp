// Reads that are begun by who writes the log, and finished by somebody else.

#include <algorithm>
#include <future>

#include "fixture.hpp"

namespace troupe::persistence {
namespace {

constexpr std::size_t everything = 1 << 20;

bool has_records(const log_records& found, std::uint32_t from, std::uint32_t to, std::size_t size = 100) {
  const auto same = [](const log_record& a, const log_record& b) {
    return a.zxid == b.zxid && a.payload.view() == b.payload.view();
  };
  return std::ranges::equal(found, records(1, from, to, size).records, same);
}

/// VmFlags of every piece of this process's map of the file.
std::vector<std::string> flags_of_maps(const std::filesystem::path& file) {
  std::ifstream maps("/proc/self/smaps");
  std::vector<std::string> out;
  bool ours = false;
  for (std::string line; std::getline(maps, line);) {
    if (line.ends_with(std::filesystem::canonical(file).string())) ours = true;
    if (line.starts_with("VmFlags:") && std::exchange(ours, false)) out.push_back(line);
  }
  return out;
}

TEST_CASE("a read that was begun has the log as it was then, also when the log has been closed") {
  const scratch dir;
  auto log = std::make_unique<lmdb_log>(small_log(dir.path));
  establish(*log, 1);
  write(*log, {records(1, 1, 20)});
  const auto begun = log->begin_read(make_zxid(1, 5), everything);
  REQUIRE(begun);
  write(*log, {zab::truncate_after{make_zxid(1, 10)}});
  log->trim(make_zxid(1, 10));
  for (std::uint32_t i = 11; i <= 30; ++i) write(*log, {records(1, i, i, 200)});
  log = nullptr;
  const auto found = begun->finish();
  CHECK(found.position == make_zxid(1, 5));
  CHECK(has_records(found.records, 6, 20));
  CHECK(found.at_end);
}

TEST_CASE("no read is begun for what the journal has in memory, nor for what was trimmed") {
  const scratch dir;
  journaled_log log(small_journal(dir.path));
  establish(log, 1);
  write(log, {records(1, 1, 10)});
  write(log, {});
  write(log, {records(1, 11, 12)});
  log.trim(make_zxid(1, 3));
  CHECK_FALSE(log.begin_read(make_zxid(1, 2), everything));
  CHECK_FALSE(log.begin_read(make_zxid(1, 10), everything));
  const auto begun = log.begin_read(make_zxid(1, 3), everything);
  REQUIRE(begun);
  const auto found = begun->finish();
  CHECK(has_records(found.records, 4, 10));
  CHECK_FALSE(found.at_end);
}

TEST_CASE("the map of the log grows only between the reads of another thread") {
  const scratch dir;
  auto settings = small_log(dir.path);
  settings.map_size_bytes = 1 << 20;
  lmdb_log log(settings);
  establish(log, 1);
  constexpr std::uint32_t each = 30'000;
  constexpr std::uint32_t count = 300;
  write(log, {records(1, 1, count, each)});
  for (std::uint32_t last = count; last <= 4 * count; last *= 2) {
    const auto more = records(1, last + 1, 2 * last, each);  // more than the map has room for
    auto reader = std::async(std::launch::async, [begun = log.begin_read(0, SIZE_MAX)]() mutable {
      return std::exchange(begun, nullptr)->finish();
    });
    write(log, {more});
    CHECK(has_records(reader.get().records, 1, last, each));
  }
}

TEST_CASE("the log is read ahead, also where it has grown since it was opened") {
  const scratch dir;
  lmdb_log log(small_log(dir.path));
  const auto all = flags_of_maps(dir.path / "data.mdb");
  REQUIRE_FALSE(all.empty());
  for (const auto& flags : all) CHECK(flags.find(" rr") == std::string::npos);
}

}  // namespace
}  // namespace troupe::persistence
