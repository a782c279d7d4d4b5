#include "fixture.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"

using namespace troupe;
using namespace troupe::persistence;

TEST_CASE("rows that come behind all others fill the pages of a checkpoint") {
  scratch dir;
  lmdb_state state(dir.path, std::size_t{1} << 30);
  constexpr std::uint64_t rows = 3'000, in_page = 3;
  constexpr std::size_t row_bytes = 1'200, page_bytes = 4'096;
  for (std::uint64_t key = 1; key <= rows;) {
    tree::state_delta delta{static_cast<zxid_t>(key), {}};
    for (int i = 0; i < 100; ++i) delta.entries.push_back({tree::table::nodes, key++, std::string(row_bytes, 'x')});
    state.write(delta);
  }
  // A tenth for the pages above them, and for those that the last transactions gave back.
  CHECK(state.size_bytes() < rows / in_page * page_bytes * 11 / 10);
}
