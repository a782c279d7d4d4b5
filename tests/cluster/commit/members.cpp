/// Changes of the ensemble itself: who may ask for them, what is refused, and what everybody sees.

#include "cluster/members/members_record.hpp"

#include "cluster/members/member_lines.hpp"
#include "cluster/tree/operator_login.hpp"
#include "harness.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

commit::settings with_operator() {
  commit::settings s;
  s.operator_tokens = {"other", "token"};
  return s;
}

err log_in_as_operator(client& c, std::string_view token) {
  c.send(op::auth, body().i32(0).str(tree::challenge_scheme).str(tree::challenge_request), zk::xid_auth);
  const auto challenge = c.take().value().frame.substr(16);  // It follows the header of the reply.
  c.send(op::auth, body().i32(0).str("operator").str(tree::operator_proof(token, challenge).value()), zk::xid_auth);
  return c.take()->error();
}

struct changing {
  changing() : e(3, with_operator()), c(e) {
    c.connect();
    const auto list = members::parse_lines("server.1=a:1:1,server.2=b:1:1,server.3=c:1:1");
    for (node_id n : {1, 2, 3}) e.at(n).on_members({list.members});
    e.at(1).on_in_step({1, 2, 3});
  }
  err sign_in(std::string_view token) { return log_in_as_operator(c, token); }
  err reconfigure(std::string_view joining, std::string_view leaving, std::int64_t version = -1) {
    return c.call(op::reconfig, body().str(joining).str(leaving).str("").i64(version)).error();
  }
  std::string members_at(node_id n) {
    client reader(e, n);
    reader.connect();
    const auto answer = reader.call(op::get_data, body().str(members::config_path).flag(false));
    return std::string(jute::reader(answer.rest()).buffer());
  }

  ensemble e;
  client c;
};

}  // namespace

TEST_CASE_FIXTURE(changing, "before the first change everybody reads what the configurations say") {
  CHECK(
      members_at(2) ==
      "server.1=a:1:1001:participant\nserver.2=b:1:1001:participant\nserver.3=c:1:1001:participant\nversion=100000000");
}

TEST_CASE("the ports of the configuration file are shown, unless a node has announced another client port") {
  commit::settings s;
  s.listed_members = members::parse_lines("server.1=a:1:7;a:2181,server.2=b:1:8;2181").members;
  ensemble e(1, s);
  e.at(1).on_members({members::parse_lines("server.1=a:1:1,server.2=b:1:1").members});
  e.at(1).on_client_address(1, {"0.0.0.0", 2181});
  e.at(1).on_client_address(2, {"b", 2182});
  client c(e);
  CHECK(c.connect().call(op::get_data, path_watch(members::config_path)).rest().buffer() ==
        "server.1=a:1:7:participant;a:2181\nserver.2=b:1:8:participant;b:2182\nversion=100000000");
}

TEST_CASE_FIXTURE(changing, "the permission to change members is checked last, as in ZooKeeper") {
  e.allow_level(known_level);
  e.commit();
  CHECK(reconfigure("nonsense", "", 77) == err::bad_version);
  CHECK(reconfigure("nonsense", "") == err::bad_arguments);
  CHECK(reconfigure("4=d:1:2,5=e:1:2", "2, 3") == err::new_config_no_quorum);
  CHECK(reconfigure("4=d:1:2", "", members::initial_config_version) == err::no_auth);
  CHECK(reconfigure("4=d:1:2:observer", "") == err::no_auth);
}

TEST_CASE_FIXTURE(changing, "an observer may be added before it runs, and keeps its election port") {
  e.allow_level(known_level);
  e.commit();
  CHECK(sign_in("token") == err::ok);
  c.send(op::reconfig, body().str("server.4=d:1:2:observer;d:3").str("").str("").i64(members::initial_config_version));
  e.commit();
  const auto begun = members::read_members(e.records.back());
  REQUIRE(begun);
  e.end_member_change(begun->end);
  e.commit();
  CHECK(members_at(2).find("server.4=d:1:2:observer;d:3\n") != std::string::npos);
  CHECK(members::parse_lines(members_at(2)).version > members::initial_config_version);
}

TEST_CASE_FIXTURE(
    changing,
    "only an operator changes members, once every node knows how, and the reason of a refusal is in the log") {
  e.allow_level(known_level);
  e.commit();
  CHECK(reconfigure("", "3") == err::no_auth);
  CHECK(sign_in("token") == err::ok);
  CHECK(reconfigure("", "9") == err::bad_arguments);
  CHECK(e.warnings.back().find("node 9 is not a member") != std::string::npos);
  CHECK(reconfigure("", "3", 77) == err::bad_version);
  CHECK(reconfigure("server.4=d:1:1", "") == err::new_config_no_quorum);
  client d(e);
  d.connect();
  CHECK(log_in_as_operator(d, "nonsense") == err::auth_failed);
}

TEST_CASE_FIXTURE(changing, "a change takes two transactions, and is answered with the new list") {
  e.allow_level(known_level);
  e.commit();
  CHECK(sign_in("token") == err::ok);
  const auto xid = c.send(op::reconfig, body().str("").str("3").str("").i64(-1));
  e.commit();
  CHECK_FALSE(c.take());
  const auto begun = members::read_members(e.records.back());
  REQUIRE(begun);
  CHECK(begun->members.former.size() == 3);
  client other(e);
  other.connect();
  CHECK(log_in_as_operator(other, "token") == err::ok);
  CHECK(other.call(op::reconfig, body().str("").str("2").str("").i64(-1)).error() == err::reconfig_in_progress);

  e.end_member_change(begun->end);
  e.commit();
  const auto answer = c.take();
  REQUIRE(answer);
  CHECK(answer->xid() == xid);
  const auto text = std::string(jute::reader(answer->rest()).buffer());
  CHECK(members::parse_lines(text).members.size() == 2);
  CHECK(members_at(2) == text);
}

TEST_CASE_FIXTURE(changing, "a leader proposes no members record that its reader would refuse") {
  e.allow_level(known_level);
  REQUIRE(sign_in("token") == err::ok);
  auto list = members::parse_lines("server.1=a:1:1,server.2=b:1:1,server.3=c:1:1").members;
  list[1].clients = {"b,c", 2181};
  e.at(1).on_members({list});
  CHECK(reconfigure("", "3") == err::bad_arguments);

  e.at(1).on_members({{{.id = 1, .address = {"", 2001}}}});
  commit::effects fx;
  e.at(1).found_ensemble({0xa}, fx);
  CHECK(fx.proposals.empty());
}

TEST_CASE_FIXTURE(changing, "a leader binds all voters at first, and then each replacement once") {
  e.allow_level(known_level);
  e.commit();
  zab::membership founded{members::parse_lines("server.1=a:1:1,server.2=b:1:1,server.3=c:1:1").members};
  founded.identity = {0xa, 1};
  e.at(1).on_members(founded);
  const auto proposed_for = [&](std::vector<zab::node_instance> synchronized) {
    commit::effects fx;
    e.at(1).on_in_step({}, std::move(synchronized));
    e.at(1).bind_instances(0, fx);
    const auto record = fx.proposals.empty() ? std::nullopt : members::read_members({9, fx.proposals.front().txn});
    return record ? record->members.identity.instances : zab::instance_table{};
  };
  CHECK(proposed_for({{1, 10}, {2, 20}}).bound.empty());
  CHECK(proposed_for({{1, 10}, {2, 20}, {3, 30}, {4, 40}}) == zab::instance_table{{{1, 10}, {2, 20}, {3, 30}}});
  CHECK(proposed_for({{1, 10}, {3, 31}}) == zab::instance_table{{{1, 10}, {2, 20}, {3, 31}}, {30}});
  CHECK(proposed_for({{1, 10}, {3, 31}}).bound.empty());
  // The earlier directory of node 3 returns.
  CHECK(proposed_for({{1, 10}, {3, 30}}) == zab::instance_table{{{1, 10}, {2, 20}, {3, 30}}, {31}});
  CHECK(proposed_for({{1, 11}}).bound.empty());

  founded.members[1].observer = founded.members[2].observer = true;
  e.at(1).on_members(founded);
  CHECK(proposed_for({{1, 11}, {2, 20}}).bound.empty());
  CHECK(proposed_for({{1, 11}, {2, 21}}) == zab::instance_table{{{1, 10}, {2, 21}, {3, 30}}, {31, 20}});
}
