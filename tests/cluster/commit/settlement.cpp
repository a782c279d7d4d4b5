/// What a node tells a client of the library about the writes of its former connection.

#include "schema/settlement.hpp"

#include "tests/cluster/commit/harness.hpp"

namespace troupe::test {
namespace {

/// A client of the actor port at node 2.
struct settling_session {
  explicit settling_session(commit::settings config = {}, level_t level = known_level) : e(3, std::move(config)) {
    e.allow_level(level);
    e.commit();
    former.ask_session();
    e.commit();
    const auto welcome = former.take().value_or(seen{});
    jute::reader in(welcome.frame);
    in.i64();  // the version and the timeout
    former.session = in.i64();
    password = in.buffer();
    in.boolean();
    since = in.i64();
    REQUIRE(in.done());
  }

  seen settle_at_node_3() {
    client next(e, 3, actor_port_bit);
    next.ask_session(10'000, former.session, password);
    e.commit();
    REQUIRE(next.take().has_value());
    return next.call(op::settle, body().i64(since));
  }

  ensemble e;
  client former{e, 2, actor_port_bit};
  std::string password;
  zxid_t since = 0;
};

TEST_CASE("another node lists the replies to a session's writes, and the former node closes its connection") {
  settling_session s;
  s.since = s.former.call(op::create2, create_body("/earlier")).zxid;
  std::map<std::int32_t, seen> replies;
  for (const auto& reply : {s.former.call(op::create2, create_body("/s-", "", 2)),
                            s.former.call(op::multi, multi_body({{op::set_data, set_body("/earlier", "x")}})),
                            s.former.call(op::del, path_version("/earlier"))})
    replies[reply.xid()] = reply;
  CHECK(s.former.call(op::del, path_version("/missing")).error() == err::no_node);
  const auto settled = s.settle_at_node_3();
  REQUIRE(settled.error() == err::ok);
  for (auto in = settled.rest(); !in.at_end();) {
    const auto one = wire::read_applied_write(in);
    if (one.zxid == settled.zxid) continue;
    REQUIRE(replies.contains(one.call));
    CHECK(one.zxid == replies[one.call].zxid);
    CHECK(one.reply == replies[one.call].rest().rest());
    replies.erase(one.call);
  }
  CHECK(replies.empty());
  CHECK(s.former.ended());
}

TEST_CASE("a node lists nothing once it has dropped one of the replies that the client asks for") {
  settling_session s({.max_recent_result_bytes = 1'000});
  const auto own = s.former.call(op::create2, create_body("/own")).zxid;
  client busy(s.e, 1, actor_port_bit);
  busy.ask_session();
  s.e.commit();
  REQUIRE(busy.take().has_value());
  for (int i = 0; i < 20; ++i) busy.call(op::set_data, set_body("/own", "x"));
  CHECK(s.settle_at_node_3().error() != err::ok);
  s.since = own;
  CHECK(s.settle_at_node_3().error() == err::ok);
}

TEST_CASE("a node lists nothing for a write that may be older than feature level 10") {
  settling_session s({}, 9);
  s.former.call(op::create2, create_body("/a"));
  CHECK(s.settle_at_node_3().error() != err::ok);
  s.e.raise_level(known_level);
  s.e.commit();
  CHECK(s.settle_at_node_3().error() != err::ok);
  s.since = s.e.db().zxid();
  CHECK(s.settle_at_node_3().error() == err::ok);
}

TEST_CASE("the ZooKeeper port does not know the opcode settle") {
  ensemble e;
  client zookeeper_client(e);
  CHECK(zookeeper_client.connect().call(op::settle, body().i64(1)).error() == err::unimplemented);
  CHECK(zookeeper_client.ended());
}

}  // namespace
}  // namespace troupe::test
