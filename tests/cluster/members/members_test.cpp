/// Who belongs to the ensemble: the list's text, changes of it, and the transactions that carry them.

#include <doctest/doctest.h>

#include <algorithm>

#include "cluster/commit/transaction_builder.hpp"
#include "cluster/members/member_change.hpp"
#include "cluster/members/member_lines.hpp"
#include "cluster/members/members_record.hpp"

using namespace troupe;
using namespace troupe::members;

namespace {

zab::membership three() {
  return {parse_lines("server.1=a:2888:3888:participant;2181\nserver.2=b:2888:3888\nserver.3=c:2888:3888").members};
}

std::vector<node_id> ids_of(const std::vector<zab::member>& list) {
  std::vector<node_id> out;
  for (auto& m : list) out.push_back(m.id);
  return out;
}

}  // namespace

TEST_CASE("a list reads as it was written, in ZooKeeper's words") {
  const std::string text =
      "server.1=zoo1:2888:2888:participant;0.0.0.0:2181\n"
      "server.2=[fd00::2]:2888:2888:observer\n"
      "server.5=zoo5:2888:2888:participant\n"
      "weight.5=3\n"
      "version=1f";
  const auto list = parse_lines(text);
  CHECK(list.error.empty());
  CHECK(list.version == 0x1f);
  CHECK(list.members[0].clients == endpoint{"0.0.0.0", 2181});
  CHECK(list.members[1].observer);
  CHECK(list.members[1].address.host == "fd00::2");
  CHECK(list.members[2].weight == 3);
  CHECK(to_text({list.members, {}, list.version}) == text);
}

TEST_CASE("lines as people type them are understood") {
  const auto list = parse_lines(" server.2 = b:1:2 ; 2181\r\n# a comment\n\n,server.1=a:1:2:PARTICIPANT,group.1=1:2");
  CHECK(list.error.empty());
  CHECK(ids_of(list.members) == std::vector<node_id>{1, 2});
  CHECK(list.members[0].group == 1);
  CHECK(to_lines(list.members).ends_with("\ngroup.1=1:2"));
}

TEST_CASE("a line that is wrong is named") {
  for (auto& wrong : {std::pair{"server.1=a", "does not have the form server.N="},
                      {"server.0=a:1:2,server.254=b:1:2", "repeats an id"},
                      {"server.300=a:1:2", "has an id that is not 0 to 255"},
                      {"server.1=a:1:2,server.1=b:1:2", "repeats an id"},
                      {"weight.1=2", "there is no such server"},
                      {"server.1=a:1:2,weight.1=2000", "has a weight that is not 0 to 1000"},
                      {"server.1=a:1:2,server.2=b:1:2,group.1=1", "server.2 belongs to no group"},
                      {"server.1=a:1:2,group.1=1,group.2=1", "has a server that is in another group"},
                      {"server.1=a:1:2,group.1=2", "there is no server 2"},
                      {"version=xyz", "has no hexadecimal number"},
                      {"hello", "does not have the form server.N="}}) {
    CAPTURE(wrong.first);
    CHECK(parse_lines(wrong.first).error.find(wrong.second) != std::string::npos);
  }
}

TEST_CASE("members join, leave and change their roles and addresses") {
  auto next = changed(three(), {"server.4=d:2888:3888,server.2=x:1:1:observer", "3", ""});
  CHECK(next.error == zk::err::ok);
  CHECK(ids_of(next.members) == std::vector<node_id>{1, 2, 4});
  CHECK(next.members[1].observer);
  CHECK(next.members[1].address.host == "x");
  next = changed(three(), {"", "", "server.7=a:1:1\nserver.8=b:1:1"});
  CHECK(ids_of(next.members) == std::vector<node_id>{7, 8});
}

TEST_CASE("a single voter may remain") {
  const auto next = changed(three(), {"", "1,2", ""});
  CHECK(next.error == zk::err::ok);
  CHECK(ids_of(next.members) == std::vector<node_id>{3});
}

TEST_CASE("a joining line without a client address keeps that of the member, and a whole list removes it") {
  auto now = three();
  now.members[0].clients = {"a", 2999};
  CHECK(changed(now, {"server.1=a:7:8", "", ""}).members[0].clients.text() == "a:2999");
  CHECK(changed(now, {"", "", "server.1=a:7:8"}).members[0].clients.port == 0);
  CHECK(changed(now, {"", "", "server.1=a:7:8;a:9"}).members[0].clients.text() == "a:9");
}

TEST_CASE("a change that makes no sense is refused with the reason") {
  for (auto& [wanted, why] : {std::pair<change_request, const char*>{{"", "9", ""}, "node 9 is not a member"},
                              {{"", "x", ""}, "is not a node id"},
                              {{"", "", ""}, "names no joining or leaving node"},
                              {{"server.4=a:2888:1", "", ""}, "two nodes have the address a:2888"},
                              {{"", "1,2,3", ""}, "no voter would be left"},
                              {{"server.4=d:1:1", "", "server.4=d:1:1"}, "list either all members"}}) {
    const auto next = changed(three(), wanted);
    CHECK(next.error == zk::err::bad_arguments);
    CHECK(next.why.find(why) != std::string::npos);
  }
}

TEST_CASE("a leader that calls itself 0.0.0.0 is given an address before its list becomes that of all") {
  auto now = three();
  now.members[1].address.host = "0.0.0.0";
  const auto next = changed(now, {"server.4=d:1:1", "", ""});
  CHECK(next.error == zk::err::bad_arguments);
  CHECK(next.why.ends_with("first run `troupe member address 2 HOST:2888`"));
  CHECK(changed(now, {"server.2=b:2888:3888", "", ""}).error == zk::err::ok);
}

TEST_CASE("who is to vote must be in step, and so must a majority of them") {
  const auto now = three();
  const auto with_4 = changed(now, {"server.4=d:1:1", "", ""});
  CHECK(checked(now, with_4, {1, 2, 3}).error == zk::err::new_config_no_quorum);
  CHECK(checked(now, with_4, {1, 2, 4}).error == zk::err::ok);
  const auto without_2 = changed(now, {"", "2", ""});
  CHECK(checked(now, without_2, {1, 2}).error == zk::err::new_config_no_quorum);  // 3 is away
  CHECK(checked(now, without_2, {1, 3}).error == zk::err::ok);
}

TEST_CASE("the two transactions of a change are told from all others") {
  commit::transaction_builder txn;
  const zab::membership after{three().members, {}, 7};
  const auto text = to_text(after);
  txn.changes.push_back({commit::change_draft::kind::set_data, zk::op::reconfig, config_path, text, {}, 0, 1});
  const auto end = txn.build(5, 1, 2, 3);
  const auto ends = read_members({make_zxid(1, 2), end});
  REQUIRE(ends);
  CHECK(ends->end.empty());
  CHECK(ends->members.members == after.members);
  CHECK(ends->members.version == 7);

  txn.clear();
  txn.changes.push_back({commit::change_draft::kind::check, zk::op::reconfig, config_path, {}, {}, 0, 0});
  const zab::membership former{parse_lines("server.1=a:2888:3888\nserver.9=z:1:1").members, {}, 3};
  txn.result = begin_members(former, end);
  const auto begins = read_members({make_zxid(1, 1), txn.build(0, 1, 0, 0)});
  REQUIRE(begins);
  CHECK(begins->end.view() == end.view());
  CHECK(begins->members.version == 3);
  CHECK(begins->members.former.size() == 2);
  CHECK(begins->members.find(9)->leaving);

  txn.clear();
  txn.changes.push_back({commit::change_draft::kind::set_data, zk::op::set_data, config_path, text, {}, 0, 1});
  CHECK_FALSE(read_members({1, txn.build(5, 1, 2, 3)}));
  CHECK_FALSE(read_members({1, shared_bytes::copy_of("some text of 16.")}));
}
