#include "persistence/backup/repository/log_spool.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <iterator>
#include <random>

#include "tests/persistence/fixture.hpp"

namespace troupe::backup {

TEST_CASE("a long log returns from the spool in order, is encrypted on disk, and leaves no file") {
  for (const bool has_key : {false, true}) {
    for (const bool is_corrupted : {false, true}) {
      const persistence::scratch directory;
      log_spool spool(directory.path / "log", has_key ? std::optional(secret(std::string(64, 'a'))) : std::nullopt,
                      [] {});
      std::minstd_rand random(has_key ? 1 : 2);
      std::vector<std::string> parts(30, std::string(100'000, '\0'));
      for (auto& records : parts) {
        for (auto& byte : records) byte = static_cast<char>(random());
        spool.add(records);
      }
      std::fstream file(directory.path / "log.unfinished", std::ios::in | std::ios::out | std::ios::binary);
      const std::string stored(std::istreambuf_iterator<char>(file), {});
      CHECK((stored.find(parts[22].substr(0, 16)) == std::string::npos) == has_key);
      std::vector<std::string> drained;
      const auto take = [&](std::string_view records) { drained.emplace_back(records); };
      if (is_corrupted) {
        file.seekp(1000) << "bit rot" << std::flush;
        CHECK_THROWS_AS(spool.drain(take), persistence::storage_error);
      } else {
        spool.drain(take);
        CHECK((drained == parts));
      }
      CHECK(std::filesystem::is_empty(directory.path));
    }
  }
}

}  // namespace troupe::backup
