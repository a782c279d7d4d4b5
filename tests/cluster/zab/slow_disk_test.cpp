// A leader or a follower whose own disk does not answer, while the other nodes go on.

#include <doctest/doctest.h>

#include <array>

#include "cluster/zab/batch_pacing.hpp"
#include "stepwise_node.hpp"

namespace troupe::zab {
namespace {

/// Node 1 of three, which leads epoch 2. Its disk answers only by `sync`.
struct leader_with_stalled_disk {
  static constexpr std::size_t record_bytes = 1000;
  static constexpr std::array<node_id, 2> followers{2, 3};

  zab_peer peer{settings(), {1, 1, 0, 0}, 0};
  effects fx;
  std::uint64_t token = 0;

  leader_with_stalled_disk() {
    for (const auto id : followers) peer.on_link(id, true, 0, fx);
    peer.lead(0, fx);
    hear_from_both({0, follower_info{1}});
    sync();
    hear_from_both({2, ack_epoch{1}});
    sync();
    hear_from_both({2, ack_new_leader{}});
    REQUIRE(peer.role() == commit::role::leading);
  }
  static zab_settings settings() {
    auto s = node::settings(1, 3);
    s.delivers_before_sync = true;
    s.max_unsynced_bytes = 3 * record_bytes + record_bytes / 2;
    s.window_bytes = 1;
    return s;
  }
  void carry_out() {
    token = std::max(token, fx.persist_token);
    fx.clear();
  }
  void hear_from_both(const message& said) {
    for (const auto id : followers) peer.on_message(id, said, 0, fx);
  }
  void sync(std::int64_t takes_us = 0) {
    carry_out();
    peer.on_durable(token, 0, fx, takes_us);
  }
  void submit_one() {
    carry_out();
    std::vector<commit::prepared> list(1);
    list[0].txn = shared_bytes::copy_of(std::string(record_bytes, 'x'));
    peer.submit(std::move(list), 0, fx);
  }
  void propose_one() {
    submit_one();
    CHECK(peer.has_batch_in_flight());
  }
  void acknowledge_all() {
    hear_from_both({2, ack{peer.last_logged()}});
    CHECK_FALSE(peer.has_batch_in_flight());
  }
  void commit_one() {
    propose_one();
    acknowledge_all();
  }
  bool holds_next_batch_after_own_sync() {
    propose_one();
    sync();
    const bool holds = peer.has_batch_in_flight();
    acknowledge_all();
    return holds;
  }
};

TEST_CASE_FIXTURE(leader_with_stalled_disk,
                  "batches wait for the commit only while followers keep pace with the leader's disk") {
  CHECK_FALSE(holds_next_batch_after_own_sync());
  commit_one();
  sync();
  for (int i = 1; i < batch_pacing::remembered_syncs; ++i) CHECK(holds_next_batch_after_own_sync());
  CHECK_FALSE(holds_next_batch_after_own_sync());
}

TEST_CASE_FIXTURE(leader_with_stalled_disk, "a batch stops waiting for followers that commit nothing for a tick") {
  commit_one();
  sync();
  propose_one();
  sync();
  peer.tick(1, fx);
  CHECK(peer.has_batch_in_flight());
  peer.tick(2, fx);
  CHECK_FALSE(peer.has_batch_in_flight());
  CHECK(peer.pending() == 1);
}

TEST_CASE_FIXTURE(leader_with_stalled_disk,
                  "a leader delivers ahead of its disk up to a limit, and its commit point does not") {
  for (std::uint32_t i = 1; i <= 3; ++i) {
    commit_one();
    CHECK(peer.delivered() == make_zxid(2, i));
  }
  commit_one();
  CHECK(peer.committed() == make_zxid(2, 4));
  CHECK(peer.delivered() == make_zxid(2, 3));
  CHECK(peer.commit_point() == 0);
  sync();
  CHECK(peer.delivered() == make_zxid(2, 4));
  CHECK(peer.commit_point() == make_zxid(2, 4));
  CHECK(peer.log_memory_bytes() < 2 * record_bytes);
}

TEST_CASE_FIXTURE(leader_with_stalled_disk, "a leader runs no further ahead of its disk than its log has room for") {
  peer.on_resources({.log_lag_bytes = record_bytes + record_bytes / 2});
  commit_one();
  commit_one();
  CHECK(peer.committed() == make_zxid(2, 2));
  CHECK(peer.delivered() == make_zxid(2, 1));
}

TEST_CASE_FIXTURE(leader_with_stalled_disk, "while syncs are slow, proposals leave at once unless the load is heavy") {
  for (int i = 0; i < batch_pacing::remembered_syncs; ++i) {
    commit_one();
    sync(5000);
  }
  for (int i = 0; i < batch_pacing::large_batch; ++i) {
    CHECK_FALSE(peer.has_batch_in_flight());
    submit_one();
  }
  CHECK(peer.has_batch_in_flight());
  sync(5000);
  submit_one();
  CHECK(peer.has_batch_in_flight());
}

TEST_CASE("a follower leaves only when more waits for its disk than its log has room for") {
  constexpr std::size_t record_bytes = 1000;
  node follower(2, 3);
  follower.link(1);
  follower.peer.follow(1, 0, follower.fx);
  follower.hear(1, 1, leader_info{});
  follower.disk();
  follower.hear(1, 1, new_leader{0});
  follower.disk();
  follower.hear(1, 1, up_to_date{0});
  follower.peer.on_resources({.log_lag_bytes = record_bytes + record_bytes / 2});
  std::uint32_t counter = 0;
  const auto hear_commit = [&] {
    proposals sent;
    sent.commit = make_zxid(1, ++counter);
    sent.records.push_back({sent.commit, shared_bytes::copy_of(std::string(record_bytes, 'x'))});
    follower.hear(1, 1, std::move(sent));
  };

  for (int i = 0; i < 5; ++i) {
    hear_commit();
    follower.disk();
  }
  hear_commit();
  REQUIRE(follower.peer.role() == commit::role::following);
  hear_commit();
  CHECK(follower.peer.role() == commit::role::looking);
  REQUIRE(follower.fx.role_ends.size() == 1);
  CHECK(follower.fx.role_ends.front().ends_with("free space on that disk"));
}

TEST_CASE("a pong carries the health of its node, or none") {
  const auto decoded_health = [](const pong& sent) {
    return std::get<pong>(decode_message(shared_bytes::copy_of(encode(message{1, sent}))).body).health;
  };
  pong sent;
  CHECK_FALSE(decoded_health(sent).has_value());
  sent.health = health::node_health{health::state::critical, health::state::ok, health::state::warning, 1, 2, 3, 4};
  CHECK(decoded_health(sent) == sent.health);
}

}  // namespace
}  // namespace troupe::zab
