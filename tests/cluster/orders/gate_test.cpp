// Which orders a node accepts.

#include "cluster/orders/gate.hpp"

#include <doctest/doctest.h>

namespace troupe::orders {

namespace {

using doctest::Contains;

/// Node 2 of three, and a command on the machine of node 1.
struct ordered_node {
  gate rules{{}, 0};
  node_state state{.id = 2, .serving = true, .connected = {1, 3}, .data = {.epoch = 1, .last = make_zxid(1, 5)}};
  std::int64_t now_ms = 0;
  order claim{.what = verb::claim, .to = 2, .ticket = 7, .source = 1};
  order follow{.what = verb::follow,
               .to = 2,
               .ticket = 7,
               .source = 1,
               .expected = state.data,
               .even_if_serving = true,
               .target = {.mark = "restored"}};

  std::string refusal_of(const order& given) {
    return decode_state(encode(rules.on_order(decode_order(encode(given)), state, now_ms))).refusal;
  }
  bool refuses(const order& given, const char* why) { return Contains(why).checkWith(refusal_of(given).c_str()); }
  void pause_source() { state.connected = {3}; }
  /// The command repeats its order for as long as a reconnection may take.
  void outwait_reconnection() {
    refusal_of(follow);
    now_ms += gate::reconnect_ms;
  }
};

TEST_CASE_FIXTURE(ordered_node, "a serving node follows once the command has paused a connected node") {
  CHECK(refusal_of(claim).empty());
  CHECK(refusal_of(follow).empty());
  CHECK_FALSE(rules.accepted());
  now_ms += 100 * gate::claim_ms;  // The restore of a large tree outlasts the claim.
  pause_source();
  outwait_reconnection();
  CHECK(refusal_of(follow).empty());
  CHECK(rules.accepted());
}

TEST_CASE_FIXTURE(ordered_node, "a serving node refuses a command whose node stays connected") {
  refusal_of(claim);
  refusal_of(follow);
  now_ms += gate::pause_ms;
  CHECK(refusal_of(follow).empty());
  ++now_ms;
  CHECK(refuses(follow, "node 1 is still connected"));
  CHECK_FALSE(rules.accepted());
}

TEST_CASE_FIXTURE(ordered_node, "an election after the claim does not end the wait for the pause") {
  refusal_of(claim);
  state.serving = false;
  refusal_of(claim);
  CHECK(refusal_of(follow).empty());
  CHECK_FALSE(rules.accepted());
  pause_source();
  outwait_reconnection();
  CHECK(refusal_of(follow).empty());
  CHECK(rules.accepted());
}

TEST_CASE_FIXTURE(ordered_node, "elections that close the connection to the source do not pass for its pause") {
  refusal_of(claim);
  for (int election = 0; election < 2; ++election) {
    state.connected = {3};
    refusal_of(follow);
    now_ms += gate::reconnect_ms - 1;
    refusal_of(follow);
    state.connected = {1, 3};
    refusal_of(follow);
  }
  CHECK_FALSE(rules.accepted());
}

TEST_CASE_FIXTURE(ordered_node, "a serving node refuses a command whose node is not connected") {
  pause_source();
  CHECK(refuses(claim, "node 1 is not connected"));
  CHECK(refuses(follow, "node 1 is not connected"));
  CHECK_FALSE(rules.accepted());
  CHECK(rules.on_order({.to = 2}, state, now_ms).claimed_by == 0);
}

TEST_CASE_FIXTURE(ordered_node, "the claim of one command does not vouch for another") {
  refusal_of(claim);
  pause_source();
  ++follow.ticket;
  CHECK(refuses(follow, "in progress"));
  now_ms += gate::claim_ms + 1;
  CHECK(refuses(follow, "not connected"));
}

TEST_CASE_FIXTURE(ordered_node, "a node without a quorum follows a stopped node, unless it has begun to serve") {
  pause_source();
  state.serving = false;
  CHECK(refusal_of(claim).empty());
  state.serving = true;
  CHECK(refuses(follow, "not connected"));
  state.serving = false;
  CHECK(refusal_of(follow).empty());
  CHECK(rules.accepted());
}

TEST_CASE_FIXTURE(ordered_node, "a recovery is refused by a node that serves, or whose data has changed") {
  follow.even_if_serving = false;
  refusal_of(claim);
  CHECK(refuses(follow, "serves again"));
  state.serving = false;
  ++state.data.last;
  CHECK(refuses(follow, "has changed"));
  CHECK_FALSE(rules.accepted());
}

TEST_CASE_FIXTURE(ordered_node, "an order is neither carried out twice, nor attempted again after a failure") {
  pause_source();
  SUBCASE("carried out") {
    rules = gate({.done = follow}, now_ms);
    state.data.mark = follow.target.mark;
    CHECK(refusal_of(follow).empty());
    CHECK_FALSE(rules.take_verdict());
  }
  SUBCASE("failed") {
    state.serving = false;
    rules = gate({.attempted = follow, .failure = "the disk is full"}, now_ms);
    CHECK(refuses(follow, "the disk is full"));
  }
  CHECK_FALSE(rules.accepted());
}

TEST_CASE_FIXTURE(ordered_node, "a follower that has joined the old history again follows once more") {
  rules = gate({.done = follow}, now_ms);
  state.serving = false;
  state.data = {.mark = "old"};
  CHECK(refusal_of(follow).empty());
  CHECK(rules.accepted());
}

TEST_CASE_FIXTURE(ordered_node, "a follower that serves in the old quorum again follows once that quorum has ended") {
  rules = gate({.done = follow}, now_ms);
  pause_source();
  CHECK(refusal_of(follow).empty());
  CHECK_FALSE(rules.accepted());
  state.serving = false;
  CHECK(refusal_of(follow).empty());
  CHECK(rules.accepted());
}

TEST_CASE_FIXTURE(ordered_node, "each verdict is reported once, and a survey is not") {
  refusal_of({.to = 2});
  CHECK_FALSE(rules.take_verdict());
  refusal_of(claim);
  CHECK(rules.take_verdict() == verdict{verb::claim, 7, 1});
  refusal_of(claim);
  refusal_of(follow);
  CHECK_FALSE(rules.take_verdict());
  pause_source();
  outwait_reconnection();
  refusal_of(follow);
  CHECK(rules.take_verdict() == verdict{verb::follow, 7, 1});
}

TEST_CASE("malformed orders and answers are rejected") {
  CHECK_THROWS_AS(decode_order("not an order"), std::runtime_error);
  CHECK_THROWS_AS(decode_state("not an answer"), std::runtime_error);
}

}  // namespace

}  // namespace troupe::orders
