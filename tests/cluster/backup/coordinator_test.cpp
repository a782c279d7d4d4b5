#include "cluster/backup/coordinator.hpp"

#include <doctest/doctest.h>

#include <map>
#include <set>

namespace troupe::backup {
namespace {

/// Three nodes whose heartbeats arrive at once. Node 3 leads.
struct three_nodes {
  static constexpr std::int64_t tick_ms = 250;
  std::int64_t now_ms = 1'000'000;
  std::map<node_id, coordinator> nodes;
  std::map<node_id, saved_record> saved;
  std::set<node_id> looking;
  std::set<node_id> observers;  ///< have no connections to each other
  node_id leader = 3;
  zxid_t committed = 10;
  std::uint64_t starts = 0;

  three_nodes() {
    for (node_id id = 1; id <= 3; ++id) start(id);
  }

  void start(node_id id) {
    nodes.erase(id);
    nodes.try_emplace(id, coordinator_settings{.self = id, .incarnation = 100 * ++starts}, saved[id],
                      clock_reading{now_ms, now_ms});
  }

  void pass(std::int64_t ms) {
    for (const auto end_ms = now_ms + ms; now_ms < end_ms;) {
      now_ms += tick_ms;
      for (auto& [id, node] : nodes) {
        const bool serving = !looking.contains(id);
        const auto fx = node.on_tick({.serving = serving, .leading = serving && id == leader, .committed = committed},
                                     {now_ms, now_ms});
        if (fx.save) saved[id] = decode_saved_record(encode(*fx.save));
        if (!fx.broadcast) continue;
        for (auto& [other, peer] : nodes)
          if (other != id && !(observers.contains(id) && observers.contains(other)))
            peer.on_heartbeat(id, decode_heartbeat(encode(*fx.broadcast)), now_ms);
      }
    }
  }

  std::vector<node_id> workers() const {
    std::vector<node_id> all;
    for (const auto& [id, node] : nodes)
      if (node.job()) all.push_back(id);
    return all;
  }

  void report(const archive_state& state) {
    REQUIRE(workers().size() == 1);
    auto& worker = nodes.at(workers().front());
    worker.on_report(worker.job().value_or(assignment{}), state, now_ms);
    pass(2 * tick_ms);
  }

  archive_state complete() const { return {.repository_id = 7, .archived = committed, .verified_ms = now_ms}; }
  status status_of(node_id id) const { return nodes.at(id).current_status(now_ms); }
};

using ids = std::vector<node_id>;

TEST_CASE_FIXTURE(three_nodes, "a follower gets the work, and backups are unhealthy everywhere until it has reported") {
  pass(2000);
  CHECK(workers() == ids{1});
  for (node_id id = 1; id <= 3; ++id) CHECK_FALSE(status_of(id).healthy);
  report(complete());
  for (node_id id = 1; id <= 3; ++id) {
    CHECK(status_of(id).healthy);
    CHECK(status_of(id).archive.archived == committed);
  }
}

TEST_CASE_FIXTURE(three_nodes, "an observer learns from the leader that another observer takes the backups") {
  observers = {1, 2};
  pass(2000);
  report(complete());
  CHECK(status_of(2).worker == 1);
  CHECK(status_of(2).healthy);
  nodes.erase(3);
  pass(3000);
  CHECK_FALSE(status_of(2).healthy);
}

TEST_CASE_FIXTURE(three_nodes, "a dead worker is replaced within three seconds, and the lag grows meanwhile") {
  pass(2000);
  report(complete());
  nodes.erase(1);
  ++committed;
  pass(3000);
  CHECK(workers() == ids{2});
  CHECK(nodes.at(2).order().known.repository_id == 7);
  CHECK(status_of(3).lag_ms == 3000 - tick_ms);

  SUBCASE("a node that has lost its disk learns the lag from its peers") {
    saved.erase(1);
    start(1);
    pass(1000);
    CHECK(status_of(1).lag_ms == status_of(3).lag_ms);
  }
  SUBCASE("a restart of all nodes forgets neither the repository nor the lag") {
    pass(20'000);
    for (node_id id = 1; id <= 3; ++id) start(id);
    pass(2000);
    CHECK(status_of(3).lag_ms >= 24'000);
    CHECK(status_of(3).archive.repository_id == 7);
    CHECK(workers().size() == 1);
  }
}

TEST_CASE_FIXTURE(three_nodes, "a short election keeps the worker, and a long one ends its assignment") {
  pass(2000);
  const auto job = nodes.at(1).job();
  looking = {1, 2, 3};
  pass(3000);
  looking.clear();
  leader = 2;
  pass(3000);
  CHECK(nodes.at(1).job() == job);
  looking = {1, 2, 3};
  pass(11'000);
  CHECK(workers().empty());
}

TEST_CASE_FIXTURE(three_nodes, "a worker that has become the leader passes the work on when it is idle") {
  pass(2000);
  auto state = complete();
  state.busy = true;
  report(state);
  leader = 1;
  pass(5000);
  CHECK(workers() == ids{1});
  report(complete());
  CHECK(workers() == ids{2});
}

TEST_CASE_FIXTURE(three_nodes, "work that fails everywhere moves from node to node, ever more rarely") {
  pass(2000);
  ids order = workers();
  while (now_ms < 1'100'000) {
    report({.consecutive_failures = 3, .problem = "no space"});
    if (workers().front() != order.back()) order.push_back(workers().front());
  }
  CHECK(order == ids{1, 2, 3, 1, 2});
}

TEST_CASE_FIXTURE(three_nodes, "a worker that hangs without a failure is replaced") {
  pass(2000);
  report(complete());
  ++committed;
  pass(65'000);
  CHECK(status_of(3).late);
  CHECK(workers() == ids{2});
}

TEST_CASE_FIXTURE(three_nodes, "under a leader without a backup actor the followers assign the work") {
  nodes.erase(3);
  pass(3000);
  CHECK(workers() == ids{1});
}

}  // namespace
}  // namespace troupe::backup
