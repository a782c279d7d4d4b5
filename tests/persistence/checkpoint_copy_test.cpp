#include "persistence/checkpoint/checkpoint_copy.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <map>
#include <random>

#include "disk_faults.hpp"
#include "fixture.hpp"
#include "persistence/checkpoint/sorted_rows.hpp"
#include "tests/cluster/tree/model.hpp"

namespace troupe::tree::test {
namespace {

using persistence::copy_checkpoint;
using persistence::faults;
using persistence::lmdb_state;

/// A checkpoint that is large enough for a thread, and a store that has another checkpoint.
struct copied_tree {
  static constexpr int count = 1'000;

  copied_tree() {
    database db;
    applier apply(db);
    for (int i = 0; i < count; ++i)
      apply(db.zxid() + 1, 1, {create_node(path_of(i), persistence::payload_of(i, 10'000), i + 1)});
    base.write(db.take_delta());
    lmdb_state(to.path, 1 << 20).write(database_at_5());
  }
  static std::string path_of(int index) { return "/" + std::to_string(index); }
  static state_delta database_at_5() {
    database db;
    applier{db}(5, 1, {create_node("/former", "", 1)});
    return db.take_delta();
  }

  /// Its changes take many steps.
  std::unique_ptr<database> changed() {
    auto db = base.load();
    applier apply(*db);
    for (int i = 0; i < count / 2; ++i)
      apply(db->zxid() + 1, 2, {set_data(path_of(i * 7 % count), std::string(10'000, 'b'), 1)});
    for (int i = 0; i < count; i += 50) apply(db->zxid() + 1, 2, {delete_node(path_of(i))});
    apply(db->zxid() + 1, 2, {create_node("/new", "", count + 1)});
    return db;
  }
  void copy(database& db, const persistence::progress& report = persistence::no_progress) {
    lmdb_state into(to.path, 1 << 20);
    copy_checkpoint(base, db, into, report);
  }
  std::unique_ptr<database> stored() const { return lmdb_state(to.path, 1 << 20).load(); }

  persistence::scratch from;
  persistence::scratch to;
  lmdb_state base{from.path, 1 << 20};
};

}  // namespace

TEST_CASE("a copy of a checkpoint has all changes of its tree, also if the checkpoint was empty") {
  model expected;
  random_steps random(expected, 7);
  auto place = std::make_unique<persistence::scratch>();
  zxid_t zxid = 0;
  for (const int transactions : {3'000, 1, 0, 3'000, 200}) {
    auto next = std::make_unique<persistence::scratch>();
    {
      lmdb_state base(place->path, 1 << 20);
      lmdb_state into(next->path, 1 << 20);
      const auto db = base.load();
      for (int i = 0; i < transactions; ++i) {
        ++zxid;
        applier{*db}(zxid, zxid, random.next(zxid, zxid));
      }
      copy_checkpoint(base, *db, into);
      CHECK(db->delta_size() == 0);
      CHECK(into.zxid() == zxid);
      check_equal(*into.load(), expected);
    }
    place = std::move(next);
  }
}

TEST_CASE("a copy lacks deleted znodes that take several steps, and has sessions whose ids are negative") {
  constexpr int count = 20'000;
  const persistence::scratch from;
  const persistence::scratch to;
  lmdb_state base(from.path, 1 << 20);
  lmdb_state into(to.path, 1 << 20);
  database db;
  applier apply(db);
  for (int i = 0; i < count; ++i) apply(db.zxid() + 1, 1, {create_node("/" + std::to_string(i), "", i + 1)});
  base.write(db.take_delta());
  for (int i = 1; i < count; ++i) apply(db.zxid() + 1, 1, {delete_node("/" + std::to_string(i))});
  apply(db.zxid() + 1, 1, {open_session(-7, 4'000), open_session(7, 4'000), set_data("/0", "last", 1)});
  copy_checkpoint(base, db, into);
  const auto loaded = into.load();
  CHECK(loaded->sum() == db.sum());
  CHECK(loaded->session_count() == 2);
}

TEST_CASE_FIXTURE(copied_tree, "a large copy reports rising progress, and is synced after its last row") {
  const auto db = changed();
  std::vector<std::uint64_t> percents;
  std::uint64_t syncs_before_last_rows = 0;
  copy(*db, [&](std::uint64_t done, std::uint64_t of) {
    percents.push_back(100 * done / of);
    syncs_before_last_rows = faults().syncs;
  });
  CHECK(faults().syncs > syncs_before_last_rows);
  CHECK(percents.size() > 15);
  CHECK(std::ranges::is_sorted(percents));
  CHECK(stored()->sum() == db->sum());
}

TEST_CASE_FIXTURE(copied_tree, "a large copy that fails in the middle leaves the former checkpoint") {
  const auto db = changed();
  const auto in_the_middle = [](const std::function<void()>& act) {
    return [act](std::uint64_t done, std::uint64_t of) {
      if (2 * done >= of) act();
    };
  };
  const auto fails_with = [&](std::string_view text, const persistence::progress& report) {
    return persistence::has(persistence::refusal([&] { copy(*db, report); }), text);
  };
  SUBCASE("a write fails") {
    CHECK(fails_with("Input/output error", in_the_middle([] { faults().fail_write = 0; })));
  }
  SUBCASE("the disk fails to write a batch in the background") {
    CHECK(fails_with("Input/output error", in_the_middle([] { faults().fail_sync = 0; })));
  }
  SUBCASE("the command is interrupted") {
    CHECK(fails_with("interrupted", in_the_middle([] { throw persistence::storage_error("interrupted"); })));
  }
  SUBCASE("a row has been corrupted since it was loaded") {
    const auto file = from.path / "data.mdb";
    persistence::overwrite(file, persistence::slurp(file).find(persistence::payload_of(count - 1, 0)), "?");
    CHECK(fails_with("is corrupt", persistence::no_progress));
  }
  SUBCASE("the process is killed") {
    const auto child = ::fork();
    if (child == 0) {
      copy(*db, in_the_middle([] { ::raise(SIGKILL); }));
      ::_exit(0);
    }
    int status = 0;
    REQUIRE(::waitpid(child, &status, 0) == child);
    CHECK(WIFSIGNALED(status));
    CHECK(std::filesystem::exists(to.path / "data.mdb.incoming"));
  }
  persistence::reset_faults();
  CHECK(stored()->zxid() == 5);
  CHECK_FALSE(std::filesystem::exists(to.path / "data.mdb.incoming"));
}

TEST_CASE_FIXTURE(copied_tree, "a copy of a tree whose changes were already taken is refused") {
  const auto db = changed();
  db->take_delta();
  CHECK_THROWS_AS(copy(*db), std::logic_error);
  CHECK(stored()->zxid() == 5);
}

TEST_CASE("sorted rows follow the order of the file, and the last row of each key counts") {
  std::mt19937_64 random(1);
  state_delta delta;
  std::map<std::pair<std::ptrdiff_t, std::uint64_t>, std::string> expected;
  for (int i = 0; i < 5'000; ++i) {
    const auto where = static_cast<table>(random() % persistence::table_count);
    const auto bits = random();
    const auto key = bits >> (random() % 64);
    delta.entries.push_back({where, key, std::to_string(i)});
    expected[persistence::row_position(where, key)] = std::to_string(i);
  }
  const persistence::sorted_rows sorted(delta);
  const auto next = sorted.stream();
  for (const auto& [position, value] : expected) {
    const auto* row = next();
    REQUIRE(row != nullptr);
    REQUIRE(row->value == value);
  }
  CHECK(next() == nullptr);
}

}  // namespace troupe::tree::test
