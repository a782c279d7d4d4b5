#include <capnp/message.h>
#include <doctest/doctest.h>

#include <stdexcept>
#include <string>
#include <vector>

#include "base/hand_over.hpp"
#include "fixture.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"

using namespace troupe;
using namespace troupe::persistence;

namespace {

/// A tree whose checkpoint is large enough to be read by a thread of its own.
void grow_large(tree::database& db) {
  constexpr std::uint32_t znodes = 200;
  const std::string data(100'000, 'd');
  std::vector<tree::applied_change> out;
  for (std::uint32_t i = 1; i <= znodes; ++i) {
    capnp::MallocMessageBuilder message;
    auto change = message.initRoot<wire::Transaction>().initChanges(1)[0];
    change.setOp(static_cast<std::int32_t>(zk::op::create));
    change.setPath("/large" + std::to_string(i));
    auto create = change.initCreate();
    create.setData({reinterpret_cast<const kj::byte*>(data.data()), data.size()});
    create.setParentCreates(static_cast<std::int32_t>(i));
    db.apply(make_zxid(1, i), message.getRoot<wire::Transaction>().asReader(), out);
  }
}

}  // namespace

TEST_CASE("what one thread makes is used by another in its order, and all of it") {
  for (const bool apart : {false, true}) {
    std::vector<int> used;
    hand_over<int>(
        apart,
        [](const auto& give) {
          for (int i = 0; i < 1000; ++i) give(i);
        },
        [&](int i) { used.push_back(i); });
    REQUIRE(used.size() == 1000);
    for (int i = 0; i < 1000; ++i) CHECK(used[static_cast<std::size_t>(i)] == i);
  }
}

TEST_CASE("what the maker throws comes behind what it gave; who uses may end it") {
  for (const bool apart : {false, true}) {
    int used = 0;
    const auto fails = [](const std::function<void(int)>& give) {
      give(1);
      give(2);
      throw std::runtime_error("damaged");
    };
    CHECK_THROWS_WITH_AS(hand_over<int>(apart, fails, [&](int) { ++used; }), "damaged", std::runtime_error);
    CHECK(used == 2);
    const auto endless = [](const std::function<void(int)>& give) {
      for (int i = 0;; ++i) give(i);
    };
    const auto refuses = [](int i) {
      if (i == 100) throw std::runtime_error("enough");
    };
    CHECK_THROWS_WITH_AS(hand_over<int>(apart, endless, refuses), "enough", std::runtime_error);
  }
}

TEST_CASE("a large checkpoint is read ahead: the same tree comes of it, and damage is found") {
  scratch dir;
  tree::database db;
  grow_large(db);
  {
    lmdb_state state(dir.path, std::size_t{1} << 30);
    state.write(db.take_delta());
    const auto loaded = state.load();
    CHECK(loaded->zxid() == db.zxid());
    CHECK(loaded->sum() == db.sum());
    CHECK(loaded->node_count() == db.node_count());
    CHECK(loaded->find("/large200") != nullptr);
  }
  const auto file = dir.path / "data.mdb";
  const auto at = slurp(file).find(std::string(1000, 'd'));
  REQUIRE(at != std::string::npos);
  overwrite(file, at, "D");
  lmdb_state state(dir.path, std::size_t{1} << 30);
  CHECK_THROWS_AS(state.load(), data_damage);
}
