/// The leader shares its write pipeline between sessions.

#include <deque>

#include "cluster/commit/pipeline/write_scheduler.hpp"
#include "tests/cluster/commit/harness.hpp"

namespace troupe::test {
namespace {

constexpr std::size_t flood_bytes = 1'000;
constexpr std::size_t test_window = 4 * flood_bytes;
constexpr std::size_t wide_writes = 4 * commit::write_scheduler::wide_window_factor;

commit::settings small_window() {
  commit::settings config;
  config.write_window_bytes = test_window;
  return config;
}

struct write_flood {
  explicit write_flood(const commit::settings& config = small_window()) : e(2, config) {
    polite.connect().call(op::create, create_body("/a"));
    for (node_id i = 0; i < 4; ++i) flooders.emplace_back(e, static_cast<node_id>(1 + i % 2)).connect();
  }
  void flood(std::size_t each) {
    for (auto& one : flooders) {
      for (std::size_t i = 0; i < each; ++i) one.send(op::set_data, set_body("/a", std::string(flood_bytes, 'x')));
    }
  }
  /// A tick in which nothing commits.
  void tick() {
    commit::effects fx;
    e.at(ensemble::leader).on_tick(e.now_ms += 100, fx);
  }
  /// How many transactions commit until the polite client's write is answered.
  std::size_t polite_wait() {
    polite.send(op::set_data, set_body("/a", "x"));
    std::size_t commits = 0;
    for (; !polite.take(); ++commits) {
      REQUIRE(e.in_flight() != 0);
      e.commit(1);
    }
    return commits;
  }

  ensemble e;
  client polite{e, 2};
  std::deque<client> flooders;
};

commit::write_scheduler::queued_write queued(session_id session, std::uint64_t id, op what, std::string bytes) {
  return {2, {id, session, 0, what, std::move(bytes), nullptr}};
}

std::vector<std::uint64_t> ids_in_order(commit::write_scheduler& scheduler) {
  std::vector<std::uint64_t> ids;
  while (const auto next = scheduler.pop({})) {
    scheduler.on_prepared({}, {});
    ids.push_back(next->request.id);
  }
  return ids;
}

}  // namespace

TEST_CASE("a write waits for one window of a flood, and the window narrows for a session that writes one at a time") {
  write_flood f;
  f.flood(200);
  CHECK(f.e.in_flight() <= wide_writes);
  f.tick();
  CHECK(f.polite_wait() <= wide_writes + 5);
  f.tick();
  f.polite_wait();
  CHECK(f.polite_wait() <= 10);
  CHECK(f.e.at(ensemble::leader).report_tenants().queued_writes > 100);
  f.e.commit();
  for (auto& one : f.flooders) {
    for (std::int32_t xid = 1; xid <= 200; ++xid) REQUIRE(one.take()->xid() == xid);
  }
}

TEST_CASE("the window stays wide while all sessions pipeline their writes") {
  write_flood f;
  for (int round = 0; round < 4; ++round) {
    f.flood(60);
    f.tick();
    f.e.commit(wide_writes);
  }
  CHECK(f.e.in_flight() > wide_writes / 2);
}

TEST_CASE("the first write of a session that joins a flood does not narrow the window") {
  write_flood f;
  f.flood(200);
  f.tick();
  for (int i = 0; i < 2; ++i) {
    f.polite.send(op::set_data, set_body("/a", "x"));
    f.tick();
  }
  f.e.commit(wide_writes);
  CHECK(f.e.in_flight() > wide_writes / 2);
}

TEST_CASE("sessions get equal bytes, not equal numbers of writes") {
  commit::write_scheduler scheduler(test_window, SIZE_MAX);
  constexpr auto overhead = commit::pipeline_load::overhead_bytes;
  for (std::uint64_t id = 100; id < 103; ++id)
    scheduler.push(queued(1'000, id, op::set_data, std::string(3 * 1'000 - overhead, 'x')), {});
  for (std::uint64_t id = 1; id <= 6; ++id)
    scheduler.push(queued(2'000, id, op::set_data, std::string(1'000 - overhead, 'x')), {});
  CHECK(ids_in_order(scheduler) == std::vector<std::uint64_t>{100, 1, 2, 3, 101, 4, 5, 6, 102});
}

TEST_CASE("a stream of sessions that each write once does not starve a session that writes again") {
  constexpr session_id steady = 1'000;
  for (const std::size_t bytes : {1, 10'000}) {
    for (const std::uint64_t backlog : {10, 1'000}) {
      commit::write_scheduler scheduler(test_window, SIZE_MAX);
      session_id newest = steady;
      const auto push_new = [&] { scheduler.push(queued(++newest, 0, op::set_data, std::string(bytes, 'x')), {}); };
      for (const std::uint64_t id : {1, 2}) scheduler.push(queued(steady, id, op::set_data, "x"), {});
      for (std::uint64_t i = 0; i < backlog; ++i) push_new();
      std::uint64_t served = 0;
      for (; served < 10 * backlog && scheduler.pop({})->request.id != 2; ++served) {
        scheduler.on_prepared({}, {});
        push_new();
      }
      CHECK(served <= 3 * backlog);
    }
  }
}

TEST_CASE("a local session that becomes global does not overtake its own writes") {
  commit::write_scheduler scheduler(test_window, SIZE_MAX);
  for (std::uint64_t id = 1; id <= 3; ++id) scheduler.push(queued(0, id, op::set_data, "x"), {});
  scheduler.push(queued(1'000, 4, op::create_session, commit::encode({1'000, 4'000, false})), {});
  scheduler.push(queued(1'000, 5, op::create, "x"), {});
  CHECK(ids_in_order(scheduler) == std::vector<std::uint64_t>{1, 2, 3, 4, 5});
}

TEST_CASE("new sessions wait behind the longest queue only while too many bytes are queued") {
  for (const std::size_t limit : {std::size_t{1'000}, std::size_t{100'000}}) {
    commit::write_scheduler scheduler(test_window, limit);
    for (std::uint64_t id = 1; id <= 3; ++id)
      scheduler.push(queued(1'000, id, op::set_data, std::string(500, 'x')), {});
    scheduler.push(queued(2'000, 4, op::create_session, commit::encode({2'000, 4'000, false})), {});
    CHECK(ids_in_order(scheduler).at(limit == 1'000 ? 3 : 1) == 4);
  }
}

}  // namespace troupe::test
