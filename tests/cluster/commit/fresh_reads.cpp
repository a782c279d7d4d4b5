// On a follower, a read of a znode that a proposal changes waits a short time for the commit.

#include "harness.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

struct proposal_fixture {
  ensemble e{2, {.patience_without_leader_ms = 2'500}};
  client writer{e};
  client reader{e, 2};
  proposal_fixture() {
    writer.connect().call(op::create, create_body("/a", "old"));
    reader.connect();
  }

  void propose(op what, const std::string& request) {
    writer.send(what, request);
    e.propose_to(2);
  }
  std::string next_data() {
    e.take_turn(2);
    const auto reply = reader.take();
    return reply ? std::string(reply->rest().buffer()) : "no reply";
  }
};

}  // namespace

TEST_CASE_FIXTURE(proposal_fixture, "reads wait for the proposals that came before them, and not for later ones") {
  propose(op::set_data, set_body("/a", "new"));
  reader.send(op::get_data, path_watch("/a"));
  reader.send(op::get_data, path_watch("/a"));
  propose(op::set_data, set_body("/a", "later"));
  CHECK(next_data() == "no reply");
  e.commit(1);
  CHECK(next_data() == "new");
  CHECK(next_data() == "new");
}

TEST_CASE_FIXTURE(proposal_fixture, "a proposed create holds reads of its znode and of its parent's children only") {
  propose(op::create, create_body("/a/child"));
  reader.send(op::get_data, path_watch("/a"));
  CHECK(next_data() == "old");
  reader.send(op::get_children, path_watch("/"));
  CHECK(reader.take());
  SUBCASE("exists") { reader.send(op::exists, path_watch("/a/child")); }
  SUBCASE("getChildren") { reader.send(op::get_children, path_watch("/a")); }
  SUBCASE("multiRead") { reader.send(op::multi_read, multi_body({{op::get_data, path_watch("/a/child")}})); }
  CHECK_FALSE(reader.take());
  e.commit();
  e.take_turn(2);
  CHECK(reader.take().value().zxid == e.last_assigned());
}

TEST_CASE_FIXTURE(proposal_fixture, "a proposal whose commit does not come holds reads for two ticks") {
  e.hold(2);
  propose(op::set_data, set_body("/a", "new"));
  reader.send(op::get_data, path_watch("/a"));
  e.tick(100);
  CHECK(next_data() == "no reply");
  e.tick(100);
  CHECK(next_data() == "old");
  reader.send(op::get_data, path_watch("/a"));
  CHECK(next_data() == "old");
}

TEST_CASE_FIXTURE(proposal_fixture, "a read that waits for a proposal does not wait for an election") {
  propose(op::set_data, set_body("/a", "new"));
  reader.send(op::get_data, path_watch("/a"));
  e.role(2, commit::role::looking);
  CHECK(next_data() == "old");
}

TEST_CASE_FIXTURE(proposal_fixture, "a read between pipelined writes does not hold back the later write") {
  reader.send(op::set_data, set_body("/a", "first"));
  e.propose_to(2);
  reader.send(op::get_data, path_watch("/a"));
  reader.send(op::set_data, set_body("/a", "second"));
  CHECK(e.in_flight() == 2);
}

TEST_CASE_FIXTURE(proposal_fixture,
                  "a client that has seen a proposal committed elsewhere waits for it, but not for long") {
  writer.send(op::set_data, set_body("/a", "new"));
  e.at(1).on_proposed({{e.last_assigned(), {}}});
  client moved(e);
  const auto password = session::password_of(reader.session);
  moved.ask_session(10000, reader.session, {password.data(), password.size()}, e.last_assigned());
  CHECK_FALSE(moved.ended());
  SUBCASE("the commit arrives") {
    e.commit();
    e.take_turn(1);
    e.commit();
    CHECK(moved.take_session());
  }
  SUBCASE("the commit does not arrive") {
    commit::effects ignored;
    for (int i = 0; i < 2; ++i) e.at(1).on_tick(e.now_ms, ignored);
    e.take_turn(1);
    CHECK(moved.ended());
  }
}
