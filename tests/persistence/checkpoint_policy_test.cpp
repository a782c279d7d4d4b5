#include "persistence/checkpoint/checkpoint_policy.hpp"

#include <doctest/doctest.h>

#include "persistence/store/memory_file.hpp"
#include "tests/cluster/tree/model.hpp"

namespace troupe::tree::test {
namespace {

using persistence::checkpoint_effects;
using persistence::checkpoint_policy;
using persistence::checkpoint_settings;
using persistence::part_limit;

/// Applies transactions to a tree as the commit actor does.
struct checkpointed_tree {
  static constexpr std::size_t page_bytes = 4096;

  explicit checkpointed_tree(const checkpoint_settings& settings) : policy(settings, callbacks(), db, now_us) {}

  persistence::checkpoint_callbacks callbacks() {
    return {[this] {
              ++measurements;
              return health::volumes::single(free_bytes);
            },
            [] { return std::make_unique<persistence::memory_file>(); }};
  }
  template <class Change>
  void apply(const Change& change, std::size_t log_bytes) {
    const log_record record{db.zxid() + 1, shared_bytes::copy_of(std::string(log_bytes, 'x'))};
    const auto znodes_before = db.node_count();
    policy.before_applying(db);
    applier{db}(record.zxid, 1, {change});
    policy.after_applying(db, {&record, 1}, znodes_before, now_us);
  }
  static std::string path(int index) { return "/" + std::to_string(index); }
  void create(int count, std::size_t bytes = 10) {
    for (int i = 0; i < count; ++i, ++created)
      apply(create_node(path(created), std::string(bytes, 'a'), created + 1), bytes);
  }
  void update(int count, std::size_t bytes = 10) {
    for (int i = 0; i < count; ++i) apply(set_data(path(updated++ % created), std::string(bytes, 'b'), 1), bytes);
  }
  void remove(int count) {
    for (int i = 0; i < count; ++i) apply(delete_node(path(removed++)), 10);
  }
  checkpoint_effects advance() { return policy.advance(db, now_us); }
  /// Takes and writes a requested checkpoint with all its parts.
  void settle() {
    policy.on_request(true, health::unlimited);
    for (bool is_complete = false; !is_complete;) {
      const auto step = advance();
      REQUIRE((step.changes || step.wants_turn));
      is_complete = step.changes && !step.changes->partial();
      if (step.changes) policy.on_accepted();
    }
  }

  database db;
  std::int64_t now_us = 0;
  std::uint64_t free_bytes = std::uint64_t{1} << 40;
  int measurements = 0;
  int created = 0;
  int updated = 0;
  int removed = 0;
  checkpoint_policy policy;
};

TEST_CASE("a requested checkpoint begins at once if it fits, and the next one waits until it is written") {
  checkpointed_tree t({});
  t.create(3);
  CHECK_FALSE(t.advance().changes);
  t.policy.on_request(true, 1);
  CHECK_FALSE(t.advance().changes);
  t.policy.on_request(true, 1 << 20);
  const auto first = t.advance();
  REQUIRE(first.changes);
  CHECK(first.changes->zxid() == 3);
  CHECK(t.measurements == 0);

  t.create(1);
  t.policy.on_request(true, 1 << 20);
  CHECK_FALSE(t.advance().changes);
  t.policy.on_accepted();
  CHECK(t.advance().changes);
}

TEST_CASE("many changes are copied in several turns, and a replaced tree ends that") {
  checkpointed_tree t({.limits = {.entries = 100}});
  t.create(300, 10'000);
  t.policy.on_request(true, health::unlimited);
  auto step = t.advance();
  CHECK(step.wants_turn);
  CHECK_FALSE(step.changes);
  CHECK(t.policy.is_copying());
  CHECK(t.policy.can_pause(t.db));

  SUBCASE("the last turn has all changes") {
    while (step.wants_turn) step = t.advance();
    REQUIRE(step.changes);
    CHECK_FALSE(step.changes->partial());
    CHECK(step.changes->take_rows().entries.size() > 300);
  }
  SUBCASE("a snapshot arrives") {
    t.policy.on_tree_replaced();
    CHECK_FALSE(t.advance().wants_turn);
  }
  CHECK_FALSE(t.policy.is_copying());
}

TEST_CASE("scattered updates wait for a rewrite only while the disk has room, which is measured once a second") {
  checkpointed_tree t({.limits = {.entries = 100}});
  t.create(200);
  t.settle();
  t.measurements = 0;
  t.now_us = 1'000'000;
  t.update(150);
  CHECK_FALSE(t.advance().changes);
  t.free_bytes = 0;
  t.now_us = 1'999'999;
  CHECK_FALSE(t.advance().changes);
  CHECK(t.measurements == 1);
  t.now_us = 2'000'000;
  CHECK(t.advance().changes);
}

TEST_CASE(
    "changes may wait beside a tree of three eighths of the memory, and copies halve beside more than half of it") {
  constexpr std::size_t mib = 1 << 20;
  const part_limit parts(8 * mib, 64 * mib);
  const auto deferred = [&](std::size_t tree) { return part_limit::max_deferred_bytes(tree, parts.bytes(tree)); };
  const auto copied = [&](std::size_t tree) { return part_limit::max_copied_bytes(tree, parts.bytes(tree)); };
  CHECK(deferred(24 * mib) == 10 * mib / 4 * 3);
  CHECK(deferred(24 * mib + 12) == 0);
  CHECK(copied(32 * mib) == 8 * mib);
  CHECK(copied(32 * mib + 4) == 4 * mib);
}

TEST_CASE("clients that outrun a checkpoint in parts make it end through a spool") {
  checkpointed_tree t({.parts = {20'000, 20'000}, .spool_part_bytes = 20'000});
  t.create(50);
  t.settle();
  t.update(50);
  t.policy.on_request(true, health::unlimited);
  auto step = t.advance();
  for (int parts = 0; !step.began_spool; ++parts) {
    REQUIRE(parts < 1000);
    REQUIRE(step.changes);
    REQUIRE(step.changes->partial());
    t.update(50);
    t.policy.on_accepted();
    step = t.advance();
  }
  CHECK(t.policy.is_copying());
  while (step.wants_turn) step = t.advance();
  REQUIRE(step.changes);
  CHECK_FALSE(step.changes->partial());
  REQUIRE(step.earlier_parts);
  CHECK_FALSE(step.earlier_parts->empty());
  CHECK_FALSE(t.policy.waits_for_spool());
}

TEST_CASE("deletes beyond the limit of the disk start a checkpoint, and wait while it cannot begin") {
  checkpointed_tree t({});
  t.create(100);
  t.settle();
  t.policy.on_own_delete_limit(10 * checkpointed_tree::page_bytes);
  t.remove(9);
  CHECK_FALSE(t.advance().changes);
  t.remove(1);
  CHECK(t.advance().changes);

  t.remove(15);
  CHECK_FALSE(t.advance().changes);
  CHECK(t.policy.holds_back_deletes(0));
  CHECK_FALSE(t.policy.holds_back_deletes(persistence::delete_pacer::period_us));
  t.policy.set_snapshot_queued(true);
  CHECK_FALSE(t.policy.holds_back_deletes(0));
  t.policy.set_snapshot_queued(false);
  t.policy.on_accepted();
  CHECK(t.advance().changes);
  CHECK_FALSE(t.policy.holds_back_deletes(0));
}

TEST_CASE("only a leader keeps to the limit of deletes that its followers have") {
  checkpointed_tree t({});
  t.create(100);
  t.settle();
  t.policy.on_followers_delete_limit(10 * checkpointed_tree::page_bytes);
  t.remove(10);
  CHECK_FALSE(t.advance().changes);
  t.policy.on_role(true);
  CHECK(t.advance().changes);
}

}  // namespace
}  // namespace troupe::tree::test
