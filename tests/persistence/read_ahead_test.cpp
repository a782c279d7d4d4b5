#include "persistence/lmdb/read_ahead.hpp"

#include "fixture.hpp"

using namespace troupe;
using namespace troupe::persistence;

TEST_CASE("a file is read into the page cache to its end, unless that is not wanted any more or can't be done") {
  scratch dir;
  const auto file = dir.path / "file";
  const std::string bytes((std::size_t{5} << 20) + 1, 'x');
  std::ofstream(file, std::ios::binary) << bytes;

  std::stop_source wanted;
  CHECK(read_into_cache(file, wanted.get_token()) == bytes.size());
  CHECK(read_into_cache(dir.path / "missing", wanted.get_token()) == 0);
  wanted.request_stop();
  CHECK(read_into_cache(file, wanted.get_token()) == 0);
}
