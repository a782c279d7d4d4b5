// The small ephemeral znodes that a leader admits while the disks or the memory are full.

#include "cluster/commit/ephemeral_reserve.hpp"

#include "harness.hpp"
#include "schema/limit_errors.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

struct full_ensemble {
  using reserve = commit::ephemeral_reserve;
  static constexpr int ephemeral = 1;
  static constexpr int ephemeral_sequential = 3;
  static constexpr int container = 4;
  static constexpr std::uint64_t tree_limit_bytes = 2 << 20;

  ensemble e{2};
  client c{e, 2};
  std::uint64_t reserve_bytes = reserve::max_bytes;

  full_ensemble() {
    ask_for_errors(c);
    c.call(op::create, create_body("/app"));
  }
  static void ask_for_errors(client& one) {
    one.connect().send(op::exists, path_watch("/"), first_xid_for_limit_errors);
    one.take();
  }
  void fill_disks() { e.at(1).on_space(true); }
  void fill_memory() {
    for (const auto* path : {"/a", "/b", "/c"}) c.call(op::create, create_body(path, std::string(800'000, 'x')));
    e.at(1).on_tree_limit(tree_limit_bytes, 1);
    reserve_bytes = tree_limit_bytes / 32;
  }
  /// Creates znodes that are charged 4 KiB each until one is refused, and returns their number.
  static std::uint64_t run_away(client& one) {
    const std::string data(4096 - reserve::znode_overhead_bytes - 2 * std::string_view("/app/0000000000").size(), 'x');
    std::uint64_t count = 0;
    while (count < 100 && one.call(op::create, create_body("/app/", data, ephemeral_sequential)).error() == err::ok)
      ++count;
    return count;
  }
  std::uint64_t znodes_per_session() const { return reserve_bytes / reserve::shares / 4096; }
  err lock(client& one) { return one.call(op::create, create_body("/lock-", "", ephemeral_sequential)).error(); }
};

}  // namespace

TEST_CASE_FIXTURE(full_ensemble, "a full ensemble admits the requests of a lock, and gives them their usual errors") {
  SUBCASE("disks") { fill_disks(); }
  SUBCASE("memory") { fill_memory(); }
  CHECK(c.call(op::create, create_body("/app")).error() == err::node_exists);
  CHECK(c.call(op::create, create_body("/app/l/a", "", ephemeral)).error() == err::no_node);
  CHECK(c.call(op::create_container, create_body("/app/l", "", container)).error() == err::ok);
  CHECK(c.call(op::create, create_body("/app/l/a", "", ephemeral)).error() == err::ok);
  CHECK(c.call(op::create, create_body("/app/l/a", "", ephemeral)).error() == err::node_exists);
  const std::pair take{op::create, create_body("/app/l/b", "", ephemeral)};
  CHECK(c.call(op::multi, multi_body({take, {op::create, create_body("/p")}})).error() == err::system_error);
  CHECK(c.call(op::multi, multi_body({{op::check, path_version("/app")}, take})).error() == err::ok);
  CHECK(e.db().find("/app/l/b") != nullptr);
  CHECK(c.call(op::set_data, set_body("/app/l/b", "x")).error() == err::system_error);
  CHECK(c.call(op::create, create_body("/p")).error() == err::system_error);
}

TEST_CASE_FIXTURE(full_ensemble, "the reserve admits a request of 4 KiB, and none that is larger") {
  fill_disks();
  const std::string data(reserve::max_request_bytes - create_body("/e").size(), 'x');
  CHECK(c.call(op::create, create_body("/e", data + "x", ephemeral)).error() == err::system_error);
  CHECK(c.call(op::create, create_body("/e", data, ephemeral)).error() == err::ok);
}

TEST_CASE_FIXTURE(full_ensemble, "each session gets a share of the reserve, and an ended session returns it") {
  SUBCASE("disks") { fill_disks(); }
  SUBCASE("memory") { fill_memory(); }
  CHECK(run_away(c) == znodes_per_session());
  for (std::uint64_t i = 1; i < reserve::shares; ++i) {
    client other{e, 2};
    ask_for_errors(other);
    CHECK(run_away(other) == znodes_per_session());
  }
  client late{e, 2};
  ask_for_errors(late);
  CHECK(lock(late) == err::system_error);
  c.call(op::close_session);
  e.tick(reserve::refund_interval_ms);
  CHECK(lock(late) == err::ok);
}

TEST_CASE_FIXTURE(full_ensemble, "a delete refunds its znode at once with full memory, and later with full disks") {
  auto at_once = err::ok;
  SUBCASE("memory") { fill_memory(); }
  SUBCASE("disks") {
    fill_disks();
    at_once = err::system_error;
  }
  e.tick(100);
  run_away(c);
  CHECK(c.call(op::del, path_version("/app/0000000000")).error() == err::ok);
  e.tick(100);
  CHECK(lock(c) == at_once);
  e.tick(reserve::refund_interval_ms);
  CHECK(lock(c) == err::ok);
}

TEST_CASE_FIXTURE(full_ensemble, "the reserve is full again once the ensemble has had room") {
  fill_disks();
  run_away(c);
  e.at(1).on_space(false);
  e.tick(100);
  fill_disks();
  CHECK(run_away(c) == znodes_per_session());
}

TEST_CASE_FIXTURE(full_ensemble,
                  "sessions that have used up their shares and deleted their znodes leave the reserve to others") {
  fill_disks();
  e.tick(100);
  for (std::uint64_t i = 0; i <= reserve::shares; ++i) {
    client busy{e, 2};
    ask_for_errors(busy);
    CHECK(run_away(busy) == znodes_per_session());
    busy.call(op::close_session);
  }
  CHECK(lock(c) == err::ok);
}

TEST_CASE_FIXTURE(full_ensemble, "the reserve does not take the tree past its ceiling") {
  fill_memory();
  e.at(1).on_tree_limit(tree_limit_bytes, 1, e.db().memory_bytes() + 150);
  CHECK(lock(c) == err::ok);
  CHECK(lock(c) == err::system_error);
}
