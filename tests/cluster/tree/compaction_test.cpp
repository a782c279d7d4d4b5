#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <random>
#include <utility>

#include "base/resident_memory.hpp"
#include "base/work.hpp"
#include "schema/expiring.hpp"
#include "tests/cluster/tree/transactions.hpp"

namespace troupe::tree::test {
namespace {

/// Fills a tree with znodes of random sizes, and deletes or resizes random ones.
class churned_tree {
 public:
  explicit churned_tree(unsigned seed) : random_(seed) {}

  void fill() {
    const auto least = std::size_t{512} << random_() % 6;
    const auto spread = 1 + random_() % least;
    while (db.memory_bytes() < std::size_t{48} << 20) {
      live_.push_back({next_id_++, least + random_() % spread});
      run(create_node(live_.back().path(), live_.back().data(), next_id_));
    }
  }
  void thin_out() {
    const auto kept_percent = 5 + random_() % 40;
    if (random_() % 2 == 0) std::shuffle(live_.begin(), live_.end(), random_);
    for (auto one : std::exchange(live_, {})) {
      if (random_() % 100 >= kept_percent) {
        run(delete_node(one.path()));
        continue;
      }
      if (random_() % 4 == 0) {
        one.size /= 2;
        run(set_data(one.path(), one.data(), 1));
      }
      live_.push_back(one);
    }
  }
  bool is_intact() const {
    return std::all_of(live_.begin(), live_.end(), [this](const expected& one) {
      const auto* found = db.find(one.path());
      return found != nullptr && db.data_of(*found) == one.data();
    });
  }
  void run(const step& change) {
    const auto before = work_done();
    apply_(db.zxid() + 1, 0, {change});
    most_work = std::max(most_work, work_done() - before);
  }

  database db;
  std::uint64_t most_work = 0;  ///< of one change

 private:
  struct expected {
    std::int32_t id;
    std::size_t size;
    std::string path() const { return "/" + std::to_string(id); }
    std::string data() const { return std::string(size, static_cast<char>(id)); }
  };
  applier apply_{db};
  std::mt19937 random_;
  std::vector<expected> live_;
  std::int32_t next_id_ = 0;
};

std::uint64_t resident_in_use() {
  release_free_memory();
  return resident_memory_bytes();
}

/// TREE_SEED=n tries other seeds.
TEST_CASE("resident memory follows the size of the tree, whatever the sizes and the deletions") {
  const auto* chosen = std::getenv("TREE_SEED");
  const auto first = chosen != nullptr ? static_cast<unsigned>(std::stoul(chosen)) : 1U;
  for (auto seed = first; seed < first + 3; ++seed) {
    CAPTURE(seed);
    const auto before = resident_in_use();
    churned_tree tree(seed);
    for (int round = 0; round < 3; ++round) {
      CAPTURE(round);
      tree.fill();
      tree.thin_out();
      // Slots are rounded up, and each size in use has a slab that is not full.
      CHECK(resident_in_use() <= before + tree.db.memory_bytes() * 5 / 4 + (std::size_t{16} << 20));
      REQUIRE(tree.is_intact());
    }
    CHECK(tree.most_work < 10'000);
  }
}

TEST_CASE("compaction keeps parents, sessions, expiry and the next checkpoint intact") {
  constexpr session_id session = 7;
  constexpr int count = 9'000;
  churned_tree tree(0);
  const auto path = [](int i) { return "/" + std::to_string(i); };
  const std::array<session_id, 3> owners{0, session, ttl_owner(1)};
  tree.run(open_session(session, 4'000));
  for (int i = 0; i < count; ++i) {
    tree.run(create_node(path(i), std::string(1'000, 'x'), i + 1, owners.at(i % 3)));
    if (i % 3 == 0) tree.run(create_node(path(i) + "/child", "", 1));
  }
  for (int i = 0; i < count; ++i) {
    if (i % 10 == 0) continue;
    if (i % 3 == 0) tree.run(delete_node(path(i) + "/child"));
    tree.run(delete_node(path(i)));
  }

  database loaded;
  for (const auto& row : tree.db.take_delta().entries) loaded.load(row);
  loaded.loaded(tree.db.zxid());
  CHECK(loaded.sum() == tree.db.sum());
  CHECK(loaded.ephemerals_of(session) == tree.db.ephemerals_of(session));
  for (const auto& expired : tree.db.due(1'000, count)) tree.run(delete_node(expired));
  CHECK(tree.db.node_count() == loaded.node_count() - count / 30);
  for (int i = 0; i < count; i += 30)
    CHECK(tree.db.parent_of(*tree.db.find(path(i) + "/child")) == tree.db.find(path(i)));
}

}  // namespace
}  // namespace troupe::tree::test
