// A linearizable read waits for a confirmation round that began after it arrived.

#include "harness.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

std::string option_body(std::string_view option) { return body().i32(0).str("troupe").str(option); }

struct linearizable_fixture {
  ensemble e{2, {.patience_without_leader_ms = 2'500}};
  client writer{e};
  client reader{e, 2};
  linearizable_fixture() {
    writer.connect().call(op::create, create_body("/a", "old"));
    opt_in(reader);
  }

  static void opt_in(client& who) {
    REQUIRE(who.connect().call(op::auth, option_body("linearizable-reads")).error() == err::ok);
  }
  void finish_round() {
    e.commit();
    e.take_turn(2);
  }
  static std::string data_for(client& who) {
    const auto reply = who.take();
    return reply ? std::string(reply->rest().buffer()) : "no reply";
  }
};

}  // namespace

TEST_CASE_FIXTURE(linearizable_fixture, "a linearizable read waits until its node has caught up, and others do not") {
  client plain(e, 2);
  plain.connect();
  e.hold(2);
  writer.call(op::set_data, set_body("/a", "new"));
  reader.send(op::get_data, path_watch("/a"));
  plain.send(op::get_data, path_watch("/a"));
  CHECK(data_for(plain) == "old");
  finish_round();
  CHECK_FALSE(reader.take());
  e.catch_up();
  e.take_turn(2);
  CHECK(data_for(reader) == "new");
}

TEST_CASE_FIXTURE(linearizable_fixture, "reads that arrive during a round share the next one, and nothing is logged") {
  client other(e, 2);
  opt_in(other);
  const auto confirms = e.confirms;
  const auto zxid = e.last_assigned();
  reader.send(op::get_data, path_watch("/a"));
  for (int i = 0; i < 10; ++i)
    for (auto* who : {&reader, &other}) who->send(op::get_data, path_watch("/a"));
  finish_round();
  CHECK(data_for(reader) == "old");
  CHECK_FALSE(reader.take());
  CHECK_FALSE(other.take());
  finish_round();
  for (int i = 0; i < 10; ++i)
    for (auto* who : {&reader, &other}) CHECK(data_for(*who) == "old");
  CHECK(e.confirms == confirms + 2);
  CHECK(e.last_assigned() == zxid);
}

TEST_CASE_FIXTURE(linearizable_fixture,
                  "a linearizable read sees earlier writes of its connection, but no later ones") {
  const auto first = reader.send(op::set_data, set_body("/a", "earlier"));
  reader.send(op::get_data, path_watch("/a"));
  const auto last = reader.send(op::set_data, set_body("/a", "later"));
  reader.send(op::ping, "", zk::xid_ping);
  CHECK(reader.take().value().xid() == zk::xid_ping);
  finish_round();
  e.commit();
  CHECK(reader.take().value().xid() == first);
  CHECK(data_for(reader) == "earlier");
  CHECK(reader.take().value().xid() == last);
}

TEST_CASE_FIXTURE(linearizable_fixture, "a round that is lost with its leader is repeated with the next leader") {
  reader.send(op::get_data, path_watch("/a"));
  e.role(2, commit::role::looking);
  e.role(1, commit::role::looking);
  e.take_turn(2);
  CHECK_FALSE(e.at(2).wants_turn());
  e.role(1, commit::role::leading);
  e.role(2, commit::role::following);
  e.take_turn(2);
  CHECK_FALSE(reader.take());
  finish_round();
  CHECK(data_for(reader) == "old");
}

TEST_CASE_FIXTURE(linearizable_fixture, "a node that mirrors ZooKeeper refuses linearizable reads") {
  e.role(2, commit::role::looking);
  commit::effects fx;
  e.at(2).on_role(commit::role::following, fx, 0, true);
  CHECK(reader.call(op::get_data, path_watch("/a")).error() == err::unimplemented);
  CHECK(reader.call(op::sync, body().str("/zookeeper/linearizable")).error() == err::unimplemented);
  CHECK(reader.call(op::sync, body().str("/")).error() == err::ok);
}

TEST_CASE_FIXTURE(linearizable_fixture, "a misspelled option is refused") {
  CHECK(writer.call(op::auth, option_body("linearisable-reads")).error() == err::auth_failed);
  CHECK(e.warnings.size() == 1);
}

TEST_CASE("with the key linearizable-reads, even the leader waits for a confirmation") {
  ensemble e(1, {.linearizable_reads = true});
  client reader(e);
  reader.connect().send(op::exists, path_watch("/"));
  e.take_turn(1);
  CHECK_FALSE(reader.take());
  e.commit();
  e.take_turn(1);
  CHECK(reader.take().value().error() == err::ok);
}
