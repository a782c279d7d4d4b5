/// The writes that were in flight when a connection broke.

#include "client/core/codec.hpp"
#include "schema/settlement.hpp"
#include "tests/client/machine_fixture.hpp"

using namespace troupe;
using namespace troupe::testing;
namespace c = troupe::client;

namespace {

struct settling_fixture : machine_fixture {
  static constexpr zxid_t zxid_at_welcome = 40;

  explicit settling_fixture(c::machine_options options = defaults()) : machine_fixture(std::move(options)) {
    connect_to_settling_node();
    for (const auto& login : listen()) hears(response(login.call, 0));
  }

  void connect_to_settling_node() {
    pick_up();
    hears(say([](auto to_client) {
      auto welcome = to_client.initWelcome();
      welcome.setSession(77);
      welcome.setTimeoutMs(9'000);
      welcome.setZxid(zxid_at_welcome);
    }));
  }
  c::ticket call_plugin(std::int64_t deadline_ms = 0) {
    return ask(c::kind_of(c::call{"bank.transfer"}), zk::op::call, "", deadline_ms);
  }
  /// Returns the only request of the next connection.
  heard reconnect() {
    lose();
    connect_to_settling_node();
    const auto said = listen();
    REQUIRE(said.size() == 1);
    REQUIRE(said[0].asks(zk::op::settle));
    return said[0];
  }
  void settle(const std::vector<wire::applied_write>& applied) {
    std::string body;
    jute::writer out(body);
    for (const auto& one : applied) wire::write_applied_write(out, one);
    hears(response(reconnect().call, 90, 0, body));
  }
  std::string sent_paths() {
    std::string paths;
    for (const auto& one : listen()) paths += one.path();
    return paths;
  }
};

}  // namespace

TEST_SUITE("client machine") {
  TEST_CASE_FIXTURE(settling_fixture, "an applied write gets its reply, and the later ones are sent again") {
    const auto first = write("/first");
    const auto second = write("/second");
    const auto call = listen().at(0).call;
    write("/unsent");
    settle({{call, 50, "reply"}});
    CHECK(code(first) == 0);
    CHECK(answers[first].zxid == 50);
    CHECK(answers[first].body == "reply");
    CHECK_FALSE(answered(second));
    CHECK(sent_paths() == "/second/unsent");
  }

  TEST_CASE_FIXTURE(settling_fixture, "the client asks since the zxid that it had seen before it sent the write") {
    hears(alive(45));
    write("/w");
    listen();
    hears(alive(60));
    CHECK(jute::reader(reconnect().body).i64() == 45);
    CHECK(jute::reader(reconnect().body).i64() == 45);
  }

  TEST_CASE_FIXTURE(settling_fixture, "a settled write is answered after the read before it") {
    const auto before = read("/r");
    const auto applied = write("/w", 500);
    settle({{listen().at(1).call, 50, "reply"}});
    const auto again = listen();
    REQUIRE(again.size() == 1);
    CHECK(answers.empty());
    SUBCASE("the read is answered") {
      hears(response(again[0].call, 90));
      CHECK(order == std::vector{before, applied});
    }
    SUBCASE("its deadline passes") { pass(500); }
    SUBCASE("the client ends") { m.abandon("the end"); }
    CHECK(code(applied) == 0);
  }

  TEST_CASE_FIXTURE(settling_fixture, "no open write is sent behind one that is unknown or not applied") {
    const auto first = write("/first", 500);
    const auto second = write("/second");
    const auto third = write("/third");
    const auto said = listen();
    const auto unsent = write("/unsent");
    read("/r");
    SUBCASE("a later write was applied") {
      settle({{said.at(1).call, 50, ""}});
      CHECK(code(first) == c::code::not_applied);
      CHECK(code(second) == 0);
      CHECK(code(third) == c::code::not_applied);
    }
    SUBCASE("the node does not know") {
      hears(response(reconnect().call, 90, c::code::connection_loss));
      for (const auto lost : {first, second, third}) CHECK(code(lost) == c::code::connection_loss);
    }
    SUBCASE("a deadline has passed") {
      pass(500);
      settle({});
      CHECK(code(first) == c::code::connection_loss);
      for (const auto lost : {second, third}) CHECK(code(lost) == c::code::not_applied);
    }
    CHECK(code(unsent) == c::code::not_applied);
    write("/new");
    CHECK(sent_paths() == "/r/new");
  }

  TEST_CASE_FIXTURE(settling_fixture, "a write whose deadline has passed still shows that an earlier one has failed") {
    const auto first = write("/first");
    write("/second", 100);
    const auto call = listen().at(1).call;
    pass(100);
    settle({{call, 50, ""}});
    CHECK(code(first) == c::code::not_applied);
    CHECK(m.outstanding() == 0);
  }

  TEST_CASE_FIXTURE(settling_fixture, "only the call of a built-in type is sent again") {
    ask(c::kind_of(c::call{"troupe.counter"}), zk::op::call, "/built-in");
    const auto call = call_plugin();
    listen();
    settle({});
    CHECK(code(call) == c::code::not_applied);
    CHECK(sent_paths() == "/built-in");
  }

  TEST_CASE_FIXTURE(settling_fixture, "a call that has gone out never ends as undone before a node has said so") {
    const auto call = call_plugin(500);
    listen();
    lose();
    CHECK(m.cancel([](c::ticket) { return true; }) == 0);
    SUBCASE("its deadline passes") { pass(500); }
    SUBCASE("the client ends") { m.abandon("the end"); }
    SUBCASE("the session has expired") { connect(0); }
    SUBCASE("the next node is of an earlier release, and takes only smaller requests") {
      pick_up();
      hears(welcome(77, 9'000, "pass", 8));
      hears(response(listen().at(0).call, 90, static_cast<int>(zk::err::unimplemented)));
    }
    CHECK(code(call) == c::code::connection_loss);
    CHECK(m.outstanding() == 0);
  }

  TEST_CASE_FIXTURE(settling_fixture, "a call that a change of leader has interrupted ends the writes behind it") {
    const auto call = call_plugin();
    const auto behind = write("/behind");
    read("/r");
    hears(response(listen().at(0).call, 50, c::code::connection_loss, wire::interrupted_call));
    CHECK(code(call) == c::code::not_applied);
    CHECK(code(behind) == c::code::not_applied);
    connect();
    CHECK(sent_paths() == "/r");
  }

  TEST_CASE_FIXTURE(settling_fixture, "a write is not sent again with a login that has overtaken it") {
    const auto earlier = write("/w");
    m.authenticate(now, next++, 0, {"digest", "u:p"});
    hears(response(listen().at(1).call, 0));
    lose();
    connect_to_settling_node();
    const auto said = listen();
    REQUIRE(said.size() == 2);
    CHECK(said[0].asks(zk::op::auth));
    hears(response(said[1].call, 90));
    CHECK(code(earlier) == c::code::not_applied);
  }

  TEST_CASE("what no node can settle ends as unknown at once") {
    auto options = machine_fixture::defaults();
    auto op = zk::op::create2;
    std::string path = "/a";
    SUBCASE("a write of a local session") { options.local_session = true; }
    SUBCASE("a call by a create") { path = "/zookeeper/call/bank.transfer"; }
    SUBCASE("a question") { op = zk::op::ask; }
    settling_fixture f(options);
    const auto lost = f.ask(c::kind::write, op, path);
    f.listen();
    f.lose();
    CHECK(f.code(lost) == c::code::connection_loss);
    CHECK(f.m.outstanding() == 0);
  }
}
