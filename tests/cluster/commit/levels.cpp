/// Levels of the ensemble: who may raise them, and what happens to those who are too old.

#include "cluster/commit/roll_call.hpp"

#include "harness.hpp"
#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"

using namespace troupe;
using namespace troupe::test;
using troupe::commit::roll_call;

TEST_CASE("the ensemble's level is replicated state that only grows") {
  ensemble e(3);
  CHECK(e.db(2).level() == first_level);
  e.allow_level(2);
  e.commit();
  for (node_id n : {1, 2, 3}) CHECK(e.db(n).level() == 2);
  auto records = e.records.size();
  e.allow_level(2);  // again, as after each link
  e.allow_level(1);
  e.commit();
  CHECK(e.records.size() == records);
}

TEST_CASE("a level that is proposed but not committed is not proposed again") {
  ensemble e;
  e.allow_level(2);
  e.allow_level(2);
  CHECK(e.in_flight() == 1);
}

TEST_CASE("from the base level on, the level rises only when an operator asks") {
  ensemble e{3, {.operator_tokens = {"token"}}};
  e.allow_level(base_level);
  e.allow_level(known_level);
  e.commit();
  e.role(1, commit::role::looking);
  e.role(1, commit::role::leading, 2);
  e.at(1).on_level_offer({known_level});
  CHECK(client(e, 2).connect().call(op::raise_level).error() == err::no_auth);
  CHECK(e.db().level() == base_level);
  e.raise_level(known_level);
  e.commit();
  CHECK(e.db(3).level() == known_level);
}

TEST_CASE("an offer names the members that keep the ensemble below the highest level that one of them knows") {
  roll_call r(1, {2}, {1, 2});
  CHECK(r.offer().obstacle == "node 2 is not connected");
  r.came(2, {3});
  CHECK(r.offer().level == 2);
  CHECK(r.offer().obstacle == "node 1 runs a release that supports only feature level 2");
  r.came(2, {2});
  CHECK(r.offer().obstacle.empty());
}

TEST_CASE("a node whose release does not know the ensemble's level stops with a sentence that says so") {
  commit::settings old;
  old.known = 1;
  ensemble e(1, old);
  e.allow_level(2);
  CHECK_THROWS_WITH_AS(e.commit(),
                       "the ensemble is at level 2, and this release of Troupe knows level 1: start a newer release on "
                       "this node",
                       std::runtime_error);
}

TEST_CASE("the level is raised when every member knows it, and none is missing") {
  roll_call r(1, {2}, {1, 2, 3});
  CHECK(r.allowed() == 1);
  r.came(2, {2});
  CHECK(r.allowed() == 1);
  CHECK(r.obstacle(2) == "node 3 is not connected");
  r.came(3, {1});
  CHECK(r.allowed() == 1);
  CHECK(r.obstacle(2) == "node 3 runs a release that supports only feature level 1");
  r.left(3);
  r.came(3, {2});
  CHECK(r.allowed() == 2);
  CHECK(r.obstacle(2) == "");
  r.left(2);
  CHECK(r.allowed() == 1);
}

TEST_CASE("an operator holds the ensemble back by any of its nodes") {
  roll_call r(1, {2}, {1, 2});
  r.came(2, {2, 1});
  CHECK(r.allowed() == 1);
  CHECK(r.obstacle(2) == "node 2 has max-feature-level 1");
  CHECK(roll_call(1, {2, 1}, {1}).allowed() == 1);
  CHECK(roll_call(1, {2, 7}, {1}).allowed() == 2);
}

TEST_CASE("a node that is alone allows what it knows") { CHECK(roll_call(1, {2}, {}).allowed() == 2); }

TEST_CASE("a new leader raises the level before the writes that have waited for a leader") {
  ensemble e(1, {.patience_without_leader_ms = 1000});
  client c{e};
  c.connect();
  e.role(1, commit::role::looking);
  e.allow_level(base_level);
  const auto before = e.records.size();
  c.send(op::create, create_body("/a"));
  e.role(1, commit::role::leading, 2);
  e.commit();
  REQUIRE(e.records.size() > before);
  wire::flat_message first(e.records[before].payload);
  CHECK(first.get<wire::Transaction>().getChanges()[0].getRaiseLevel() == base_level);
  CHECK(e.db().find("/a") != nullptr);
}
