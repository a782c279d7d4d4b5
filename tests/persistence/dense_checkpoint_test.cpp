#include "persistence/checkpoint/dense_checkpoint.hpp"

#include "fixture.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"
#include "tests/cluster/tree/model.hpp"

namespace troupe::tree::test {
namespace {

/// A stored tree, all of whose znodes have changed since.
struct rewritten_tree {
  explicit rewritten_tree(int count) {
    for (int i = 0; i < count; ++i) apply(db.zxid() + 1, 1, {create_node("/" + std::to_string(i), "first", i + 1)});
    state.write(db.take_delta());
    for (int i = 0; i < count; ++i) apply(db.zxid() + 1, 2, {set_data("/" + std::to_string(i), "second", 1)});
  }

  persistence::scratch directory;
  persistence::lmdb_state state{directory.path, 1 << 20};
  database db;
  applier apply{db};
};

}  // namespace

TEST_CASE("a dense checkpoint has the tree as of its last step") {
  rewritten_tree f(12'000);
  persistence::dense_checkpoint dense(100, 4096);
  REQUIRE_FALSE(dense.collect(f.db));
  f.apply(f.db.zxid() + 1, 3,
          {set_data("/0", "third", 2), delete_node("/1"), delete_node("/11999"), create_node("/new", "", 12'001)});
  auto changes = dense.collect(f.db);
  REQUIRE(changes);
  f.state.write(changes->take_rows());
  const auto loaded = f.state.load();
  CHECK(loaded->zxid() == f.db.zxid());
  CHECK(loaded->node_count() == f.db.node_count());
  CHECK(loaded->sum() == f.db.sum());
}

TEST_CASE("a dense checkpoint needs many changes, and memory for the whole tree") {
  rewritten_tree f(100);
  const auto bytes = f.db.memory_bytes();
  CHECK(persistence::dense_checkpoint(100, 4096).estimate(f.db, {0, 20 * bytes}) == bytes);
  CHECK(persistence::dense_checkpoint(100, 4096).estimate(f.db, {0, 10 * bytes}) == 0);
  CHECK(persistence::dense_checkpoint(101, 4096).estimate(f.db, {0, 20 * bytes}) == 0);
}

TEST_CASE("a part of a checkpoint has fewer rows where pages are larger") {
  rewritten_tree f(100);
  CHECK(f.db.take_changes(320 << 10, 32 << 10).take_rows().entries.size() == 10);
}

}  // namespace troupe::tree::test
