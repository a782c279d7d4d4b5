// What a restarted node does with its commit point, driven step by step.

#include <doctest/doctest.h>

#include "stepwise_node.hpp"

using namespace troupe;
using namespace troupe::zab;

namespace {

/// A log of 1.1 to 1.3, committed up to 1.2.
log_state log_with_commit_point() {
  log_state log{1, 1, 0, make_zxid(1, 3)};
  log.committed = make_zxid(1, 2);
  return log;
}

/// Node 1 of three, without a checkpoint.
zab_peer restarted_peer(const log_state& log) { return {node::settings(1, 3), log, 0}; }

}  // namespace

TEST_CASE("a restarted node delivers its log up to the commit point without a leader, and no further") {
  auto peer = restarted_peer(log_with_commit_point());
  effects fx;
  peer.tick(0, fx);
  REQUIRE(fx.log_reads.size() == 1);
  const auto read = fx.log_reads.front();
  fx.clear();
  const log_records all{{make_zxid(1, 1), payload()}, {make_zxid(1, 2), payload()}, {make_zxid(1, 3), payload()}};
  peer.on_log_read(read, {0, all, true}, 0, fx);
  REQUIRE(fx.local.size() == 1);
  CHECK(std::get<deliver>(fx.local.front()).committed.size() == 2);
  CHECK(peer.delivered() == make_zxid(1, 2));
}

TEST_CASE("a restarted node replays its log only after corrupt records are repaired") {
  auto log = log_with_commit_point();
  log.damaged = {make_zxid(1, 1)};
  auto peer = restarted_peer(log);
  effects fx;
  peer.on_link(2, true, 0, fx);
  peer.tick(0, fx);
  records_found repaired;
  repaired.records = {{make_zxid(1, 1), payload()}};
  peer.on_message(2, {0, repaired}, 0, fx);
  CHECK(fx.log_reads.empty());
  const auto token = fx.persist_token;
  fx.clear();
  peer.on_durable(token, 0, fx);
  CHECK(fx.log_reads.size() == 1);
}

TEST_CASE("a restarted node stops rather than truncate below its commit point") {
  const auto stops_at_trunc = [](zxid_t to) {
    auto peer = restarted_peer(log_with_commit_point());
    effects fx;
    peer.on_link(2, true, 0, fx);
    peer.follow(2, 0, fx);
    peer.on_message(2, {2, leader_info{}}, 0, fx);
    const auto token = fx.persist_token;
    fx.clear();
    peer.on_durable(token, 0, fx);
    peer.on_message(2, {2, zab::trunc{to}}, 0, fx);
    REQUIRE(fx.accused.empty());
    return fx.fatal.has_value();
  };
  CHECK(stops_at_trunc(make_zxid(1, 1)));
  CHECK_FALSE(stops_at_trunc(make_zxid(1, 2)));
}
