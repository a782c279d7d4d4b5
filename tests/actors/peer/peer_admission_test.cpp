/// Whom a node admits at its peer port, by instance id and by ancestry.

#include <doctest/doctest.h>

#include "actors/peer/peer_rules.hpp"
#include "schema/flat_message.hpp"
#include "schema/link.capnp.h"

using namespace troupe;

namespace {

peer::options admitting_node(node_id self, zab::instance_id instance) {
  peer::options result;
  result.self = self;
  result.ensemble = "e";
  result.members = {{1, "", 1}, {2, "", 1}};
  result.instance = instance;
  return result;
}

peer::hello_result hello_from(const peer::options& dialer, const peer::options& acceptor) {
  return peer::check_hello(acceptor, peer::make_hello(dialer, acceptor.self));
}

bool dial_succeeds(peer::peer_rules& dialer, peer::peer_rules& acceptor, const std::string& host = "") {
  const auto id = acceptor.settings().self;
  peer::handshake ours{.dialed = id, .dialed_at = {id, host, 1}};
  peer::handshake theirs;
  const auto heard = acceptor.on_hello(theirs, dialer.first_hello(ours), 0);
  return heard.reply && dialer.on_hello(ours, heard.reply->body, 0).error.empty() && heard.error.empty();
}

}  // namespace

TEST_CASE("another directory of a member is accepted once it has answered at the member's address") {
  auto own = admitting_node(1, 10);
  own.instances = {{{2, 21}}, {20}};
  own.members.back().host = "present";
  own.configured = {{2, "in-file", 1}};
  for (const zab::instance_id instance : {20, 21, 22}) {
    peer::peer_rules member(own, 0);
    peer::peer_rules other(admitting_node(2, instance), 0);
    CHECK(dial_succeeds(other, member) == (instance == 21));
    CHECK(member.dials().should_dial(2, 0) == (instance == 22));
    CHECK(dial_succeeds(member, other, "in-file") == (instance != 20));
    CHECK(dial_succeeds(member, other, "present"));
    CHECK(dial_succeeds(other, member));
  }
}

TEST_CASE("a replaced machine stays out after its id has been removed from the members") {
  auto own = admitting_node(1, 10);
  own.ensemble_level = known_level;
  own.members.pop_back();
  own.instances = {{}, {20}};
  for (const zab::instance_id instance : {20, 22}) {
    peer::peer_rules member(own, 0);
    peer::peer_rules other(admitting_node(2, instance), 0);
    CHECK(dial_succeeds(other, member) == (instance == 22));
  }
}

TEST_CASE("only the bound instance takes the connection from another instance of its node") {
  auto member = admitting_node(1, 10);
  member.instances.bind({2, 21});
  const auto replaces = [&](zab::instance_id newcomer, zab::instance_id connected) {
    return peer::replaces_connection(member, hello_from(admitting_node(2, newcomer), member), connected, true);
  };
  CHECK(replaces(21, 21));
  CHECK(replaces(21, 22));
  CHECK_FALSE(replaces(22, 21));
  CHECK_FALSE(replaces(22, 23));
}

namespace {

/// Node 1 of five voters has no data.
struct empty_node {
  static peer::options member(node_id id, const std::string& mark, const zab::history_identity& history) {
    auto own = admitting_node(id, 10 * zab::instance_id{id});
    zab::membership five;
    for (node_id one = 1; one <= 5; ++one) five.members.push_back({.id = one, .address = {"", 1}});
    peer::take_membership(own, five);
    own.mark = mark;
    own.history = history;
    own.fresh = id == 1;
    return own;
  }
  static peer::options serving(node_id id, const std::string& mark, const zab::history_identity& history) {
    auto own = member(id, mark, history);
    own.ensemble_id = history.id;
    return own;
  }

  /// Returns the mark that the node has afterwards.
  std::string dial(const peer::options& answering) {
    peer::peer_rules acceptor(answering, 0);
    peer::handshake ours{.dialed = answering.self, .dialed_at = {answering.self, "", 1}};
    peer::handshake theirs;
    const auto answer = acceptor.on_hello(theirs, rules.first_hello(ours), 0).reply.value().body;
    if (rules.on_hello(ours, answer, 0).error.empty()) rules.joins(ours);
    return rules.settings().mark;
  }
  std::string be_called_by(const peer::options& caller) {
    peer::handshake ours;
    if (rules.on_hello(ours, peer::make_hello(caller, 1, known_level), 0).error.empty()) rules.joins(ours);
    return rules.settings().mark;
  }

  peer::peer_rules rules{member(1, "", {}), 0};
  zab::history_identity original{0xa};
  zab::history_identity restored = original.child(0xb, 7);
};

}  // namespace

TEST_CASE_FIXTURE(empty_node, "a node without data ends up with the later of two recovered ensembles") {
  const auto earlier = member(2, "first", restored);
  const auto later = member(3, "second", restored.child(0xc, 9));
  CHECK(dial(earlier) == "first");
  CHECK(dial(later) == "second");
  CHECK(dial(earlier) == "second");
  CHECK(rules.settings().history == later.history);
  CHECK(hello_from(earlier, later).error.find("That node has the data from before the restore") != std::string::npos);
  CHECK(hello_from(later, earlier).error.find("This node has the data from before the restore") != std::string::npos);
}

TEST_CASE_FIXTURE(empty_node, "a node without data joins a listed caller only after an answer at a member's address") {
  CHECK(be_called_by(serving(2, "drill:b", restored)).empty());
  CHECK(rules.dials().should_dial(2, 0));
  CHECK(be_called_by(serving(2, "b", restored)).empty());
  SUBCASE("it answers") { CHECK(dial(serving(2, "b", restored)) == "b"); }
  SUBCASE("it was added after the file was written") { CHECK(be_called_by(serving(6, "b", restored)) == "b"); }
}

TEST_CASE_FIXTURE(empty_node,
                  "a node without data leaves a restored node for the quorum, and that only for its successor") {
  CHECK(dial(member(5, "b", restored)) == "b");
  CHECK(dial(serving(2, "", original)) == "b");
  CHECK(dial(serving(3, "", original)) == "b");
  CHECK(dial(serving(4, "", original)).empty());
  CHECK(dial(member(5, "b", restored)).empty());
  CHECK(dial(serving(5, "drill:b", restored)).empty());
  CHECK(dial(serving(5, "b", restored)) == "b");
  CHECK(dial(serving(2, "", original)) == "b");
}

TEST_CASE_FIXTURE(empty_node, "a node without data accepts an added member that has forgotten the feature level") {
  const auto hello = peer::make_hello(serving(6, "", original), 1, first_level);
  CHECK(peer::check_hello(rules.settings(), hello, first_level).error.empty());
}

TEST_CASE("a peer that does not know the base level is refused, even if the ensemble is still below that level") {
  auto old = admitting_node(2, 20);
  const auto refusal = [&] { return peer::check_hello(admitting_node(1, 10), peer::make_hello(old, 1)).error; };
  CHECK(refusal().empty());
  old.release.known = base_level - 1;
  CHECK(refusal().starts_with("node 2 runs a release of Troupe before 0.11.0"));
}

TEST_CASE("a peer that names no release is refused") {
  wire::flat_message hello(peer::make_hello(admitting_node(2, 20), 1));
  capnp::MallocMessageBuilder copy;
  copy.setRoot(hello.get<wire::Hello>());
  copy.getRoot<wire::Hello>().disownRelease();
  const auto result = peer::check_hello(admitting_node(1, 10), wire::flatten(copy));
  CHECK(result.peer_too_old);
  CHECK(result.error.starts_with("node 2 runs a release of Troupe before 0.11.0"));
}

TEST_CASE("a recovered ensemble reaches a node that has bootstrapped itself, which keeps its own mark") {
  auto recovered = admitting_node(2, 20);
  recovered.mark = "recovered";
  recovered.ensemble_id = 0xa;
  auto stray = admitting_node(1, 10);
  CHECK_FALSE(hello_from(recovered, stray).error.empty());
  stray.provisional = true;
  const auto heard = hello_from(recovered, stray);
  CHECK(heard.error.empty());
  CHECK_FALSE(peer::join_history(stray, heard));
  CHECK(peer::check_hello(recovered, peer::answer_hello(stray, heard, first_level)).error.empty());
}

TEST_CASE("a node is fenced only by a serving successor that answers at a member's address with the secret") {
  auto old = admitting_node(1, 10);
  old.ensemble_id = 0xa;
  old.history = {0xa};
  old.secret = "ours";
  node_id stored = 0;
  old.store_fence = [&](std::uint64_t, node_id recovered) { stored = recovered; };
  auto next = admitting_node(2, 20);
  next.mark = "recovered";
  next.ensemble_id = 0xb;
  next.history = old.history.child(0xb, 7);
  next.secret = old.secret;
  peer::handshake ours{.dialed = 2, .dialed_at = old.members.back()};
  bool fences = false;
  bool has_called = false;
  SUBCASE("recovered") { fences = true; }
  SUBCASE("a drill") { next.mark = "drill:recovered"; }
  SUBCASE("a clone") { ours.dialed_at.host = "staging"; }
  SUBCASE("without a quorum") { next.ensemble_id = 0; }
  SUBCASE("unrelated") { next.history = {0xb}; }
  SUBCASE("another secret") { next.secret = "theirs"; }
  SUBCASE("this node has bootstrapped without that member, and has no id") {
    old.ensemble_id = 0;
    old.history = {};
    has_called = true;
    SUBCASE("recovered") { fences = true; }
    SUBCASE("the other ensemble does not list this node") { has_called = false; }
    SUBCASE("a drill") { next.mark = "drill:recovered"; }
    SUBCASE("without a quorum") { next.ensemble_id = 0; }
    SUBCASE("this node has restored data") { old.mark = "restored"; }
  }
  peer::peer_rules dialer(old, 0);
  peer::peer_rules acceptor(next, 0);
  peer::handshake call{.dialed = 1};
  peer::handshake answer;
  if (has_called) dialer.on_hello(answer, acceptor.first_hello(call), 0);
  peer::handshake theirs;
  dialer.on_hello(ours, acceptor.on_hello(theirs, dialer.first_hello(ours), 0).reply.value().body, 0);
  CHECK(dialer.is_fenced_by(ours, 0) == fences);
  CHECK(stored == (fences ? 2 : 0));
}

TEST_CASE("a followed file admits a successor at its new address, but no retired directory at an old one") {
  zab::membership now{{{.id = 1, .address = {"", 1}}, {.id = 2, .address = {"in-file", 1}}}, {}, 7};
  now.from_file = true;
  now.recorded = now.members;
  now.recorded[1].address.host = "in-log";
  now.committed_instances = {{{1, 10}, {2, 20}}, {22}};
  peer::peer_rules node(admitting_node(1, 10), 0);
  node.on_members(now, 0);
  peer::peer_rules successor(admitting_node(2, 24), 0);
  peer::peer_rules retired(admitting_node(2, 22), 0);
  CHECK(dial_succeeds(node, successor, "in-file"));
  CHECK_FALSE(dial_succeeds(node, retired, "in-file"));
}

namespace {

/// Node 1 follows its file. Machines call it as node 2, which that file has at the host "old".
struct called_voter {
  called_voter() {
    for (node_id id = 1; id <= 3; ++id) now.members.push_back({.id = id, .address = {"old", 1}});
    now.from_file = true;
    now.committed_instances = {{{1, 10}, {2, bound}}, {retired}};
  }
  peer::options settings() {
    auto own = admitting_node(1, 10);
    own.ask_file = [this](const peer::member&) { ++readings; };
    return own;
  }
  bool admits(zab::instance_id instance, std::int64_t now_ms = 0) {
    rules.on_members(now, now_ms);
    caller.instance = instance;
    return rules.on_hello(call, peer::make_hello(caller, 1), now_ms).error.empty();
  }

  static constexpr auto bound = zab::make_instance(5, false);
  static constexpr auto retired = zab::make_instance(6, false);
  static constexpr auto empty = zab::make_instance(7, false);
  static constexpr auto copy = zab::make_instance(8, true);
  zab::membership now;
  int readings = 0;
  peer::options caller = admitting_node(2, 0);
  peer::handshake call{.peer_address = "127.0.0.9:40000"};
  peer::peer_rules rules{settings(), 0};
};

}  // namespace

TEST_CASE_FIXTURE(called_voter, "an empty caller takes the place of a disconnected voter from any address") {
  CHECK(admits(empty));
  CHECK_FALSE(admits(copy));
  CHECK_FALSE(admits(retired));
  SUBCASE("unless the files are not followed") { now.from_file = false; }
  SUBCASE("unless the voters are two halves") { now.members.back().observer = true; }
  SUBCASE("unless their weights are two halves") { now.members.back().weight = 2; }
  SUBCASE("unless it has served standalone") { caller.history = {0xb}; }
  SUBCASE("unless the voter is connected") {
    REQUIRE(admits(bound));
    rules.on_connected(call);
  }
  CHECK_FALSE(admits(empty));
}

TEST_CASE_FIXTURE(called_voter,
                  "a copy or a retired directory is compared with the file on disk, which is never dialed") {
  CHECK_FALSE(admits(copy));
  rules.on_edited_host({2, "staging", {"127.0.0.8"}}, 0);
  CHECK_FALSE(admits(copy));
  CHECK_FALSE(admits(retired));
  CHECK(readings == 1);
  rules.on_edited_host({2, "new", {"127.0.0.9"}}, 0);
  CHECK(admits(copy));
  CHECK(admits(retired));
  CHECK(rules.dials().next_address(2, 0).host == "old");
  CHECK_FALSE(admits(copy, 60'000));
  CHECK(readings == 2);
}

TEST_CASE_FIXTURE(called_voter, "the file on disk does not admit a quorum of retired directories") {
  now.committed_instances.bound.push_back({3, 30});
  rules.on_edited_host({2, "new", {"127.0.0.9"}}, 0);
  rules.on_edited_host({3, "new", {"127.0.0.9"}}, 0);
  CHECK(admits(retired));
  caller.self = 3;
  CHECK_FALSE(admits(retired));
  caller.self = 2;
  CHECK(admits(bound));
  caller.self = 3;
  CHECK(admits(retired));
}

TEST_CASE_FIXTURE(called_voter, "the certificate of a successor must be for a host that the file gives the member") {
  call.is_certificate_for = [](const std::string& host) { return host == "new"; };
  CHECK_FALSE(admits(empty));
  CHECK(readings == 1);
  rules.on_edited_host({2, "new", {}}, 0);
  CHECK(admits(empty));
}

namespace {

/// Whether the machine that answers a dial of node 2 gets the connection.
bool answers_dial(called_voter& voter, zab::instance_id instance) {
  peer::peer_rules machine(admitting_node(2, instance), 0);
  peer::handshake ours{.dialed = 2, .dialed_at = {2, "old", 1}};
  peer::handshake theirs;
  const auto heard = machine.on_hello(theirs, voter.rules.first_hello(ours), 0);
  const bool is_accepted = voter.rules.on_hello(ours, heard.reply.value().body, 0).error.empty();
  if (is_accepted) voter.rules.on_connected(ours);
  CHECK(theirs.said.is_probe == (instance == called_voter::bound));
  return is_accepted;
}

}  // namespace

TEST_CASE_FIXTURE(called_voter, "the machine at the address in the file takes the place of a bound caller") {
  REQUIRE(admits(bound));
  rules.on_connected(call);
  peer::handshake third;
  third.said.from = 3;
  rules.on_connected(third);
  REQUIRE(rules.doubts_address(2));
  CHECK(rules.on_probe_ended(2, 0) == "127.0.0.9");
  SUBCASE("it is the caller itself, which keeps its connection") {
    CHECK_FALSE(answers_dial(*this, bound));
    CHECK_FALSE(rules.doubts_address(2));
  }
  SUBCASE("it is the directory that the caller has retired") {
    CHECK(answers_dial(*this, retired));
    CHECK_FALSE(admits(bound));
  }
  SUBCASE("unless the quorum needs the caller") {
    rules.on_connection_lost(3, 0, 0);
    CHECK_FALSE(answers_dial(*this, retired));
  }
  SUBCASE("unless the file on disk names the caller") {
    rules.on_edited_host({2, "new", {"127.0.0.9"}}, 0);
    CHECK(rules.on_probe_ended(2, 0).empty());
    CHECK_FALSE(answers_dial(*this, retired));
  }
}
