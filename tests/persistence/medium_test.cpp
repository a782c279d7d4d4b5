#include "persistence/store/medium.hpp"

#include <random>

#include "fixture.hpp"

using namespace troupe;
using namespace troupe::persistence;

TEST_CASE("large and small writes in place leave exactly their bytes in the file") {
  const auto seed = std::random_device{}();
  CAPTURE(seed);
  std::mt19937 random(seed);
  scratch dir;
  const auto name = dir.path / "file";
  std::string expected(std::size_t{512} << 10, '.');
  std::ofstream(name, std::ios::binary) << expected;

  const auto written = system_medium().open(name, medium::mode::write);
  const std::size_t sizes[] = {128 << 10, 1, 4096, 10'000, (128 << 10) - 1, 300'000};
  for (std::size_t i = 0; i < 4 * std::size(sizes); ++i) {
    std::string bytes(sizes[i % std::size(sizes)], '\0');
    for (auto& byte : bytes) byte = static_cast<char>(random());
    const auto offset = random() % (expected.size() - bytes.size());
    written->write_at(bytes, offset);
    expected.replace(offset, bytes.size(), bytes);
    if (random() % 2 == 0) written->sync();
    const bool is_as_written = system_medium().open(name, medium::mode::read)->read_at(1 << 20, 0) == expected;
    REQUIRE(is_as_written);
  }
}
