/// Each finding from a view that has its cause, what is safe to stop, what the tracker logs, and the codec.

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>

#include "cluster/status/codec.hpp"
#include "cluster/status/commands.hpp"
#include "cluster/status/findings.hpp"
#include "cluster/status/fresh_reports.hpp"
#include "cluster/status/link_meter.hpp"
#include "cluster/status/own_report.hpp"
#include "cluster/status/refusal_meter.hpp"
#include "cluster/status/tracker.hpp"
#include "schema/flat_message.hpp"
#include "schema/status.capnp.h"

namespace troupe::status {
namespace {

using names = std::vector<std::string>;
using zab::discovery_verdict;
using zab::voter_data;

constexpr std::uint64_t mib = 1 << 20;
constexpr std::int64_t day_s = 86'400;
constexpr std::int64_t today_s = 20'000 * day_s;

/// A healthy ensemble under systemd, seen from node 1. The last node leads.
struct scene {
  explicit scene(node_id size = 3) {
    view.self = 1;
    view.now_ms = today_s * 1000;
    for (node_id id = 1; id <= size; ++id) {
      view.members.members.push_back({.id = id, .address = {"zoo" + std::to_string(id), 2681}});
      node_report own{.id = id, .release = "1.9.0", .known_level = 5, .ensemble_level = 5};
      own.deployed = {deployment::kind::systemd, "troupe", "/etc/troupe/node.conf", false, "/var/lib/troupe", 7, {}};
      own.role = id == size ? node_role::leader : node_role::follower;
      own.leader = size;
      own.epoch = 1;
      own.last_logged = make_zxid(1, 100);
      own.backups = backup::status{};
      view.nodes.push_back({.id = id, .connected = true, .known_level = 5, .report = own, .deployed = own.deployed});
    }
    leader().learners_compared_to = make_zxid(1, 100);
    for (node_id id = 1; id < size; ++id) leader().learners.push_back({id, sync_state::in_sync, make_zxid(1, 100)});
  }

  node_report& report(node_id id) { return view.find(id)->report.value(); }
  node_report& leader() { return view.nodes.back().report.value(); }
  backup::status& backups() { return report(1).backups.value(); }
  void lose_leader() {
    for (auto& node : view.nodes)
      if (node.report) node.report->role = node_role::looking;
  }
  void stop(node_id id) {
    if (view.nodes.back().report) std::erase_if(leader().learners, [&](const auto& one) { return one.id == id; });
    *view.find(id) = {.id = id, .connection_problem = "Connection refused", .cause = connection_cause::refused};
  }
  void set_link(node_id a, node_id b, link_report link) {
    link.peer = b;
    report(a).links.push_back(link);
    link.peer = a;
    report(b).links.push_back(link);
  }

  names ids() const {
    names all;
    for (const auto& found : diagnose(view)) all.push_back(found.id);
    return all;
  }
  finding first() const { return diagnose(view).at(0); }
  bool says(const std::string& text) const { return first().summary.find(text) != std::string::npos; }

  ensemble_view view;
};

}  // namespace

TEST_CASE("a healthy ensemble has no finding, also before its first backup is due, and any one node may stop") {
  const scene s;
  CHECK(s.ids().empty());
  for (node_id id = 1; id <= 3; ++id) CHECK(safe_to_stop(s.view, id).safe);
  CHECK(scene(1).ids().empty());
  CHECK_FALSE(safe_to_stop(scene(1).view, 1).safe);
}

TEST_CASE("a voter that is down costs three nodes their fault tolerance, but not five") {
  scene three;
  three.stop(2);
  CHECK(three.ids() == names{"node-down", "no-fault-tolerance"});
  CHECK(three.first().summary == "node 2 (zoo2:2681) is unreachable: Connection refused");
  CHECK(three.first().remedies.at(0).command == "systemctl start troupe");
  CHECK(safe_to_stop(three.view, 2).safe);
  CHECK_FALSE(safe_to_stop(three.view, 1).safe);
  scene five(5);
  five.stop(2);
  CHECK(five.ids() == names{"node-down"});
  CHECK(safe_to_stop(five.view, 1).safe);
}

TEST_CASE("between the machines of a migration the missing ones are named, and no recovery is offered") {
  scene s;
  s.report(1).mirror = mirror_problem::awaits_machines;
  s.stop(2);
  CHECK(s.ids() == names{"migration-incomplete", "no-fault-tolerance"});
  CHECK(s.says("node 2"));
  s.stop(3);
  s.lose_leader();
  CHECK(s.says("missing: nodes 2 and 3"));
  CHECK(std::ranges::none_of(s.first().remedies, &remedy::loses_data));
}

TEST_CASE("the advice for a service with a zoo.cfg names the place for Troupe's own keys") {
  scene s;
  auto& deployed = s.report(2).deployed;
  deployed.is_zoo_cfg = true;
  s.view.find(2)->deployed = deployed;
  CHECK(node_commands(s.view, 2).edit_note().find("TROUPE_OPTIONS") != std::string::npos);
}

TEST_CASE("only a minority is told to give up its data for another ensemble") {
  scene s;
  const auto refuse = [&](node_id id, connection_cause cause = connection_cause::other_ensemble_id) {
    s.stop(id);
    s.view.find(id)->cause = cause;
  };
  std::set<node_id> expected;
  SUBCASE("seen from the quorum") {
    refuse(2);
    expected = {2};
  }
  SUBCASE("an observer may have the data that the voters have lost") {
    refuse(2);
    s.view.members.members[1].observer = true;
  }
  SUBCASE("seen from the minority") {
    refuse(2);
    refuse(3);
    s.lose_leader();
    expected = {1};
    s.view.members.identity.id = 7;
    CHECK(s.first().remedies.at(0).step.what == action::resync_node);
    CHECK(std::ranges::none_of(s.first().remedies, &remedy::loses_data));
  }
  SUBCASE("the others were restored, and have not served") {
    refuse(2, connection_cause::unserved_restore_id);
    refuse(3, connection_cause::unserved_restore_id);
    s.lose_leader();
    CHECK(s.first().summary.find("`members` in its file has the current addresses") != std::string::npos);
  }
  SUBCASE("a recovered node serves by itself") {
    refuse(2);
    refuse(3);
    s.report(1).role = node_role::leader;
    s.report(1).leader = 1;
    s.view.members.members[1].observer = s.view.members.members[2].observer = true;
    CHECK(s.first().remedies.at(0).step.what == action::inspect_node);
  }
  std::set<node_id> told;
  for (const auto& found : diagnose(s.view))
    for (const auto& one : found.remedies)
      if (one.step.what == action::resync_node) told.insert(one.step.nodes.at(0));
  CHECK(told == expected);
}

TEST_CASE("beside the timeline of another ensemble, only the last remedy gives up data") {
  scene s;
  s.backups().archive.other_head = "original";
  s.report(2).backups = s.report(3).backups = s.backups();
  const auto found = s.first();
  CHECK(found.id == "backup-forked");
  REQUIRE(found.remedies.size() == 3);
  CHECK(found.remedies[1].command.contains("--dry-run --timeline=original"));
  CHECK(found.remedies[2].command.contains("backup retire original"));
  CHECK(std::ranges::count(found.remedies, true, &remedy::loses_data) == 1);
}

TEST_CASE("the remedy for a node that serves with another host in its file has a step that a program can take") {
  scene s;
  s.report(2).members_file_differs = true;
  s.report(2).listed_at = {"elsewhere", 2681};
  CHECK(s.first().id == "members-differ");
  CHECK(s.first().remedies.at(0).step == remedy_step{action::record_address, {2}});
}

TEST_CASE("a viewing node that follows its file advises the others with the recorded addresses") {
  scene s;
  s.view.recorded = s.view.members.members;
  s.view.recorded.at(2).address.host = "recorded";
  s.report(2).members_file_differs = true;

  const auto sent = decode_status(encode(ensemble_status{s.view, {}}));
  CHECK(diagnose(sent.view).at(0).remedies.at(0).text.find("recorded:2681") != std::string::npos);
}

TEST_CASE("a viewing node whose file is outdated does not advise to record an address that is recorded") {
  scene s;
  s.view.recorded = s.view.members.members;
  s.view.recorded.at(2).address.host = "recorded";
  s.report(3).listed_at = s.view.recorded.at(2).address;
  s.report(2).listed_members = s.view.members.members;
  s.report(2).members_file_differs = true;

  CHECK(s.first().remedies.at(0).step == remedy_step{action::update_members_file, {2}});
}

TEST_CASE("the leader is not safe to stop while its followers cannot rely on their connection") {
  scene s;
  SUBCASE("down") {
    s.set_link(1, 2, {.silent_ms = 3000, .problem = "timed out"});
    CHECK(s.ids() == names{"peer-connection-down", "no-fault-tolerance"});
    CHECK(s.says("between nodes 1 and 2; from node 1 to node 2: timed out"));
    CHECK(verdict_line({s.view, diagnose(s.view)}) ==
          "degraded: node 3 leads, 3 of 3 voters in sync; start with the finding peer-connection-down");
  }
  SUBCASE("lossy") {
    s.set_link(1, 2, {.connected = true, .loss_percent = 30});
    CHECK(s.ids() == names{"peer-connection-lossy", "no-fault-tolerance"});
  }
  SUBCASE("slow") {
    s.set_link(1, 2, {.connected = true, .round_trip_us = 10'000'000});
    CHECK(s.ids() == names{"peer-connection-slow", "no-fault-tolerance"});
  }
  SUBCASE("open, but too narrow for a report") {
    CHECK(encode(node_report{}).size() > 1500);
    s.set_link(1, 2, {.connected = true, .silent_ms = 3000});
    CHECK(s.ids() == names{"peer-connection-down", "no-fault-tolerance"});
  }
  SUBCASE("just closed") {
    s.set_link(1, 2, {.silent_ms = 100});
    CHECK(s.ids().empty());
    CHECK(safe_to_stop(s.view, 3).is_transient);
  }
  SUBCASE("open, but silent since the question") {
    const auto earlier = s.view;
    for (node_id id = 1; id <= 3; ++id) s.report(id).uptime_ms += 1000;
    s.set_link(1, 2, {.connected = true, .silent_ms = 1000});
    s.view = with_fresh_reports(s.view, earlier);
  }
  CHECK_FALSE(safe_to_stop(decode_status(encode(ensemble_status{s.view})).view, 3).safe);
  CHECK(safe_to_stop(s.view, 1).safe);
}

TEST_CASE("a round trip is measured without a common clock, and loss over the last 30 seconds") {
  link_meter at_one;
  link_meter at_two;
  at_two.on_report(2, {.sent_us = 1'000}, 7'000'000);
  at_one.on_report(1, {.links = {at_two.measure(1, true, {}, 7'400'000)}}, 431'000);
  CHECK(at_one.measure(2, true, {}, 500'000).round_trip_us == 30'000);
  CHECK(at_one.measure(2, true, {10, 5}, 2'000'000).loss_percent == 0);
  CHECK(at_one.measure(2, true, {100, 30}, 20'000'000).loss_percent == 30);
  CHECK(at_one.measure(2, true, {200, 30}, 45'000'000).loss_percent == 0);
}

TEST_CASE("under load all positions are those that the leader knew at one moment") {
  scene s;
  s.report(1).zxid = make_zxid(1, 900);
  s.report(2).zxid = make_zxid(1, 10);
  s.leader().zxid = make_zxid(1, 500);
  s.leader().learners[1].logged = make_zxid(1, 97);
  align_figures(s.view);
  CHECK(s.view.zxid_of(1) == make_zxid(1, 100));
  CHECK(s.view.zxid_of(3) == make_zxid(1, 100));
  CHECK(s.leader().last_logged - s.report(2).last_logged == s.view.lag_of(2));
}

TEST_CASE("each problem of a live migration is a finding") {
  scene s;
  s.report(2).mirror = mirror_problem::held;
  CHECK(s.ids() == names{"migration-hold"});
  s.report(2).mirror = mirror_problem::returned;
  CHECK(s.ids() == names{"returned-to-zookeeper"});
  CHECK_FALSE(quorum_serves(s.view));
  s.report(2).mirror = mirror_problem::zookeeper_is_back;
  CHECK(s.ids() == names{"zookeeper-is-back"});
  for (node_id id = 1; id <= 3; ++id) s.report(id).role = node_role::mirror;
  s.report(2).mirror = mirror_problem::not_in_sync;
  s.report(3).mirror = mirror_problem::digest_differs;
  CHECK(s.ids() == names{"mirror-differs", "mirror-not-in-sync"});
  CHECK(s.first().remedies.at(0).command ==
        "troupe status --safe-to-stop=3 --config-file=/etc/troupe/node.conf && touch /var/lib/troupe/recopy && "
        "systemctl restart troupe");
}

TEST_CASE("no remedy starts ZooKeeper for a mirror whose peers have taken over") {
  scene s;
  s.report(2).role = node_role::mirror;
  s.report(2).mirror = mirror_problem::not_in_sync;
  const auto found = diagnose(s.view).back();
  REQUIRE(found.remedies.size() == 1);
  CHECK(found.remedies[0].text.find("keep ZooKeeper stopped") != std::string::npos);
}

TEST_CASE("a mirror may stop while a quorum of the other voters is in sync with ZooKeeper") {
  scene s;
  for (node_id id = 1; id <= 3; ++id) s.report(id).role = node_role::mirror;
  s.report(2).mirror = mirror_problem::not_in_sync;
  CHECK(safe_to_stop(s.view, 2).safe);
  const auto verdict = safe_to_stop(s.view, 1);
  CHECK_FALSE(verdict.safe);
  CHECK(verdict.reason.find("troupe migrate status") != std::string::npos);
}

TEST_CASE("no remedy removes a member while the nodes mirror ZooKeeper") {
  scene s;
  s.stop(2);
  s.report(1).role = node_role::mirror;
  s.report(3).role = node_role::mirror;
  REQUIRE(s.ids() == names{"node-down"});
  const auto found = diagnose(s.view).front();
  for (const auto& remedy : found.remedies) CHECK(remedy.command.find("member remove") == std::string::npos);
}

TEST_CASE("a node that only the viewing node cannot reach is not down") {
  scene s;
  *s.view.find(2) = {.id = 2};
  CHECK(s.ids().empty());
  CHECK(s.view.role_of(2) == node_role::follower);
}

TEST_CASE(
    "a failed restart check is a finding of the node to blame, and refuses only the stop of a node that could not "
    "return") {
  scene s;
  const auto set_result = [&](node_id id, restart_result result) { s.report(id).restart = restart_report{0, result}; };
  const auto cannot_return = [&](node_id id) {
    const auto view = decode_status(encode(ensemble_status{s.view})).view;
    return with_restart_check(safe_to_stop(view, id), view, id).cannot_return;
  };
  SUBCASE("an error in its files") {
    set_result(1, {.error = "jaas.conf: cannot be read"});
    CHECK(s.ids() == names{"cannot-restart"});
    CHECK(s.says("node 1 would not start again: jaas.conf: cannot be read"));
    CHECK(s.first().remedies.at(0).command == "troupe node --check --config-file=/etc/troupe/node.conf");
    CHECK(cannot_return(1));
    CHECK_FALSE(cannot_return(2));
  }
  SUBCASE("all peers refuse a follower") {
    set_result(1, {.refusals = {{2, "unknown ca"}, {3, "unknown ca"}}});
    set_result(2, {.refusals = {{1, "unknown ca"}}});
    set_result(3, {.refusals = {{1, "unknown ca"}}});
    CHECK(s.ids() == names{"cannot-restart"});
    CHECK(s.first().node == 1);
    CHECK(cannot_return(1));
    CHECK_FALSE(cannot_return(2));
    CHECK_FALSE(cannot_return(3));
  }
  SUBCASE("only the leader refuses a follower") {
    set_result(1, {.refusals = {{3, "unknown ca"}}});
    CHECK(s.ids() == names{"cannot-restart"});
    CHECK(cannot_return(1));
  }
}

TEST_CASE("weights decide what is safe to stop, and a voter whose reports have stopped does not count") {
  scene s;
  s.view.members.members[0].weight = 3;
  CHECK_FALSE(safe_to_stop(s.view, 1).safe);
  CHECK(safe_to_stop(s.view, 2).safe);
  s.view.find(1)->report_age_ms = 2001;
  CHECK_FALSE(safe_to_stop(s.view, 2).safe);
}

TEST_CASE("a voter counts for a stop only with a report that it has sent after the question") {
  scene s;
  s.view.find(2)->report_age_ms = 400;
  const auto asked = s.view;
  s.report(3).uptime_ms += 1000;
  s.report(2).uptime_ms += 1000;
  CHECK_FALSE(safe_to_stop(with_fresh_reports(s.view, asked), 1).safe);
  s.report(2).uptime_ms += 500;
  CHECK(safe_to_stop(with_fresh_reports(s.view, asked), 1).safe);
  *s.view.find(2) = {.id = 2};  // disconnected, while the leader still lists it
  CHECK_FALSE(safe_to_stop(with_fresh_reports(s.view, asked), 1).safe);
}

TEST_CASE("a stop that would make the quorum depend on a full disk is not safe, unless writes are refused already") {
  scene s;
  s.report(2).health.disk_space = health::state::critical;
  CHECK_FALSE(safe_to_stop(s.view, 1).safe);
  CHECK(safe_to_stop(s.view, 2).safe);
  s.report(1).health.disk_space = health::state::critical;
  CHECK(safe_to_stop(s.view, 1).safe);
}

TEST_CASE("a remedy restarts a serving node only if that is safe, unless it can never be") {
  CHECK(node_commands(scene().view, 1).safe_restart() ==
        "troupe status --safe-to-stop=1 --config-file=/etc/troupe/node.conf && systemctl restart troupe");
  CHECK(node_commands(scene(2).view, 1).safe_restart() == "systemctl restart troupe");
}

TEST_CASE("a recovery starts from an observer that has more than the voters, and looks at the backups") {
  scene s(4);
  s.view.members.members[1].observer = true;
  s.lose_leader();
  s.stop(3);
  s.stop(4);
  s.report(2).last_logged += 1;
  CHECK(s.first().remedies.back().command == "troupe recover --config-file=/etc/troupe/node.conf");
  s.report(1).repairing = true;  // Only a recovery from the directories reads corrupt data.
  const auto remedies = s.first().remedies;
  const auto& offline = remedies.at(remedies.size() - 2);
  CHECK(offline.text.find("run this for node 2") != std::string::npos);
}

TEST_CASE("a recovery includes the files that nodes have set aside") {
  scene s;
  s.lose_leader();
  s.stop(3);
  s.report(2).last_logged = 0;
  s.report(2).data = voter_data::lost;
  const auto remedies = s.first().remedies;
  CHECK(std::ranges::any_of(remedies, [](const remedy& one) {
    return one.command.find("--data=/var/lib/troupe/damaged-2") != std::string::npos;
  }));
}

TEST_CASE("a file with the former host of a moved node differs from the membership") {
  auto listed = scene().view.members;
  auto actual = listed;
  actual.members[2].address.host = "zoo9";
  CHECK_FALSE(differs_from(listed, actual));
  actual.version = make_zxid(1, 5);
  CHECK(differs_from(listed, actual));
  listed.members[2].address.host = "0.0.0.0";
  CHECK_FALSE(differs_from(listed, actual));
}

TEST_CASE("a file is not outdated while the nodes that a recovery has lost can still get their votes back") {
  const auto listed = scene().view.members;
  auto actual = listed;
  actual.members[2].observer = true;
  CHECK(differs_from(listed, actual));
  actual.identity.wanted_voters = 3;
  CHECK_FALSE(differs_from(listed, actual));
}

TEST_CASE("two voters and an observer are advised to promote it") {
  scene s;
  s.view.members.members[0].observer = true;
  CHECK(s.ids() == names{"no-fault-tolerance"});
  CHECK(s.first().remedies.at(0).command == "troupe member promote 1 --config-file=/etc/troupe/node.conf");
}

TEST_CASE("the advice to add a voter names the memory that it needs") {
  scene s;
  s.view.members.members.erase(s.view.members.members.begin());
  const auto advice = s.first().remedies.at(0);
  CHECK(advice.step.what == action::add_voter);
  CHECK(advice.text.find("`memory`") != std::string::npos);
}

TEST_CASE("weights that make one voter indispensable are named before another voter is advised") {
  scene s;
  s.view.members.members[0].weight = 2;
  CHECK(s.ids() == names{"no-fault-tolerance"});
  CHECK(s.first().remedies.at(0).step.what == action::equalize_votes);
}

TEST_CASE("a node that is known not to run only needs to be started") {
  scene s;
  s.stop(2);
  s.view.find(2)->process = process_state::stopped;
  const auto remedies = s.first().remedies;
  CHECK(remedies.at(0).text == "Start node 2.");
  for (const auto& advice : remedies) CHECK(advice.text.find("hangs") == std::string::npos);
}

TEST_CASE("a node that refuses connections gets no advice about TLS or a hanging process") {
  scene s;
  s.stop(2);
  const auto advises = [&](const char* word) {
    const auto remedies = s.first().remedies;
    return std::ranges::any_of(remedies,
                               [&](const auto& advice) { return advice.text.find(word) != std::string::npos; });
  };
  CHECK_FALSE(advises("TLS"));
  CHECK_FALSE(advises("hangs"));
  s.view.find(2)->cause = connection_cause::other;
  CHECK(advises("TLS"));
  CHECK(advises("hangs"));
}

TEST_CASE("a process that does not answer is restarted, because starting it does nothing") {
  scene s;
  s.stop(2);
  s.view.find(2)->process = process_state::hangs;
  CHECK(s.first().remedies.at(0).command == "systemctl restart troupe");
}

TEST_CASE("the leader is not safe to stop while only the other voters reach a voter whose memory is full") {
  scene s(5);
  s.report(4).health.memory = health::state::critical;
  CHECK(safe_to_stop(s.view, 5).safe);  // New znodes are refused already.
  s.leader().learners.pop_back();
  s.report(4).role = node_role::looking;
  CHECK_FALSE(safe_to_stop(s.view, 5).safe);
  CHECK(safe_to_stop(s.view, 4).safe);
  s.report(4).health.memory = health::state::ok;
  CHECK(safe_to_stop(s.view, 5).safe);
}

TEST_CASE("a stop that would make the quorum depend on a slow disk is not safe") {
  scene s;
  s.report(1).health.disk_speed = health::state::critical;
  CHECK(safe_to_stop(s.view, 3).reason == "the quorum would depend on the slow disk of node 1");
  CHECK(safe_to_stop(s.view, 1).safe);
}

TEST_CASE("a lagging voter is not safe to stop if the quorum would then depend on a full disk") {
  scene s(4);
  s.report(1).health.disk_space = health::state::critical;
  s.leader().learners[1].sync = sync_state::lagging;
  CHECK_FALSE(safe_to_stop(s.view, 2).safe);
}

TEST_CASE("an election that waits for a disk names that disk first") {
  scene s(2);
  s.lose_leader();
  s.report(2).health.disk_speed = health::state::critical;
  CHECK(s.says("the disk of node 2 is slow"));
  CHECK(s.first().remedies.at(0).step == remedy_step{action::repair_disk, {2}});
}

TEST_CASE("a finding that only needs time comes after its possible cause") {
  scene s(5);
  s.leader().learners[0].sync = sync_state::copying;
  s.report(1).role = node_role::looking;
  s.report(1).checkpoint_stalled = true;
  CHECK(s.ids() == names{"checkpoint-stalled", "node-lagging"});
}

TEST_CASE("the upgrade of one of two voters does not wait until that is safe") {
  scene s(2);
  s.report(1).release = "1.10.0";
  CHECK(diagnose(s.view).back().remedies.at(0).command == "systemctl restart troupe");
}

TEST_CASE("each reason for a missing quorum is named, and a remedy that loses data comes last and is never logged") {
  scene s;
  s.lose_leader();
  std::string reason;
  SUBCASE("an election") { reason = "is electing a leader"; }
  SUBCASE("too few voters") {
    s.stop(2);
    s.stop(3);
    reason = "only 1 of 3 voters; node 2 (zoo2:2681) is unreachable: Connection refused; node 3";
    CHECK(s.first().remedies.back().loses_data);
  }
  SUBCASE("a copy") {
    s.stop(3);
    s.report(2).data = voter_data::copied;
    reason = "node 2 runs on a copy";
    CHECK(s.ids() == names{"no-quorum", "voter-waiting"});
    CHECK(s.first().remedies.at(1).command == "rm /var/lib/troupe/log/original && systemctl restart troupe");
  }
  SUBCASE("a snapshot, which only the elected leader can detect") {
    s.stop(3);
    s.report(1).waiting = {discovery_verdict::needs_every_voter, {{2, voter_data::outdated}}};
    reason = "node 2 runs on older data";
  }
  SUBCASE("a wiped majority") {
    s.report(1).waiting = {discovery_verdict::writes_may_be_lost, {{2, voter_data::blank}, {3, voter_data::lost}}};
    reason = "no majority has intact data: node 2 has no data, node 3 has lost its data";
  }
  SUBCASE("a first start") {
    s.stop(3);
    for (node_id id = 1; id <= 2; ++id) {
      s.report(id).data = voter_data::blank;
      s.report(id).last_logged = 0;
    }
    reason = "the first start";
    CHECK(s.ids() == names{"no-quorum"});
    CHECK(s.first().remedies.size() == 1);
  }
  SUBCASE("files that differ") {
    s.report(2).waiting = {discovery_verdict::members_differ, {}};
    reason = "different voters";
  }
  SUBCASE("no bootstrap") {
    s.report(2).waiting = {discovery_verdict::bootstrap_not_allowed, {}};
    reason = "auto-bootstrap is false";
    CHECK(s.first().remedies.at(3).step.what == action::restore);
    CHECK(s.first().remedies.at(4).loses_data);
  }
  SUBCASE("another ensemble") {
    s.report(2).waiting = {discovery_verdict::ensemble_exists, {}};
    reason = "an existing ensemble";
  }
  const auto found = s.first();
  CAPTURE(found.summary);
  CHECK(found.id == "no-quorum");
  CHECK(s.says(reason));
  CHECK(std::ranges::is_sorted(found.remedies, {}, &remedy::loses_data));
  CHECK(log_line(found).find("recover") == std::string::npos);
  CHECK_FALSE(safe_to_stop(s.view, 1).safe);
}

TEST_CASE("nodes that mirror ZooKeeper need no leader") {
  scene s;
  for (node_id id = 1; id <= 3; ++id) s.report(id).role = node_role::mirror;
  CHECK(s.ids().empty());
}

TEST_CASE("a learner that is behind is reported by how far it is") {
  scene s(5);
  SUBCASE("lagging") {
    s.leader().learners[1] = {2, sync_state::lagging, make_zxid(1, 60)};
    CHECK(s.ids() == names{"node-lagging"});
    CHECK(s.says("node 2 is lagging by 40 transactions"));
  }
  SUBCASE("copying") {
    s.leader().learners[1] = {2, sync_state::copying, 0};
    s.report(2).role = node_role::looking;
    CHECK(s.says("is copying"));
    CHECK_FALSE(s.view.lag_of(2).has_value());
    s.leader().learners[1].copied_percent = 42;
    CHECK(s.says("(42 % copied)"));
    s.leader().learners[1] = {2, sync_state::catching_up, make_zxid(1, 60)};
    CHECK(s.says("(transactions left: 40)"));
  }
  SUBCASE("not following") {
    s.report(2).role = node_role::looking;
    CHECK(s.ids() == names{"node-not-serving"});
  }
  SUBCASE("wiped while another voter runs without contact to the leader") {
    s.report(2).role = node_role::looking;
    s.report(2).data = voter_data::blank;
    s.report(4).role = node_role::looking;
    REQUIRE(s.ids() == names{"node-not-serving", "voter-waiting", "no-fault-tolerance"});
    const auto waiting = diagnose(s.view).at(1);
    CHECK(waiting.summary == "node 2 has no data, so it waits for the other voters; missing: node 4");
    CHECK(waiting.remedies.at(0).step == remedy_step{action::check_disk_and_connection, {4}, {{4, 5}}});
    s.leader().learners[1] = {2, sync_state::copying, 0};
    CHECK(std::ranges::count(s.ids(), "voter-waiting") == 0);
  }
  SUBCASE("wiped while another voter is down") {
    s.report(2).role = node_role::looking;
    s.report(2).data = voter_data::blank;
    s.stop(4);
    CHECK(s.ids() == names{"node-down", "voter-waiting", "no-fault-tolerance"});
  }
}

TEST_CASE("a forked node is told to resync, and first to list the members if it has run alone") {
  scene s;
  s.report(2).role = node_role::looking;
  s.leader().learners.pop_back();
  s.leader().forks = {2};
  const auto findings = diagnose(s.view);
  const auto forked = std::ranges::find(findings, "history-forked", &finding::id);
  REQUIRE(forked != findings.end());
  CHECK(forked->node == 2);
  REQUIRE(forked->remedies.size() == 1);
  CHECK(forked->remedies.front().command.find("resync") != std::string::npos);
  CHECK(forked->remedies.front().text.find("first add the members") != std::string::npos);
}

TEST_CASE("disks, memory and certificates are reported for their node, the gravest first") {
  scene s;
  s.report(1).certificate_expires_s = today_s + 30 * day_s;
  s.report(1).warned_certificate_expires_s = today_s + 30 * day_s;
  s.report(1).certificate_warning_from_s = today_s + 1;
  s.report(1).health.disk_speed = health::state::warning;
  CHECK(s.ids().empty());
  s.report(1).certificate_warning_from_s -= 1;
  s.report(1).health.disk_speed = health::state::critical;
  s.report(2).health.memory = health::state::warning;
  s.report(3).health.disk_space = health::state::critical;
  CHECK(s.ids() == names{"disk-low", "disk-slow", "certificate-expiring", "memory-low"});
  CHECK(s.first().node == 3);
  s.report(1).certificate_expires_s = today_s;
  CHECK(s.first().id == "certificate-expiring");
}

TEST_CASE("low memory is explained by its largest parts, and by the top watcher if watches outweigh the tree") {
  scene s;
  s.report(2).health.memory = health::state::warning;
  s.report(2).health.tree.bytes = 5 * mib;
  CHECK_FALSE(s.says("In use"));  // The report has no parts.
  CHECK(s.first().remedies.at(1).text.starts_with("Or delete znodes"));

  s.report(2).watches = 900;
  s.report(2).memory = {30 * mib, 0, 2 * mib, 16 * mib, {"10.0.0.7", 0xabc, 800, 29 * mib}};
  s.report(2) = decode_report(encode(s.report(2)));
  CHECK(s.says("In use: watches 30 MiB, overhead 16 MiB, the tree 5 MiB, buffers 2 MiB."));
  CHECK(s.says("the client at 10.0.0.7 (session 0xabc) take the most, up to 29 MiB; it has 800 of the node's 900"));
  REQUIRE(s.first().remedies.size() == 2);
  CHECK(s.first().remedies.at(1).command.starts_with("troupe limit set ip:10.0.0.7 --watches=COUNT"));

  s.report(2).health.tree.bytes = 40 * mib;
  CHECK(s.says("In use: the tree 40 MiB, watches 30 MiB"));
  CHECK_FALSE(s.says("10.0.0.7"));
  CHECK(s.first().remedies.at(1).text.starts_with("Or delete znodes"));
}

TEST_CASE("a client that has seen a higher zxid is a finding only while no node has that zxid") {
  scene s;
  s.report(2).ahead = {3, {.address = "10.0.0.7", .seen_zxid = make_zxid(1, 101)}};
  s.report(2) = decode_report(encode(s.report(2)));
  CHECK(s.ids() == names{"client-ahead"});
  CHECK(s.says("10.0.0.7 has seen zxid 0x100000065, but the data of the nodes ends at 0x100000064"));
  s.leader().last_logged = make_zxid(1, 101);
  CHECK(s.ids().empty());
}

TEST_CASE("a recent count begins anew after a quiet period") {
  recent_count count;
  CHECK(count.update(2, 1'000) == 2);
  CHECK(count.update(3, 2'000) == 3);
  CHECK(count.update(3, 1'999 + refusal_meter::quiet_ms) == 3);
  CHECK(count.update(3, 2'000 + refusal_meter::quiet_ms) == 0);
  CHECK(count.update(4, 3'000 + refusal_meter::quiet_ms) == 1);
}

TEST_CASE("a low disk gets the remedies for what takes its space, also from the report of a peer") {
  scene s;
  s.report(2).health.disk_space = health::state::critical;
  const auto remedies_for = [&](const disk_usage& usage) {
    s.report(2).low_disk = usage;
    s.report(2) = decode_report(encode(s.report(2)));
    CHECK_FALSE(s.first().remedies.at(0).loses_data);
    std::string text;
    for (const auto& one : s.first().remedies) text += one.text + " " + one.command + "\n";
    return text;
  };
  const auto has = [](const std::string& text, const char* part) { return text.find(part) != std::string::npos; };

  s.report(2).health.disk_free_bytes = 100 * mib;
  auto text = remedies_for({.checkpoint_bytes = 20 * mib, .repository_bytes = 208 * mib, .repository = "/backups"});
  CHECK(s.says("In use: the backup repository /backups 208 MiB, the tree 20 MiB"));
  CHECK(text.starts_with("Move the backup repository /backups"));
  CHECK(text.find("backup now") < text.find("backup prune"));
  CHECK_FALSE(has(text, "znodes"));
  CHECK_FALSE(has(text, "ballast"));

  text = remedies_for({.checkpoint_bytes = 208 * mib, .repository_bytes = 20 * mib, .ballast_bytes = 64 * mib});
  CHECK(has(text, "delete znodes"));
  CHECK(has(text, "rm /var/lib/troupe/ballast"));
  CHECK_FALSE(has(text, "prune"));

  text = remedies_for({.checkpoint_bytes = 20 * mib, .other_bytes = 9000 * mib});
  CHECK(text.starts_with("Delete other files"));
  CHECK_FALSE(has(text, "znodes"));
  CHECK(has(remedies_for({.set_aside_bytes = 900 * mib, .other_bytes = 9000 * mib}), "/var/lib/troupe/damaged"));
}

TEST_CASE("a new base backup is offered only if the tree and the log after the checkpoint fit on the disk") {
  scene s;
  auto& report = s.report(2);
  report.health = {.disk_space = health::state::critical, .disk_free_bytes = 250 * mib, .tree = {300 * mib}};
  report.last_logged = make_zxid(1, 1000);
  report.low_disk = disk_usage{.checkpoint_bytes = 300 * mib, .repository_bytes = 900 * mib, .repository = "/backups"};
  const auto offers = [&](const char* command) {
    report = decode_report(encode(report));
    return std::ranges::any_of(s.first().remedies,
                               [&](const remedy& one) { return one.command.find(command) != std::string::npos; });
  };
  CHECK_FALSE(offers("backup now"));
  CHECK_FALSE(offers("backup prune"));
  report.health.disk_free_bytes = 320 * mib;
  CHECK_FALSE(offers("backup now"));
  report.low_disk->checkpoint_zxid = report.last_logged - 1;
  CHECK(offers("backup now"));
  report.low_disk->checkpoint_zxid = report.last_logged - 100;
  CHECK_FALSE(offers("backup now"));
}

TEST_CASE("a node that has exited on a read-only disk needs a repair of that disk, and not a check of the network") {
  scene s;
  s.stop(2);
  s.view.find(2)->cause = connection_cause::other;
  s.view.find(2)->disk = full_disk{.is_read_only = true};
  CHECK(s.ids() == names{"disk-read-only", "node-down", "no-fault-tolerance"});
  for (const auto& found : diagnose(s.view)) {
    CHECK(found.remedies.size() == 1);
    CHECK(found.remedies.at(0).step == remedy_step{action::repair_disk, {2}});
  }
}

TEST_CASE("a node that has exited on a full disk needs room, and not a check of the network") {
  scene s;
  s.stop(2);
  s.view.find(2)->cause = connection_cause::other;
  s.view.find(2)->disk = full_disk{{.disk_space = health::state::critical}};
  CHECK(s.ids() == names{"disk-low", "node-down", "no-fault-tolerance"});
  CHECK(s.says("0 MiB are free, and the node does not run"));
  for (const auto& found : diagnose(s.view)) {
    CHECK(found.remedies.size() == 1);
    CHECK(found.remedies.at(0).step == remedy_step{action::free_disk_space, {2}});
  }
}

TEST_CASE("nodes that have stopped serving on full disks need room, and no restart, recovery or deletes") {
  scene s;
  const auto fill_disk = [&](node_id id) {
    auto& report = s.report(id);
    report.role = node_role::looking;
    report.health.disk_space = health::state::critical;
    report.health.shortage.stops_serving = true;
    report.low_disk = disk_usage{.checkpoint_bytes = 100 * mib};
    report = decode_report(encode(report));
    std::erase_if(s.leader().learners, [&](const auto& one) { return one.id == id; });
  };
  fill_disk(1);
  CHECK(s.ids() == names{"disk-low", "node-not-serving", "no-fault-tolerance"});
  CHECK(s.first().remedies.at(0).text == "Enlarge the disk.");
  CHECK(diagnose(s.view).at(1).remedies.size() == 1);
  CHECK(diagnose(s.view).at(1).remedies.at(0).step == remedy_step{action::free_disk_space, {1}});
  fill_disk(2);
  s.lose_leader();
  CHECK(s.ids() == names{"no-quorum", "disk-low", "disk-low"});
  CHECK(s.says("the disk is full on nodes 1 and 2"));
  CHECK(s.first().remedies.size() == 1);
  CHECK(s.first().remedies.at(0).step == remedy_step{action::free_disk_space, {1, 2}});
}

TEST_CASE("a certificate draws a warning from the time that its node reports, and is critical once it has expired") {
  scene s;
  auto& report = s.report(1);
  report.certificate_expires_s = today_s + day_s;
  report.warned_certificate_expires_s = today_s + 20 * day_s;  // a CA, which lives longer
  report.certificate_warning_from_s = today_s + 1;
  CHECK(s.ids().empty());
  report.certificate_warning_from_s = today_s;
  CHECK(s.first().level == severity::warning);
  CHECK(s.first().summary == "a certificate of node 1 expires in 20 days");
  report.certificate_expires_s = today_s;
  CHECK(s.first().level == severity::critical);
}

TEST_CASE("an expired CA that the node does not need is named, and is a warning only if it was used") {
  scene s;
  auto& tls = s.report(1).tls;
  tls.other_ca = "the CA certificate 'CN=old' in ca.pem";
  tls.other_ca_expires_s = today_s - day_s;
  CHECK(s.ids() == names{"ca-expiring"});
  CHECK(s.first().level == severity::info);
  CHECK(s.first().summary.find("'CN=old' in ca.pem, which expired") != std::string::npos);
  tls.other_ca_was_used = true;
  CHECK(s.first().level == severity::warning);
}

TEST_CASE("a member that is down is reported if the tree fills its memory") {
  scene s;
  s.stop(2);
  s.leader().memories.list = {{1, 4000 * mib}, {2, 1000 * mib}, {3, 4000 * mib}};
  s.leader().health = {.memory_limit_bytes = 4000 * mib, .tree = {700 * mib}};
  CHECK(s.ids() == names{"node-down", "no-fault-tolerance"});
  s.leader().health.tree.bytes = 873 * mib;
  s.view = decode_status(encode(ensemble_status{s.view})).view;
  SUBCASE("a voter") {
    CHECK(s.says("node 2 is down, and would use 901 MiB of its 1000 MiB of memory, so new znodes are refused"));
  }
  SUBCASE("an observer") {
    s.view.members.members.at(1).observer = true;
    CHECK(s.ids() == names{"node-down", "no-fault-tolerance", "memory-low"});
  }
  CHECK(s.first().remedies.at(0).step == remedy_step{action::raise_memory, {2}});
  CHECK(s.first().remedies.at(0).command == "systemctl start troupe");
}

TEST_CASE("the remedy for low memory restarts a node that hangs, and first starts a voter that the restart needs") {
  scene s;
  s.stop(2);
  s.report(1).health.memory = health::state::critical;
  CHECK(s.first().remedies.at(0).step == remedy_step{action::start_nodes, {2}});
  CHECK(s.first().remedies.at(1).step == remedy_step{action::raise_memory, {1}});
  s.report(1).health = {};
  s.view.find(2)->process = process_state::hangs;
  s.leader().memories.list = {{2, 1000 * mib}};
  s.leader().health = {.memory_limit_bytes = 4000 * mib, .tree = {873 * mib}};
  CHECK(s.first().remedies.at(0).command == node_commands(s.view, 2).forced_restart());
}

TEST_CASE("refused requests are reported with the limiting node, until their cause is gone") {
  constexpr auto quiet_ms = refusal_meter::quiet_ms;
  scene s;
  for (node_id id = 1; id <= 3; ++id) {
    s.report(id).health = {.memory_used_bytes = 20 * mib, .memory_limit_bytes = (id == 2 ? 256 : 1024) * mib};
    s.report(1).memories.report(id, s.report(id).health.memory_limit_bytes, 1);
  }
  s.stop(2);
  refusal_meter meter;
  const auto count_at = [&](std::int64_t now_ms) { return meter.update(2, {s.view, diagnose(s.view)}, now_ms).count; };
  s.report(1).refused = meter.update(2, {s.view}, quiet_ms);
  const auto found = diagnose(decode_status(encode(ensemble_status{s.view})).view).back();
  CHECK(found.summary ==
        "node 1 has recently refused 2 requests for lack of memory; node 2 had the least free memory, 240 MiB of 256 "
        "MiB");
  CHECK(found.remedies.at(0).step == remedy_step{action::raise_memory, {2}});
  auto now_ms = 2 * quiet_ms - 1;
  CHECK(count_at(now_ms) == 2);
  SUBCASE("a minute passes") { ++now_ms; }
  SUBCASE("the node has more memory") { s.report(1).memories.report(2, 1024 * mib, 1); }
  SUBCASE("the node is removed") { s.view.nodes.erase(s.view.nodes.begin() + 1); }
  SUBCASE("another finding says that memory is full") { s.report(3).health.memory = health::state::critical; }
  CHECK(count_at(now_ms) == 0);
}

TEST_CASE("an optional peer secret is reported only once all members have a secret") {
  scene s;
  s.report(1).peer_secret = secret_use::optional;
  s.report(2).peer_secret = secret_use::required;
  for (const auto lacking : {secret_use::unknown, secret_use::none}) {
    s.report(3).peer_secret = lacking;
    CHECK(s.ids().empty());
  }
  s.report(3).peer_secret = secret_use::required;
  CHECK(s.ids() == names{"peer-secret-optional"});
}

TEST_CASE("an outdated file, a stranger and a held feature level are reported") {
  scene s;
  s.report(1).members_file_differs = true;
  s.report(2).max_level = 4;
  s.report(2).ensemble_level = 4;
  s.view.nodes.push_back({.id = 9, .connected = true});
  CHECK(s.ids() == names{"members-differ", "feature-level-held", "not-a-member"});
  CHECK(s.first().remedies.at(0).text.find("{id = 3, address = \"zoo3:2681\"}]") != std::string::npos);
}

TEST_CASE("a level that all members could leave is advice, and a warning after a week without a restart") {
  scene s;
  for (node_id id = 1; id <= 3; ++id) {
    s.report(id).known_level = known_level;
    s.report(id).ensemble_level = base_level;
    s.report(id).uptime_ms = 7 * day_s * 1000;
  }
  CHECK(s.ids() == names{"feature-level-not-raised"});
  CHECK(s.first().level == severity::warning);
  CHECK(s.first().remedies.at(0).command == "troupe raise-feature-level --config-file=/etc/troupe/node.conf");
  --s.report(2).uptime_ms;
  CHECK(s.first().level == severity::info);
  SUBCASE("not beside a limit") { s.report(2).max_level = base_level; }
  SUBCASE("not beside the release before") { s.report(2).known_level = base_level; }
  SUBCASE("not while a member is down") { s.stop(2); }
  CHECK_FALSE(std::ranges::contains(s.ids(), "feature-level-not-raised"));
}

TEST_CASE("mixed releases name an old node that does not lead") {
  scene s;
  SUBCASE("by version") {
    s.report(1).release = "1.10.0";
    CHECK(s.first().remedies.at(0).command.starts_with("troupe status --safe-to-stop=2 "));
  }
  SUBCASE("the release before is a warning") {
    s.report(2).release = "0.11.0";
    CHECK(s.first().level == severity::warning);
  }
  CHECK(s.ids() == names{"mixed-releases"});
}

TEST_CASE("a restore drill is not told to configure backups") {
  scene s;
  for (node_id id = 1; id <= 3; ++id) s.report(id).backups.reset();
  s.report(2).deployed.is_drill = true;
  CHECK(s.ids().empty());
}

TEST_CASE("backups that are missing, late, failing or have a gap are reported") {
  scene s;
  std::string expected;
  SUBCASE("not configured") {
    for (node_id id = 1; id <= 3; ++id) s.report(id).backups.reset();
    expected = "backup-not-configured";
  }
  SUBCASE("absent") {
    s.backups().late = true;
    expected = "backup-absent";
  }
  SUBCASE("late") {
    s.backups().late = true;
    s.backups().archive.base_name = "1-1";
    expected = "backup-late";
  }
  SUBCASE("unavailable") {
    s.backups().archive.unavailable = true;
    expected = "backup-failing";
  }
  SUBCASE("a failed restore test") {
    s.backups().archive.failed_verifications = 1;
    expected = "backup-failing";
  }
  SUBCASE("a gap") {
    s.backups().archive.gaps = 1;
    expected = "backup-gap";
  }
  CHECK(s.ids() == names{expected});
}

TEST_CASE("an observer that is down is started before it is given a vote") {
  scene s;
  s.view.members.members[1].observer = true;
  CHECK(s.first().remedies.at(0).step.what == action::promote_observer);
  s.stop(2);
  for (const auto& found : diagnose(s.view)) CHECK(found.remedies.at(0).step.what != action::promote_observer);
}

TEST_CASE("a long checkpoint shows its progress until it stalls") {
  scene s;
  s.report(1).checkpoint_percent = 40;
  CHECK(s.ids() == names{"checkpoint-running"});
  CHECK(s.first().level == severity::info);
  CHECK(s.says("node 1 is writing its checkpoint: 40 % done"));
  s.report(1).checkpoint_stalled = true;
  CHECK(s.ids() == names{"checkpoint-stalled"});
}

TEST_CASE("a pod is not told to read the kernel log") {
  scene s;
  s.view.find(1)->deployed = deployment{.started_by = deployment::kind::kubernetes, .name = "prod/troupe-0"};
  s.report(1).checkpoint_stalled = true;
  CHECK(s.first().remedies.at(0).command == "kubectl describe pod -n prod troupe-0");
}

TEST_CASE("commands fit the deployment, and quote what a peer has reported") {
  scene s;
  auto& deployed = s.view.find(2)->deployed.value();
  deployed = {deployment::kind::kubernetes, "troupe-1", "/etc/a b'; x", false, "/data", 1, {}};
  CHECK(node_commands(s.view, 2).reload() == "kubectl exec troupe-1 -- sh -c 'kill -HUP 1'");
  deployed.name = "prod/troupe-1";
  CHECK(node_commands(s.view, 2).reload() == "kubectl exec -n prod troupe-1 -- sh -c 'kill -HUP 1'");
  CHECK(node_commands(s.view, 2).restart() == "kubectl delete pod -n prod troupe-1");
  s.view.find(1)->deployed.reset();
  CHECK(node_commands(s.view, 1).start() == "kubectl describe pod -n prod troupe-0");
  deployed.started_by = deployment::kind::foreground;
  deployed.pid = 2;
  deployed.name = "/my data";
  CHECK(node_commands(s.view, 2).start() == "troupe node --as-started='/my data'");
  CHECK(node_commands(s.view, 2).for_node("backup list") == "troupe backup list --as-started='/my data'");
  deployed.name.clear();
  CHECK(node_commands(s.view, 2).start() == "troupe node --config-file='/etc/a b'\\''; x' <ITS-OTHER-FLAGS>");
}

TEST_CASE("no command for a container ends the shell that runs it") {
  scene s;
  auto& deployed = s.view.find(1)->deployed.value();
  deployed = {
      .name = "/data", .config_file = "/data/troupe-zoo.cfg", .data_dir = "/data", .pid = 7, .container = "c0ffee"};
  const node_commands node(s.view, 1);
  CHECK(node.restart() == "docker restart c0ffee");
  CHECK(node.forced_restart() == node.restart());
  CHECK(node.reload() == "docker exec c0ffee sh -c 'kill -HUP 7'");
  CHECK(node.for_node_with_input("recover") == "docker exec -it c0ffee troupe recover --as-started=/data");
  CHECK(node.while_stopped("touch a") ==
        "docker stop c0ffee && docker run --rm --volumes-from c0ffee $(docker inspect -f '--user={{.Config.User}} "
        "{{.Image}}' c0ffee) sh -c 'touch a' && docker start c0ffee");
  CHECK(node.edit_note().starts_with(" This container has no file to edit"));
  s.view.find(2)->deployed.reset();
  CHECK(node_commands(s.view, 2).start() == "docker start CONTAINER");
  // A node that has not found the id of its container.
  deployed = {.name = "/data", .pid = 1};
  CHECK(node_commands(s.view, 1).restart() == "docker restart CONTAINER");
}

TEST_CASE("the tracker logs a finding once it lasts, repeats it rarely, and keeps its age") {
  scene s;
  tracker node("troupe");
  local_state local{s.report(1), s.view.members, {}};
  const auto lines_between = [&](std::int64_t from_ms, std::int64_t to_ms) {
    std::size_t lines = 0;
    for (auto now_ms = from_ms; now_ms < to_ms; now_ms += 500)
      for (const auto& notice : node.update(local, now_ms, now_ms).log) lines += notice.about.id == "no-quorum" ? 1 : 0;
    return lines;
  };
  local.own.role = node_role::looking;
  CHECK(lines_between(1'000, 6'000) == 0);
  CHECK(lines_between(6'000, 66'000) == 1);
  CHECK(lines_between(66'000, 67'000) == 1);
  CHECK(node.update(local, 67'000, 67'000).status.findings.at(0).since_ms == 1'000);
  local.own.role = node_role::follower;
  CHECK(lines_between(67'500, 72'000) == 0);
  CHECK(lines_between(72'000, 200'000) == 1);
}

TEST_CASE("the tracker does not log a finding as resolved while a graver failure hides it") {
  scene s;
  s.report(2).health.disk_space = health::state::warning;
  tracker node("troupe");
  local_state local{s.report(1), s.view.members, {{.id = 2, .connected = true}, {.id = 3, .connected = true}}};
  std::int64_t now_ms = 0;
  const auto resolved_soon = [&] {
    names resolved;
    for (int i = 0; i < 30; ++i) {
      now_ms += 500;
      node.on_report(2, s.report(2), now_ms);
      for (const auto& notice : node.update(local, now_ms, now_ms).log)
        if (notice.what == tracker::notice::kind::resolved) resolved.push_back(notice.about.id);
    }
    return resolved;
  };
  CHECK(resolved_soon().empty());
  local.contacts[0].connected = false;
  CHECK(resolved_soon().empty());
  local.own.role = node_role::looking;
  CHECK(resolved_soon().empty());
  local.own.role = node_role::follower;
  local.contacts[0].connected = true;
  s.report(2).health.disk_space = health::state::ok;
  CHECK(resolved_soon() == names{"disk-low", "no-fault-tolerance", "no-quorum", "node-down"});
}

TEST_CASE("the tracker forgets the report of a peer that has disconnected, but not how to start it") {
  scene s;
  tracker node("troupe");
  local_state local{s.report(1), s.view.members, {{.id = 2, .connected = true}}};
  node.on_report(2, s.report(2), 0);
  CHECK(node.update(local, 300, 1).status.view.find(2)->report_age_ms == 300);
  local.contacts[0].connected = false;
  const auto view = node.update(local, 400, 2).status.view;
  CHECK(view.report_of(2) == nullptr);
  CHECK(view.find(2)->deployed.value().pid == 0);
  CHECK(view.find(2)->changed_ms == 2);
}

TEST_CASE("rates cover the last seconds, and survive a reset of the counters") {
  rate_meter meter;
  meter.update({}, 0);
  const auto rates = meter.update({.reads = 300, .read_us = 600, .fsyncs = 2, .fsync_us = 800}, 3'000);
  CHECK(rates.requests_per_s == 100);
  CHECK(rates.latency_us == 2);
  CHECK(rates.fsync_us == 400);
  meter.update({}, 4'000);
  CHECK(meter.update({.reads = 7}, 5'000).requests_per_s == 7);
}

TEST_CASE("a decoded status has the same findings, and a malformed report is rejected") {
  scene s;
  s.lose_leader();
  s.stop(3);
  s.report(1).waiting = {discovery_verdict::needs_every_voter, {{2, voter_data::outdated}}};
  s.report(2).health.disk_space = health::state::warning;
  s.backups().archive.gaps = 2;
  const ensemble_status sent{s.view, diagnose(s.view)};
  auto received = decode_status(encode(sent));
  CHECK(encode(received).view() == encode(sent).view());
  received.view.now_ms += 1000;
  const auto again = diagnose(received.view, received.findings);
  REQUIRE(again.size() == sent.findings.size());
  for (std::size_t i = 0; i < again.size(); ++i) {
    CHECK(log_line(again[i]) == log_line(sent.findings[i]));
    CHECK(again[i].since_ms == s.view.now_ms);
  }
  CHECK_THROWS(decode_report(shared_bytes::copy_of(std::string(64, '\xff'))));
  s.report(1).learners.resize(256);
  CHECK_THROWS(decode_report(encode(s.report(1))));
}

}  // namespace troupe::status
