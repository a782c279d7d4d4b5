#include "persistence/checkpoint/checkpoint_queue.hpp"

#include <random>

#include "fixture.hpp"
#include "persistence/store/state_chunk.hpp"

using namespace troupe;
using namespace troupe::persistence;

TEST_CASE("queued checkpoints come back unchanged and in order, from memory and from the file") {
  scratch dir;
  checkpoint_queue queue(dir.path, 200'000);
  std::deque<tree::state_delta> expected;
  std::mt19937_64 draw(7);
  for (zxid_t zxid = 1; zxid <= 200; ++zxid) {
    tree::state_delta delta{.zxid = zxid, .entries = {}};
    for (auto count = draw() % 8; count != 0; --count)
      delta.entries.push_back({static_cast<tree::table>(draw() % table_count), draw(),
                               std::string(draw() % 3 * 50'001, static_cast<char>(draw()))});
    expected.push_back(delta);
    queue.push(std::move(delta));
    for (auto count = draw() % 3; count != 0 && !expected.empty(); --count) {
      const auto oldest = queue.pop();
      CHECK(oldest.zxid == expected.front().zxid);
      CHECK(std::equal(oldest.entries.begin(), oldest.entries.end(), expected.front().entries.begin(),
                       expected.front().entries.end(), [](const auto& a, const auto& b) {
                         return a.where == b.where && a.key == b.key && a.value == b.value;
                       }));
      expected.pop_front();
    }
    CHECK(queue.empty() == expected.empty());
  }
  CHECK(std::filesystem::is_empty(dir.path));
}
