/// What a node does when a peer says which ensemble it belongs to.

#include <doctest/doctest.h>

#include "change_of_members.hpp"
#include "stepwise_node.hpp"

using namespace troupe;
using namespace troupe::zab;

namespace {

constexpr zxid_t founded_at = make_zxid(1, 2);
const ensemble_identity older_ensemble{0xa, founded_at, 1000, true};
const ensemble_identity younger_ensemble{0xb, founded_at, 2000, true};

log_record founding(const std::vector<member>& list, const ensemble_identity& identity) {
  return {founded_at, founding_record(list, identity)};
}

/// The record with which an ensemble of node 1 alone has grown to three nodes.
log_record grown(const ensemble_identity& identity) {
  membership alone{{{1}}};
  alone.identity = identity;
  return {make_zxid(2, 9), change_of_members(alone, {{1}, {2}, {3}}).end};
}

log_state log_with(const log_record& members) {
  return {.accepted_epoch = 1,
          .current_epoch = 1,
          .base = make_zxid(1, 5),
          .last = make_zxid(1, 5),
          .members = {{members, true}}};
}

/// Lets the disk answer until the node has nothing more to write.
void finish_writes(node& one) {
  while (one.fx.persist_token != 0) one.disk();
}

}  // namespace

TEST_CASE("the members in the log count, not those of the configuration, which only gives the addresses") {
  auto settings = node::settings(5, 5);
  settings.ensemble.members[0].address = {"proxy", 7};
  const zab_peer peer(settings, log_with(founding({{1}, {2}, {3}}, older_ensemble)), make_zxid(1, 5));
  CHECK(ids_text(peer.members()) == "1, 2, 3");
  CHECK_FALSE(peer.members().may_lead(5));
  CHECK(peer.members().find(1)->address.text() == "proxy:7");
  CHECK(peer.members().find(2)->address.text() == "node2:1");
  CHECK(peer.members().binding_id == older_ensemble.id);
}

TEST_CASE("a node introduces itself before it says anything else, once its founding record is committed") {
  auto log = log_with(founding({{1}, {2}, {3}}, older_ensemble));
  node member(1, 3, log);
  member.peer.follow(2, 0, member.fx);
  member.link(2);
  REQUIRE(member.fx.send.size() == 2);
  const auto decoded = decode_message(shared_bytes::take(encode(member.fx.send[0].what)));
  CHECK(std::get<introduction>(decoded.body).members.zxid == founded_at);

  node empty(1, 3);
  empty.link(2);
  CHECK(empty.fx.send.empty());
}

TEST_CASE("an introduction that names no ensemble is malformed") {
  CHECK_THROWS(decode_message(shared_bytes::take(encode(message{0, introduction{{founded_at, payload()}}}))));
  CHECK_THROWS(decode_message(shared_bytes::take(encode(message{0, introduction{grown({})}}))));
}

TEST_CASE("a node drops the link to a node of another ensemble, and keeps its data") {
  node member(2, 3, log_with(founding({{1}, {2}, {3}}, older_ensemble)));
  member.link(1);
  member.peer.follow(1, 0, member.fx);
  member.hear(1, 0, introduction{founding({{1}}, younger_ensemble), true});
  CHECK(member.dropped(1));
  CHECK(member.fx.look);
  CHECK(member.fx.warnings.size() == 1);
  CHECK_FALSE(member.fx.fatal);
}

TEST_CASE("restored data does not join the ensemble that it came from, but a node that only lags does") {
  for (const zxid_t committed : {founded_at - 1, founded_at + 1}) {
    CAPTURE(committed);
    node without_identity(1, 3, {.accepted_epoch = 1, .current_epoch = 1, .base = committed, .last = committed});
    without_identity.link(2);
    without_identity.hear(2, 0, introduction{founding({{1}, {2}, {3}}, older_ensemble), true});
    CHECK(without_identity.dropped(2) == (committed > founded_at));
  }
}

TEST_CASE("a node that was removed before it got the founding record accepts only an ensemble that it has heard of") {
  membership founded{{{1}, {2}, {3}}};
  founded.identity = older_ensemble;
  const log_record removal{make_zxid(2, 9), change_of_members(founded, {{1}, {2}}).end};
  for (const bool has_heard : {false, true}) {
    CAPTURE(has_heard);
    node removed(3, 3, {.accepted_epoch = 1, .current_epoch = 1, .base = founded_at - 1, .last = founded_at - 1});
    removed.link(2);
    if (has_heard) removed.hear(2, 0, introduction{founding(founded.members, older_ensemble), true});
    removed.link(1);
    removed.hear(1, 0, introduction{removal, true});
    CHECK(removed.dropped(1) == !has_heard);
    CHECK(removed.peer.members().voters() == (has_heard ? 2 : 3));
  }
}

TEST_CASE("a follower of wiped voters takes note of the ensemble of an observer that does not serve") {
  node wiped(1, 3, {.accepted_epoch = 1, .current_epoch = 1});
  wiped.link(2);
  wiped.peer.follow(2, 0, wiped.fx);
  wiped.hear(2, 2, leader_info{});
  finish_writes(wiped);
  wiped.hear(2, 2, new_leader{0});
  finish_writes(wiped);
  wiped.hear(2, 2, up_to_date{});
  REQUIRE(wiped.peer.role() == commit::role::following);
  wiped.link(4);
  wiped.hear(4, 0, introduction{founding({{1}, {2}, {3}, {.id = 4, .observer = true}}, older_ensemble)});
  CHECK(wiped.peer.members().identity.id == older_ensemble.id);
}

TEST_CASE("an observer leaves a leader that lacks its founding record, and keeps running with its data") {
  node standby(4, 4, log_with(founding({{1}, {2}, {3}, {.id = 4, .observer = true}}, older_ensemble)));
  standby.link(2);
  standby.peer.follow(2, 0, standby.fx);
  standby.hear(2, 2, leader_info{});
  finish_writes(standby);
  standby.hear(2, 2, zab::trunc{0});
  CHECK_FALSE(standby.fx.fatal);
  CHECK(standby.dropped(2));
  CHECK(standby.peer.last_logged() == make_zxid(1, 5));
}

TEST_CASE("a wiped node whose file lists only itself joins the ensemble that calls it in time") {
  for (const bool called : {false, true}) {
    CAPTURE(called);
    auto settings = node::settings(1, 1);
    settings.callers_expected_until_ms = 3000;
    zab_peer peer(settings, {}, 0);
    effects fx;
    peer.lead(0, fx);
    peer.on_durable(fx.persist_token, 0, fx);
    peer.tick(2999, fx);
    CHECK(peer.current_epoch() == 0);
    if (called) {
      peer.on_link(2, true, 2999, fx);
      peer.on_message(2, {0, introduction{grown(older_ensemble)}}, 2999, fx);
      CHECK(fx.look);
    }
    peer.tick(3000, fx);
    CHECK((peer.current_epoch() == 0) == called);
    CHECK(peer.members().voters() == (called ? 3 : 1));
  }
}

TEST_CASE("a wiped node that has got only the beginning of the history does not lead the ensemble of that time") {
  auto log = log_with(founding({{1}}, older_ensemble));
  log.current_epoch = 0;
  node wiped(1, 1, log);
  wiped.peer.lead(0, wiped.fx);
  finish_writes(wiped);
  CHECK(wiped.peer.current_epoch() == 0);
}

TEST_CASE(
    "a single node that bootstrapped itself gives way to an ensemble that serves and lists it, unless clients wrote") {
  const auto gives_way = [](const ensemble_identity& ours, const log_record& theirs, bool serving,
                            zxid_t last_write = 0) {
    auto log = log_with(founding({{1}}, ours));
    log.last_client_write = last_write;
    node single(1, 1, log);
    single.link(2);
    single.hear(2, 0, introduction{theirs, serving});
    CHECK(single.dropped(2) != single.fx.set_aside);
    return single.fx.set_aside;
  };
  auto on_purpose = younger_ensemble;
  on_purpose.automatic = false;
  CHECK(gives_way(younger_ensemble, grown(older_ensemble), true));
  CHECK_FALSE(gives_way(younger_ensemble, grown(older_ensemble), false));
  CHECK_FALSE(gives_way(younger_ensemble, founding({{2}, {3}}, older_ensemble), true));
  CHECK(gives_way(older_ensemble, grown(younger_ensemble), true));
  CHECK_FALSE(gives_way(older_ensemble, grown(younger_ensemble), true, founded_at + 1));
  CHECK_FALSE(gives_way(younger_ensemble, grown(older_ensemble), true, founded_at + 1));
  auto clone = younger_ensemble;
  clone.ancestors = {{older_ensemble.id, founded_at}};
  CHECK(gives_way(clone, grown(older_ensemble), true, founded_at + 1));
  CHECK_FALSE(gives_way(on_purpose, grown(older_ensemble), true));
}

TEST_CASE("a copy from the time when a node was the only voter is set aside, while a voter that lags only catches up") {
  for (const bool was_alone : {true, false}) {
    CAPTURE(was_alone);
    std::vector<member> list{{1}};
    if (!was_alone) list.push_back({2});
    node behind(1, 1, log_with(founding(list, older_ensemble)));
    behind.link(2);
    behind.hear(2, 0, introduction{grown(older_ensemble)});
    CHECK(behind.fx.set_aside == was_alone);
    REQUIRE(behind.fx.members);
    CHECK(behind.fx.members->voters() == 3);
  }
}

TEST_CASE("two wiped voters do not vouch for each other before a leader that was never established") {
  node stalled(1, 3, {.accepted_epoch = 1, .current_epoch = 1, .base = founded_at, .last = founded_at});
  stalled.link(2);
  stalled.link(3);
  stalled.peer.lead(0, stalled.fx);
  stalled.hear(2, 0, follower_info{1, founded_at});
  finish_writes(stalled);
  stalled.hear(2, 2, ack_epoch{1, founded_at});
  finish_writes(stalled);
  // Both come back without an epoch. Their logs are full only to spare the test the synchronisation.
  for (const node_id id : {3, 2}) {
    stalled.unlink(id);
    stalled.link(id);
    stalled.hear(id, 0, follower_info{0, founded_at});
    stalled.hear(id, 2, ack_epoch{0, founded_at});
    REQUIRE(stalled.sent<ping>() > 0);
  }
  for (const node_id id : {3, 2}) {
    stalled.hear(id, 2, pong{2, {}});
    CHECK(stalled.sent<new_leader>() == 0);
  }
}

TEST_CASE("a blank node does not bootstrap once a peer has said that it has data without an identity") {
  node restored(3, 3, {.accepted_epoch = 9, .current_epoch = 9, .base = founded_at, .last = founded_at});
  restored.link(1);
  REQUIRE(restored.fx.send.size() == 1);
  node blank(1, 1);
  blank.link(3);
  blank.peer.on_message(3, restored.fx.send[0].what, 0, blank.fx);
  blank.peer.lead(0, blank.fx);
  finish_writes(blank);
  CHECK(blank.peer.current_epoch() == 0);
}

TEST_CASE("a blank node that has joined a restored ensemble does not bootstrap, even before any introduction") {
  for (const bool has_joined : {false, true}) {
    node blank(1, 1);
    if (has_joined) blank.peer.on_joined_history(blank.fx);
    blank.peer.lead(0, blank.fx);
    finish_writes(blank);
    CHECK((blank.peer.current_epoch() == 0) == has_joined);
  }
}

TEST_CASE("a wiped node that has led without a write does not lead again after joining a recovered ensemble") {
  for (const bool has_joined : {false, true}) {
    node wiped(1, 1, {.accepted_epoch = 1, .current_epoch = 1});
    if (has_joined) wiped.peer.on_joined_history(wiped.fx);
    wiped.peer.lead(0, wiped.fx);
    finish_writes(wiped);
    CHECK(wiped.peer.current_epoch() == (has_joined ? 1 : 2));
  }
}

TEST_CASE("a node with standalone data stops before another history is appended to it or replaces it") {
  constexpr zxid_t last = make_zxid(1, 7);
  for (const bool standalone : {true, false}) {
    CAPTURE(standalone);
    const log_state log{
        .accepted_epoch = 1, .current_epoch = 1, .base = standalone ? 0 : last, .last = last, .origin = last};
    node joining(1, 3, log);
    joining.link(2);
    joining.peer.follow(2, 0, joining.fx);
    joining.hear(2, 5, leader_info{});
    finish_writes(joining);
    joining.hear(2, 5, proposals{{{last + 1, payload()}}});
    CHECK(joining.fx.fatal.has_value() == standalone);
    CHECK((joining.peer.last_logged() == last) == standalone);
  }
}

TEST_CASE("a new node does not join a member that has bootstrapped itself, whichever side it hears of first") {
  const introduction stray{founding({{1}}, younger_ensemble), true};
  for (const bool stray_is_first : {false, true}) {
    CAPTURE(stray_is_first);
    node newcomer(5, 5);
    newcomer.link(1);
    newcomer.link(2);
    if (stray_is_first) newcomer.hear(1, 0, stray);
    newcomer.hear(2, 0, introduction{grown(older_ensemble), false});
    if (!stray_is_first) newcomer.hear(1, 0, stray);
    CHECK(newcomer.dropped(1));
    CHECK(newcomer.peer.members().identity.id == older_ensemble.id);
  }
}

TEST_CASE("a new node joins a single node only when the others in its file are there, or have had the time to call") {
  auto settings = node::settings(3, 3);
  settings.callers_expected_until_ms = 3000;
  node newcomer(3, 3);
  newcomer.peer = zab_peer(settings, {}, 0);
  bool joins = true;
  SUBCASE("node 2 is absent") { joins = false; }
  SUBCASE("node 2 has no data either") { newcomer.link(2); }
  SUBCASE("node 2 has not called in time") { newcomer.now_ms = 3000; }
  newcomer.link(1);
  newcomer.hear(1, 0, introduction{founding({{1}}, younger_ensemble), true});
  CHECK(newcomer.dropped(1) != joins);
  CHECK((newcomer.peer.members().identity.id == younger_ensemble.id) == joins);
}

TEST_CASE("a node that has followed such a member gives way with it") {
  node follower(5, 5, log_with(founding({{1}}, younger_ensemble)));
  follower.link(2);
  follower.hear(2, 0, introduction{grown(older_ensemble), true});
  CHECK(follower.fx.set_aside);
}
