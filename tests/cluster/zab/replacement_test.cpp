/// How a node with another data directory takes the place of a member.

#include <doctest/doctest.h>

#include "change_of_members.hpp"
#include "cluster/zab/member_history.hpp"
#include "stepwise_node.hpp"

using namespace troupe;
using namespace troupe::zab;

namespace {

constexpr zxid_t bound_at = make_zxid(1, 3);

constexpr instance_id original(node_id id) { return make_instance(id, false); }
constexpr instance_id wiped(node_id id) { return make_instance(100 + id, false); }
constexpr instance_id copy_of(node_id id) { return make_instance(200 + id, true); }

shared_bytes binding_record(int voters, const std::vector<node_instance>& replacements = {}) {
  const auto list = node::settings(1, voters).ensemble.members;
  ensemble_identity identity{0xa, make_zxid(1, 2), 1000};
  for (const auto& one : list) identity.instances.bind({one.id, original(one.id)});
  for (const auto& one : replacements) identity.instances.bind(one);
  return founding_record(list, identity);
}

/// Node 1 of an ensemble whose original instances are bound. It is elected for epoch 2.
struct elected_node : node {
  explicit elected_node(int voters, instance_id instance = original(1)) : node(1, voters) {
    auto own = settings(1, voters);
    own.instance = instance;
    peer = zab_peer(own, {1, 1, bound_at, bound_at, {{{bound_at, binding_record(voters)}, true}}}, bound_at);
    peer.lead(0, fx);
  }

  /// Each learner has the leader's history, and answers as far as the leader lets it.
  void meet(const std::vector<node_instance>& learners) {
    for (const auto& one : learners) {
      link(one.node);
      hear(one.node, 0, follower_info{1, bound_at, false, one.instance});
      disk();
    }
    for (const auto& one : learners) {
      hear(one.node, 2, ack_epoch{1, bound_at});
      disk();
    }
    if (peer.current_epoch() != 2) return;
    for (const auto& one : learners) hear(one.node, 2, ack_new_leader{});
  }

  zxid_t propose(const shared_bytes& transaction) {
    std::vector<commit::prepared> list(1);
    list.front().txn = transaction;
    peer.submit(std::move(list), now_ms, fx);
    disk();
    return peer.last_logged();
  }

  bool leads() const { return peer.role() == commit::role::leading; }
};

bool leads_with(int voters, instance_id own, const std::vector<node_instance>& learners) {
  elected_node leader(voters, own);
  leader.meet(learners);
  return leader.leads();
}

}  // namespace

TEST_CASE("an instance that is not bound makes up a quorum only beside every other voter") {
  CHECK(leads_with(3, original(1), {{3, original(3)}}));
  CHECK_FALSE(leads_with(3, original(1), {{3, wiped(3)}}));
  CHECK_FALSE(leads_with(3, original(1), {{3, copy_of(3)}}));
  CHECK_FALSE(leads_with(3, copy_of(1), {{3, original(3)}}));
  CHECK(leads_with(3, copy_of(1), {{2, original(2)}, {3, original(3)}}));
  CHECK(leads_with(2, original(1), {{2, wiped(2)}}));
}

TEST_CASE("a quorum of unbound instances serves only if all of them are copies") {
  CHECK(leads_with(3, copy_of(1), {{2, copy_of(2)}, {3, copy_of(3)}}));
  CHECK_FALSE(leads_with(3, original(1), {{2, wiped(2)}, {3, wiped(3)}}));
}

TEST_CASE("an unbound leader stands aside for bound voters that are a quorum") {
  elected_node leader(5, copy_of(1));
  leader.meet({{2, original(2)}, {3, original(3)}});
  CHECK(leader.peer.pending_discovery(0));
  leader.meet({{4, original(4)}});
  CHECK_FALSE(leader.peer.pending_discovery(0));
  CHECK(leader.peer.current_epoch() == 1);
}

TEST_CASE("a replacement neither commits nor serves until the others have committed its binding") {
  elected_node leader(3);
  leader.meet({{2, original(2)}, {3, wiped(3)}});
  REQUIRE(leader.leads());
  CHECK(leader.sent<up_to_date>() == 0);
  const auto binding = leader.propose(binding_record(3, {{3, wiped(3)}}));
  const auto write = leader.propose(payload());
  leader.hear(3, 2, ack{write});
  CHECK(leader.peer.committed() == bound_at);
  leader.hear(2, 2, ack{binding});
  CHECK(leader.peer.committed() == write);
  CHECK(leader.sent<up_to_date>() == 1);
}

TEST_CASE("a leader logs a change of members only while the instances that the change binds are its quorum") {
  const auto is_logged_beside = [](const std::vector<node_instance>& learners) {
    elected_node leader(3);
    leader.meet(learners);
    REQUIRE(leader.leads());
    const auto change = change_of_members(leader.peer.members(), {{3}});
    const bool is_logged = leader.propose(change.begin) != bound_at;
    CHECK(leader.leads() == is_logged);
    return is_logged;
  };
  CHECK(is_logged_beside({{2, original(2)}, {3, original(3)}}));
  CHECK_FALSE(is_logged_beside({{2, original(2)}}));
  CHECK_FALSE(is_logged_beside({{2, original(2)}, {3, wiped(3)}}));
}

TEST_CASE("a leader steps down if a members record retires an instance that its quorum needs") {
  elected_node leader(3);
  leader.meet({{2, original(2)}});
  REQUIRE(leader.leads());
  leader.propose(binding_record(3, {{2, wiped(2)}}));
  CHECK_FALSE(leader.leads());
}

TEST_CASE("a serving leader refuses a node that announces its replacement, and goes on") {
  elected_node leader(3);
  leader.meet({{2, original(2)}});
  leader.link(3);
  leader.hear(3, 0, introduction{{make_zxid(2, 1), binding_record(3, {{1, copy_of(1)}, {2, copy_of(2)}})}});
  CHECK(leader.dropped(3));
  CHECK(leader.leads());
  CHECK_FALSE(leader.fx.fatal);
}

TEST_CASE("a peer with other committed transactions at the same zxids is refused as a fork, and one that lags is not") {
  for (const epoch_id theirs : {7U, 8U}) {
    log_state log{1, 1, bound_at, bound_at, {{{bound_at, binding_record(3)}, true}}};
    log.epochs.append({7, make_zxid(1, 1), bound_at});
    node ours(1, 3);
    ours.peer = zab_peer(node::settings(1, 3), log, bound_at);
    introduction said{log.members.front().record};
    said.epochs.append(bound_at - 1, theirs);
    ours.link(2);
    ours.hear(2, 0, said);
    CHECK(ours.dropped(2) == (theirs == 8));
    CHECK(ours.peer.forks(0).empty() == (theirs == 7));
  }
}

TEST_CASE("neither instance is bound while the binding is uncommitted, and a peer can report the commit") {
  member_history history({}, {{{bound_at, binding_record(3)}, true}});
  history.appended({{bound_at + 1, binding_record(3, {{3, wiped(3)}})}});
  CHECK_FALSE(history.is_bound({3, original(3)}));
  CHECK_FALSE(history.is_bound({3, wiped(3)}));
  CHECK_FALSE(history.now().committed_instances.is_retired(original(3)));
  history.peer_committed(bound_at + 1);
  CHECK(history.is_bound({3, wiped(3)}));
  CHECK(history.now().committed_instances.is_retired(original(3)));
}

TEST_CASE("a checkpoint discards an uncommitted members record, also if it brings no newer one") {
  const log_record committed{bound_at, binding_record(1)};
  member_history history({}, {{committed, true}});
  history.appended({{bound_at + 1, change_of_members(history.now(), {{1}, {5}}).begin}});
  CHECK(history.learned(committed));
  history.committed(make_zxid(2, 1));
  CHECK(ids_text(history.now()) == "1");
}

TEST_CASE("the list of retired instances is limited, and a retired instance can be bound again") {
  instance_table table;
  for (instance_id instance = 1; instance <= max_retired_instances + 1; ++instance) table.bind({1, instance});
  table.bind({1, 1});
  CHECK(table.of(1) == 1);
  CHECK_FALSE(table.is_retired(1));
  table.bind({1, 1000});
  CHECK(table.retired.size() == max_retired_instances);
  CHECK_FALSE(table.is_retired(2));
}

TEST_CASE("a leader accepts writes again as soon as a follower with disk space serves, without a tick") {
  elected_node leader(3);
  leader.meet({{2, original(2)}});
  health::node_health full;
  full.disk_space = health::state::critical;
  leader.hear(2, 2, pong{.touched = {}, .health = full});
  const auto announces = [&](bool space_low) {
    return std::ranges::any_of(leader.fx.local, [&](const local_op& op) {
      const auto* limits = std::get_if<health::write_limits>(&op);
      return limits != nullptr && limits->space_low == space_low;
    });
  };
  leader.peer.tick(1, leader.fx);
  CHECK_FALSE(announces(true));  // A new leader still expects node 3.
  leader.now_ms = elected_node::settings(1, 3).sync_timeout_ms;
  leader.peer.tick(leader.now_ms, leader.fx);
  REQUIRE(announces(true));
  leader.meet({{3, original(3)}});
  CHECK(announces(false));
}
