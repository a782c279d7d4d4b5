#include "actors/client/named/logic/router.hpp"

#include <doctest/doctest.h>

namespace troupe::named {
namespace {

struct router_fixture {
  static std::string entry_of(const std::string& actor, std::set<std::string> accepts = {"sell", "refund"}) {
    return to_text({{"host-" + actor, 1}, actor, std::move(accepts)});
  }
  void publish(const std::map<std::string, std::string>& children) {
    recipes::mirror::contents znodes{{"/p", {}}};
    for (const auto& [name, data] : children) znodes["/p/" + name].data = data;
    logic.on_znodes(now, znodes, fx);
  }
  void connect_all() {
    for (const auto& dial : std::exchange(fx.dials, {})) {
      links[dial.to.actor] = dial.link;
      logic.on_connected(now, dial.link, fx);
    }
  }
  message_number request(const std::optional<std::string>& key = {}) {
    logic.on_message(now, ++last, true, key, fx);
    return last;
  }
  /// Ticks only when the router has asked for it.
  void pass(std::int64_t time_ms) {
    const auto end = now + time_ms;
    while (fx.tick_at_ms && *fx.tick_at_ms <= end) {
      now = *std::exchange(fx.tick_at_ms, std::nullopt);
      logic.on_tick(now, fx);
    }
    now = end;
  }
  router_effects::verdict only_verdict() {
    REQUIRE(fx.verdicts.size() == 1);
    return std::exchange(fx.verdicts, {}).front();
  }
  link_number route(const std::optional<std::string>& key = {}) {
    REQUIRE(logic.on_reply(request(key)));
    return only_verdict().link;
  }

  router logic{{.path = "/p", .needs = {"sell"}, .max_messages = 3, .buffer_ms = 5'000, .reply_ms = 8'000}};
  router_effects fx;
  std::map<std::string, link_number> links;
  std::int64_t now = 0;
  message_number last = 0;
};

TEST_CASE_FIXTURE(router_fixture, "messages wait for the first candidate up to the limit, and leave in order") {
  for (int i = 0; i < 4; ++i) request();
  CHECK(only_verdict().code == client::code::too_many);
  publish({{"z__lock__0000000001", entry_of("a")}, {"y__lock__0000000002", entry_of("b")}});
  REQUIRE(fx.dials.size() == 1);
  connect_all();
  REQUIRE(fx.verdicts.size() == 3);
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(fx.verdicts[i].message == i + 1);
    CHECK(fx.verdicts[i].link == links.at("a"));
  }
}

TEST_CASE_FIXTURE(router_fixture, "a sent request fails with a broken connection, and is never sent again") {
  publish({{"a", entry_of("a")}});
  connect_all();
  const auto sent = request();
  only_verdict();
  logic.on_broken(now, links.at("a"), "reset", fx);
  CHECK(only_verdict().code == client::code::connection_loss);
  const auto next = request();
  pass(10);
  connect_all();
  CHECK(only_verdict().message == next);
  CHECK_FALSE(logic.on_reply(sent));
  CHECK(logic.on_reply(next));
}

TEST_CASE_FIXTURE(router_fixture, "a message for an unreachable actor fails as undelivered, and names the address") {
  publish({{"a", entry_of("a")}});
  request();
  for (int i = 0; i < 50; ++i) {
    CHECK(fx.verdicts.empty());
    for (const auto& dial : std::exchange(fx.dials, {})) logic.on_broken(now, dial.link, "refused", fx);
    pass(100);
  }
  const auto verdict = only_verdict();
  CHECK(verdict.code == client::code::deadline_passed);
  CHECK(verdict.why.ends_with("host-a:1: refused"));
  CHECK(fx.notes.size() == 1);
}

TEST_CASE_FIXTURE(router_fixture, "an unanswered request ends at its deadline, or soon after its actor is deposed") {
  publish({{"a", entry_of("a")}});
  connect_all();
  request();
  only_verdict();
  std::int64_t time_ms = 8'000;
  SUBCASE("silent") {}
  SUBCASE("deposed") {
    publish({});
    time_ms = router::reply_grace_ms;
  }
  pass(time_ms - 1);
  CHECK(fx.verdicts.empty());
  pass(1);
  CHECK(only_verdict().code == client::code::connection_loss);
}

TEST_CASE_FIXTURE(router_fixture, "a wrong interface or a malformed entry fails messages until a good entry comes") {
  publish({{"a", entry_of("a", {"refund"})}});
  request();
  CHECK(only_verdict().why.ends_with("has the wrong interface: it lacks sell"));
  for (const auto* data : {"", "address=h:0\nactor=x", "address=h:1"}) {
    publish({{"a", data}});
    request();
    CHECK(only_verdict().why.starts_with("/p/a is not the entry of a named actor"));
  }
  publish({{"a", ""}, {"b", "later=1\r\naddress=h:1\r\nactor=b\r\naccepts=sell\r\n"}});
  connect_all();
  CHECK(route() == links.at("b"));
  CHECK(fx.notes.size() == 2);
}

TEST_CASE_FIXTURE(router_fixture, "a service gets messages in turn, and a key moves only when its member leaves") {
  publish({{"a", entry_of("a")}, {"b", entry_of("b")}, {"c", entry_of("c")}});
  connect_all();
  CHECK(std::set{route(), route(), route()}.size() == 3);
  std::map<std::string, link_number> owners;
  std::map<link_number, int> shares;
  for (int i = 0; i < 300; ++i) ++shares[owners[std::to_string(i)] = route(std::to_string(i))];
  for (const auto& [actor, link] : links) CHECK(shares[link] > 60);
  publish({{"a", entry_of("a")}, {"b", entry_of("b")}});
  for (const auto& [key, owner] : owners) CHECK((route(key) == owner) == (owner != links.at("c")));

  logic.on_broken(now, links.at("b"), "reset", fx);
  CHECK(route() == links.at("a"));
  CHECK(route() == links.at("a"));
  for (const auto& [key, owner] : owners)
    if (owner == links.at("b") && last != 0) logic.on_message(now, std::exchange(last, 0) + 1, true, key, fx);
  CHECK(fx.verdicts.empty());
}

TEST_CASE_FIXTURE(router_fixture,
                  "a message whose member has left goes to another one, unless it would arrive out of order") {
  publish({{"a", entry_of("a")}, {"b", entry_of("b")}});
  connect_all();
  std::string key;
  while (route(key) != links.at("b")) key += "x";
  logic.on_broken(now, links.at("b"), "reset", fx);
  request(key);
  request();
  CHECK(only_verdict().link == links.at("a"));
  request(key);
  publish({{"a", entry_of("a")}});
  REQUIRE(fx.verdicts.size() == 2);
  CHECK(fx.verdicts[0].code == client::code::cancelled);
  CHECK(fx.verdicts[1].link == links.at("a"));
}

TEST_CASE_FIXTURE(router_fixture, "the number of dials is limited, and closing ends every request") {
  std::map<std::string, std::string> members;
  for (std::size_t i = 0; i <= router::max_dials; ++i) members[std::to_string(i)] = entry_of(std::to_string(i));
  publish(members);
  CHECK(fx.dials.size() == router::max_dials);
  connect_all();
  CHECK(fx.dials.size() == 1);
  request();
  only_verdict();
  publish({});
  request();
  logic.close(fx);
  REQUIRE(fx.verdicts.size() == 2);
  CHECK(fx.verdicts[0].code == client::code::connection_loss);
  CHECK(fx.verdicts[1].code == client::code::closed);
}

}  // namespace
}  // namespace troupe::named
