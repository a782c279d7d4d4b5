#include "cluster/tree/subtree_copy.hpp"

#include <doctest/doctest.h>

#include <map>
#include <random>
#include <set>

#include "cluster/tree/path.hpp"
#include "cluster/tree/walk.hpp"
#include "schema/flat_message.hpp"
#include "tests/cluster/tree/transactions.hpp"

namespace troupe::tree {

namespace {

/// A database whose transactions come in batches, as in the commit actor.
struct batched_tree {
  void add(const std::vector<test::step>& steps) {
    capnp::MallocMessageBuilder message;
    test::applier::build(message, ++last, steps);
    batch.push_back({last, wire::flatten(message)});
  }
  void apply(subtree_copy* copy = nullptr) {
    if (copy != nullptr) copy->before_applying(db, batch);
    for (const auto& record : std::exchange(batch, {})) {
      wire::flat_message message(record.payload);
      std::vector<applied_change> applied;
      db.apply(record.zxid, message.get<wire::Transaction>(), applied);
    }
  }

  database db;
  log_records batch;
  zxid_t last = 0;
};

/// Few names are used, so that deleted paths return.
struct random_writer {
  test::step next(unsigned delete_percent) {
    for (;;) {
      const auto path = *std::next(paths.begin(), static_cast<std::ptrdiff_t>(random() % paths.size()));
      const auto kind = random() % 100;
      const auto data = std::to_string(random());
      if (kind < delete_percent) {
        const auto below = paths.lower_bound(path + "/");
        if (path == "/" || (below != paths.end() && below->starts_with(path + "/"))) continue;
        paths.erase(path);
        return test::delete_node(path);
      }
      if (kind % 10 == 0) return test::set_acl(path, canonical({{zk::perm::read, {"sasl", data}}}), 1);
      if (kind % 3 == 0) return test::set_data(path, data, static_cast<std::int32_t>(random() % 100));
      const auto parent = path.size() > 7 ? std::string(parent_of(path)) : path;
      const auto child = (parent == "/" ? "" : parent) + "/" + std::to_string(random() % (parent == "/" ? 2 : 12));
      if (paths.insert(child).second) return test::create_node(child, data, 1);
    }
  }

  std::mt19937 random;
  std::set<std::string> paths{"/"};
};

std::string summary_of(std::string_view data, const zk::stat& stat, const acl_ref& acl) {
  return std::string(data) + " " + (acl ? acl->front().who.name : "open") + " " + std::to_string(stat.version) + " " +
         std::to_string(stat.mzxid);
}

}  // namespace

TEST_CASE(
    "a copy has each znode as it was at its start, once and after its parent, whatever happens between its steps") {
  for (unsigned seed = 0; seed < 300; ++seed) {
    CAPTURE(seed);
    batched_tree tree;
    random_writer writer{std::mt19937(seed)};
    for (int i = 0; i < 200; ++i) tree.add({writer.next(5)});
    tree.apply();
    const std::string top = seed % 2 == 0 ? "/" : "/1";
    copy_extent extent;
    if (seed % 3 == 0) extent.includes_children = [](std::string_view, const acl_ref& acl) { return !acl; };
    std::map<std::string, std::string> expected;
    walk(tree.db, top, [&](const std::string& path, const znode& node) {
      const std::string parent(parent_of(path));
      const bool is_left_out = extent.includes_children && path != top &&
                               (!expected.contains(parent) || tree.db.acl_of(*tree.db.find(parent)));
      if (is_left_out) return;
      expected[path] = summary_of(tree.db.data_of(node), tree.db.stat_of(node), tree.db.acl_of(node));
    });

    subtree_copy copy(tree.db, top, SIZE_MAX, extent);
    std::map<std::string, std::string> copied;
    while (!copy.is_complete()) {
      for (auto batches = writer.random() % 3; batches > 0; --batches) {
        for (auto transactions = writer.random() % 4; transactions > 0; --transactions)
          tree.add({writer.next(seed % 90), writer.next(seed % 90)});
        tree.apply(&copy);
      }
      for (const auto& one : copy.take(tree.db, 1 + writer.random() % 30)) {
        REQUIRE((one.path == top || copied.contains(std::string(parent_of(one.path)))));
        REQUIRE(copied.emplace(one.path, summary_of(one.data, one.stat, one.acl)).second);
      }
    }
    REQUIRE(copied == expected);
  }
}

TEST_CASE("a copy takes a parent of many children in small steps, and holds only so many changed znodes") {
  batched_tree tree;
  tree.add({test::create_node("/wide", "", 1), test::create_node("/wider", "", 2)});
  for (int i = 0; i < 1000; ++i) tree.add({test::create_node("/wide/" + std::to_string(i), std::string(1000, 'x'), i)});
  tree.apply();
  subtree_copy copy(tree.db, "/wide", 100'000);
  const auto change = [&](int count) {
    for (int i = 0; i < count; ++i) tree.add({test::set_data("/wide/" + std::to_string(i), "", 1)});
    tree.apply(&copy);
  };
  SUBCASE("small steps") {
    std::size_t copied = 0;
    while (!copy.is_complete()) {
      const auto part = copy.take(tree.db, 100);
      REQUIRE(part.size() <= 20);
      copied += part.size();
    }
    CHECK(copied == 1001);
  }
  SUBCASE("the limit") {
    change(50);
    CHECK_FALSE(copy.has_overflowed());
    change(100);
    CHECK(copy.has_overflowed());
    CHECK(copy.take(tree.db, 100).empty());
    CHECK_FALSE(copy.is_complete());
  }
}

}  // namespace troupe::tree
