#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <fstream>

#include "fixture.hpp"
#include "persistence/checkpoint/change_collector.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"
#include "persistence/checkpoint/replaced_file.hpp"
#include "persistence/store/file_io.hpp"
#include "tests/cluster/tree/model.hpp"

namespace troupe::tree::test {
namespace {

/// A stored tree whose first znodes have changed since, in a scattered order.
struct rewritten_tree {
  explicit rewritten_tree(int count) : rewritten_tree(count, count) {}
  rewritten_tree(int count, int changed) {
    constexpr int prime = 7'919;
    const std::string first(900, 'a');
    const std::string second(900, 'b');
    for (int i = 0; i < count; ++i) apply(db.zxid() + 1, 1, {create_node("/" + std::to_string(i), first, i + 1)});
    state.write(db.take_delta());
    for (int i = 0; i < changed; ++i)
      apply(db.zxid() + 1, 2, {set_data("/" + std::to_string(i * prime % changed), second, 1)});
  }

  state_delta collect(std::size_t max_bytes = SIZE_MAX) {
    auto changes = collector.collect(db, max_bytes);
    while (!changes) changes = collector.collect(db, max_bytes);
    return changes->take_rows();
  }
  void write(const state_delta& rows, std::size_t free_memory_bytes) {
    REQUIRE(state.make_room_for(rows, free_memory_bytes));
    state.write(rows);
  }
  void check_stored_tree() {
    const auto loaded = state.load();
    CHECK(loaded->zxid() == db.zxid());
    CHECK(loaded->node_count() == db.node_count());
    CHECK(loaded->sum() == db.sum());
  }
  ino_t inode() const {
    struct stat status {};
    REQUIRE(::stat((directory.path / "data.mdb").c_str(), &status) == 0);
    return status.st_ino;
  }

  persistence::scratch directory;
  persistence::lmdb_state state{directory.path, 1 << 20};
  database db;
  applier apply{db};
  persistence::change_collector collector;
};

}  // namespace

TEST_CASE(
    "changes all over the tree are merged into a file of the same size, as of the last step of their collection") {
  rewritten_tree f(20'000);
  const auto size_before = f.state.size_bytes();
  REQUIRE_FALSE(f.collector.collect(f.db, SIZE_MAX));
  f.apply(f.db.zxid() + 1, 3,
          {set_data("/0", "third", 2), delete_node("/7919"), delete_node("/19999"), create_node("/new", "", 20'001)});
  f.write(f.collect(), 0);
  CHECK(f.state.size_bytes() < size_before / 10 * 11);
  f.check_stored_tree();
  f.apply(f.db.zxid() + 1, 4, {delete_node("/5")});
  f.write(f.collect(), 0);
  f.check_stored_tree();
}

TEST_CASE(
    "many changes in one half of the tree are written in place if their pages fit into memory, or else to a copy") {
  rewritten_tree f(40'000, 20'000);
  const auto inode_before = f.inode();
  bool fits = true;
  SUBCASE("they fit") {}
  SUBCASE("they do not") { fits = false; }
  f.write(f.collect(), fits ? SIZE_MAX : 1 << 20);
  CHECK((f.inode() == inode_before) == fits);
  f.check_stored_tree();
}

TEST_CASE("changes that exceed the room of the collector are written in parts") {
  rewritten_tree f(8'000);
  const auto part = f.collect(4 << 20);
  CHECK(part.partial);
  CHECK(part.entries.size() < 5'000);
  f.write(part, 0);
  f.write(f.collect(), 0);
  f.check_stored_tree();
}

TEST_CASE("the collector pauses between its steps until clients outrun it") {
  rewritten_tree f(8'000);
  CHECK_FALSE(f.collector.can_pause(f.db));
  REQUIRE_FALSE(f.collector.collect(f.db, SIZE_MAX));
  CHECK(f.collector.can_pause(f.db));
  for (int i = 0; i < 8'000; ++i) f.apply(f.db.zxid() + 1, 3, {set_data("/" + std::to_string(i), "third", 2)});
  CHECK_FALSE(f.collector.can_pause(f.db));
}

TEST_CASE("each way to write a large checkpoint reports rising progress") {
  rewritten_tree f(20'000);
  std::vector<std::uint64_t> percents;
  f.state.report_progress_to([&](std::uint64_t done, std::uint64_t of) { percents.push_back(done * 100 / of); });
  SUBCASE("a merge") { f.write(f.collect(), 0); }
  SUBCASE("a part that goes to a copy") { f.write(f.collect(4 << 20), 0); }
  SUBCASE("a compaction") { REQUIRE_FALSE(f.state.compact()); }
  CHECK(percents.size() > 15);
  CHECK(std::ranges::is_sorted(percents));
}

TEST_CASE("a replaced file is freed in steps, unless it has a reader or another name") {
  const persistence::scratch directory;
  const auto name = directory.path / "old";
  std::ofstream(name) << std::string(9 << 20, 'x');
  const bool has_leases = ::fcntl(persistence::open_file(name, O_RDWR).get(), F_SETLEASE, F_WRLCK) == 0;
  std::ifstream reader;
  int expected_steps = 0;
  SUBCASE("it has neither") { expected_steps = has_leases ? 2 : 0; }
  SUBCASE("it has a reader") { reader.open(name); }
  SUBCASE("it has another name") { std::filesystem::create_hard_link(name, directory.path / "link"); }
  persistence::replaced_file old(name);
  std::filesystem::remove(name);
  int steps = 0;
  old.free_in_steps([&] { ++steps; });
  CHECK(steps == expected_steps);
}

TEST_CASE("a part of a checkpoint has fewer rows where pages are larger") {
  rewritten_tree f(100);
  CHECK(f.db.take_changes(320 << 10, 32 << 10).take_rows().entries.size() == 10);
}

}  // namespace troupe::tree::test
