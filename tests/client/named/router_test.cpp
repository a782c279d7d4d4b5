#include "client/named/logic/router.hpp"

#include <doctest/doctest.h>

namespace troupe::named {
namespace {

struct router_fixture {
  static std::string entry_of(const std::string& actor, std::set<std::string> accepts = {"sell", "refund"}) {
    return to_text({{"host-" + actor, 1}, actor, std::move(accepts)});
  }
  void publish(const std::map<std::string, std::string>& children) {
    entry_changes changes{.is_singleton = is_singleton};
    for (const auto& [name, data] : published)
      if (!children.contains(name) || children.at(name) != data) changes.removed.push_back("/p/" + name);
    for (const auto& [name, data] : children)
      if (!published.contains(name) || published.at(name) != data)
        changes.added.push_back({"/p/" + name, data, ++zxid});
    published = children;
    logic.on_entries(now, changes, fx);
  }
  void connect_all() {
    for (const auto& dial : std::exchange(fx.dials, {})) {
      links[dial.to.actor] = dial.link;
      logic.on_connected(now, dial.link, fx);
    }
  }
  message_number request(const std::optional<std::string>& key = {}) {
    logic.on_message(now, ++last, sender, true, key, fx);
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
    REQUIRE(logic.on_reply(now, request(key), fx));
    return only_verdict().link;
  }
  std::string key_of(const std::string& actor) {
    std::string key;
    while (route(key) != links.at(actor)) key += "x";
    return key;
  }

  std::string signature = "sell";  ///< of the next messages
  router logic{{.path = "/p",
                .needs = {"sell", "swap"},
                .max_messages = 3,
                .buffer_ms = 5'000,
                .reply_ms = 8'000,
                .has_heartbeats = false,
                .matches = [this](message_number, const std::string& asked) { return asked == signature; }}};
  std::map<std::string, std::string> published;
  bool is_singleton = false;
  zxid_t zxid = 0;
  router_effects fx;
  std::map<std::string, link_number> links;
  std::int64_t now = 0;
  message_number last = 0;
  router::sender_id sender = 1;  ///< of the next messages
};

TEST_CASE_FIXTURE(router_fixture, "messages wait for the first candidate up to the limit, and leave in order") {
  for (int i = 0; i < 4; ++i) request();
  CHECK(only_verdict().code == client::code::too_many);
  is_singleton = true;
  publish({{"a", entry_of("a")}});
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
  CHECK_FALSE(logic.on_reply(now, sent, fx));
  CHECK(logic.on_reply(now, next, fx));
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
  SUBCASE("withdrawn") {
    publish({});
    logic.on_stopping(now, links.at("a"), fx);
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
  for (const auto* data : {"", "address=h:0\nactor=x\nlayouts=1", "address=h:1\nlayouts=1", "address=h:1\nactor=x"}) {
    publish({{"a", data}});
    request();
    CHECK(only_verdict().why.starts_with("/p/a is not the entry of a named actor"));
  }
  publish({{"a", ""}, {"b", "later=1\r\naddress=h:1\r\nactor=b\r\naccepts=sell\r\nlayouts=1\r\n"}});
  connect_all();
  CHECK(route() == links.at("b"));
  CHECK(fx.notes.size() == 6);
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
    if (owner == links.at("b") && last != 0) logic.on_message(now, std::exchange(last, 0) + 1, sender, true, key, fx);
  CHECK(fx.verdicts.empty());
}

TEST_CASE_FIXTURE(router_fixture, "a key moves after its open requests, and the stopping member is then released") {
  publish({{"a", entry_of("a")}, {"b", entry_of("b")}});
  connect_all();
  const auto key = key_of("b");
  const auto open = request(key);
  only_verdict();
  logic.on_stopping(now, links.at("b"), fx);
  const auto moving = request(key);
  const auto later = request("another key");
  sender = 2;
  CHECK(route() == links.at("a"));
  CHECK(fx.drops.empty());
  SUBCASE("the former member replies") { REQUIRE(logic.on_reply(now, open, fx)); }
  SUBCASE("its connection breaks") {
    logic.on_broken(now, links.at("b"), "reset", fx);
    fx.verdicts.erase(fx.verdicts.begin());
  }
  REQUIRE(fx.verdicts.size() == 2);
  CHECK(fx.verdicts[0].message == moving);
  CHECK(fx.verdicts[1].message == later);
  for (const auto& verdict : fx.verdicts) CHECK(verdict.link == links.at("a"));
  CHECK(fx.drops.front() == links.at("b"));
}

TEST_CASE_FIXTURE(router_fixture,
                  "a message whose member has left goes to another one, unless it would arrive out of order") {
  publish({{"a", entry_of("a")}, {"b", entry_of("b")}});
  connect_all();
  const auto key = key_of("b");
  logic.on_broken(now, links.at("b"), "reset", fx);
  request(key);
  sender = 2;
  request(key);
  sender = 1;
  CHECK(route() == links.at("a"));
  request(key);
  publish({{"a", entry_of("a")}});
  REQUIRE(fx.verdicts.size() == 3);
  CHECK(fx.verdicts[0].code == client::code::cancelled);
  CHECK(fx.verdicts[1].link == links.at("a"));
  CHECK(fx.verdicts[2].link == links.at("a"));
}

TEST_CASE_FIXTURE(router_fixture, "a new member that does not answer holds back other messages only briefly") {
  publish({{"a", entry_of("a")}, {"b", entry_of("b")}});
  connect_all();
  const auto key = key_of("b");
  publish({{"a", entry_of("a")}});
  publish({{"a", entry_of("a")}, {"b", entry_of("b")}});
  request(key);
  const auto later = request();
  CHECK(fx.verdicts.empty());
  pass(member_table::spread_wait_ms);
  CHECK(only_verdict().message == later);
}

TEST_CASE_FIXTURE(router_fixture, "a member gets the keys of the last member with its name") {
  const auto named = [](const std::string& actor, const std::string& name) {
    return entry_of(actor) + "name=" + name + "\n";
  };
  publish({{"a", named("a", "zero")}, {"b", named("b", "one")}});
  connect_all();
  std::map<std::string, bool> was_at_b;
  for (int i = 0; i < 100; ++i) was_at_b[std::to_string(i)] = route(std::to_string(i)) == links.at("b");
  publish({{"a", named("a", "zero")}, {"a2", named("c", "one")}, {"b", named("b", "one")}});
  connect_all();
  for (const auto& [key, at_b] : was_at_b) CHECK(route(key) == links.at(at_b ? "b" : "a"));
  publish({{"a", named("a", "zero")}, {"a2", named("c", "one")}});
  for (const auto& [key, at_b] : was_at_b) CHECK(route(key) == links.at(at_b ? "c" : "a"));
}

TEST_CASE_FIXTURE(router_fixture, "the first messages are spread, and wait only briefly for a silent member") {
  for (int i = 0; i < 2; ++i) request();
  publish({{"a", entry_of("a")}, {"b", entry_of("b")}, {"c", entry_of("c")}});
  SUBCASE("all answer") { connect_all(); }
  SUBCASE("one is silent") {
    fx.dials.pop_back();
    connect_all();
    CHECK(fx.verdicts.empty());
    pass(member_table::spread_wait_ms);
  }
  REQUIRE(fx.verdicts.size() == 2);
  CHECK(fx.verdicts[0].link != fx.verdicts[1].link);
}

TEST_CASE_FIXTURE(router_fixture, "a member at max_messages blocks no other member") {
  publish({{"a", entry_of("a")}, {"b", entry_of("b")}});
  connect_all();
  const auto stuck = key_of("a");
  const auto healthy = key_of("b");
  SUBCASE("it does not reply") {}
  SUBCASE("it is unreachable") { logic.on_broken(now, links.at("a"), "reset", fx); }
  for (int i = 0; i < 3; ++i) request(stuck);
  fx.verdicts.clear();
  request(stuck);
  CHECK(only_verdict().code == client::code::too_many);
  CHECK(route(healthy) == links.at("b"));
  CHECK(route() == links.at("b"));
  CHECK(route() == links.at("b"));
}

TEST_CASE_FIXTURE(router_fixture, "a new message of an interface goes only to members that have it") {
  publish({{"a", entry_of("a")}});
  connect_all();
  CHECK(route() == links.at("a"));
  signature = "swap";
  request();
  CHECK(only_verdict().why.ends_with("it lacks swap"));
  publish({{"a", entry_of("a")}, {"b", entry_of("b", {"sell", "swap"})}});
  connect_all();
  CHECK(route() == links.at("b"));
  CHECK(route() == links.at("b"));
  for (int i = 0; i < 20; ++i) CHECK(route(std::to_string(i)) == links.at("b"));
}

TEST_CASE_FIXTURE(router_fixture, "a broadcast reaches each member once, and waits only for the unreachable one") {
  logic.on_broadcast(now, 1, fx);
  publish({{"a", entry_of("a")}, {"b", entry_of("b")}});
  const auto late = fx.dials.back();
  fx.dials.pop_back();
  connect_all();
  CHECK(only_verdict().link == links.at("a"));
  SUBCASE("it answers") {
    logic.on_connected(now, late.link, fx);
    REQUIRE(fx.verdicts.size() == 2);
    CHECK(fx.verdicts[0].link == late.link);
    CHECK(fx.verdicts[1].code == 0);
  }
  SUBCASE("it stays away") {
    pass(5'000);
    CHECK(only_verdict().why.ends_with("host-b:1 has not answered"));
  }
}

TEST_CASE_FIXTURE(router_fixture, "closing ends every request") {
  publish({{"a", entry_of("a")}});
  connect_all();
  request();
  only_verdict();
  publish({});
  request();
  logic.close(fx);
  REQUIRE(fx.verdicts.size() == 2);
  CHECK(fx.verdicts[0].code == client::code::connection_loss);
  CHECK(fx.verdicts[1].code == client::code::closed);
  CHECK(fx.drops == std::vector{links.at("a")});
}

}  // namespace
}  // namespace troupe::named
