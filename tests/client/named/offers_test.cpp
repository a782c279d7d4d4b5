#include <doctest/doctest.h>

#include <list>

#include "client/named/logic/service_state.hpp"
#include "client/named/logic/singleton_state.hpp"
#include "schema/parent_acl.hpp"
#include "tests/client/recipes/fake_ensemble.hpp"

namespace troupe::named {
namespace {

using recipes_test::fake_client;
using recipes_test::fake_ensemble;
using recipes_test::fault;
using recipes_test::never;

struct candidate_host final : singleton_state::host {
  explicit candidate_host(fake_ensemble& ensemble) : zk(ensemble), state(zk, *this, "/s", "", std::chrono::seconds(5)) {
    zk.on_session = [this](const auto& event) { state.on_session(event); };
  }
  bool start_actor(zxid_t token, const std::string& name) override {
    CHECK_FALSE(runs);
    CHECK(token > fencing);
    fencing = token;
    entry = "/s/" + name;
    ++starts;
    return runs = !factory_fails;
  }
  void stop_actor(stop_mode mode) override {
    CHECK(runs);
    stops.push_back(mode);
    if (!hangs) zk.after(std::chrono::milliseconds(1), [this] { end_actor(); });
  }
  void drain_proxies(std::function<void()> then) override { then(); }
  bool abandon_actor() override {
    ++times_blocked;
    runs = waits;
    return !waits;
  }
  void on_refusal(std::int32_t) override { ++refusals; }
  void end_actor() {
    if (std::exchange(runs, false)) state.on_actor_ended();
  }

  fake_client zk;
  singleton_state state;
  bool runs = false;
  bool hangs = false;
  bool waits = false;
  int times_blocked = 0;
  bool factory_fails = false;
  int starts = 0;
  int refusals = 0;
  zxid_t fencing = 0;
  std::string entry;
  std::vector<stop_mode> stops;
};

bool run_until(fake_ensemble& ensemble, const std::function<bool()>& done) {
  return ensemble.run(done, 5'000, never, 0, fault::answers_lost);
}

TEST_CASE("whatever fault comes at whatever step, one singleton runs in the end, and never two that pass the fence") {
  for (const auto what : {fault::answers_lost, fault::requests_lost, fault::session_expired, fault::long_outage}) {
    for (std::size_t at = 0; at < 60; ++at) {
      CAPTURE(static_cast<int>(what));
      CAPTURE(at);
      fake_ensemble ensemble(static_cast<std::uint32_t>(at));
      candidate_host a(ensemble);
      candidate_host b(ensemble);
      const auto passes = [&](const candidate_host& one) { return one.runs && ensemble.tree.contains(one.entry); };
      const auto is_late = [&] {
        REQUIRE_FALSE((passes(a) && passes(b)));
        return ensemble.now_ms > 60'000;
      };
      ensemble.run(is_late, 5'000, at, at % 2, what);
      CHECK(a.runs != b.runs);
      auto& leader = a.runs ? a : b;
      auto& other = a.runs ? b : a;
      leader.end_actor();
      REQUIRE(run_until(ensemble, [&] { return other.runs; }));
      CHECK(other.fencing > leader.fencing);
    }
  }
}

TEST_CASE("a singleton in doubt is stopped, and keeps its successor out until it has ended or is killed") {
  fake_ensemble ensemble(1);
  candidate_host first(ensemble);
  REQUIRE(run_until(ensemble, [&] { return first.runs; }));
  candidate_host second(ensemble);
  first.hangs = true;
  first.zk.suffer(fault::long_outage);
  REQUIRE(run_until(ensemble, [&] { return second.runs; }));
  CHECK(first.stops == std::vector{stop_mode::at_once, stop_mode::kill});
}

TEST_CASE("a host that waits for its blocked singleton keeps the successor out") {
  fake_ensemble ensemble(1);
  candidate_host first(ensemble);
  REQUIRE(run_until(ensemble, [&] { return first.runs; }));
  candidate_host second(ensemble);
  first.hangs = true;
  first.waits = true;
  first.state.end([] {});
  CHECK_FALSE(run_until(ensemble, [&] { return second.runs; }));
  CHECK(first.times_blocked == 1);
  first.end_actor();
  CHECK(run_until(ensemble, [&] { return second.runs; }));
}

TEST_CASE("a member registers again, at whatever step its znode is deleted") {
  for (int at = 0; at < 20; ++at) {
    CAPTURE(at);
    fake_ensemble ensemble(static_cast<std::uint32_t>(at));
    fake_client zk(ensemble);
    service_state member(zk, "/m", "", [](std::int32_t) {});
    member.start();
    REQUIRE(run_until(ensemble, [&] { return !ensemble.children_of("/m").empty(); }));
    for (int i = 0; i < at; ++i) ensemble.step();
    REQUIRE(ensemble.execute(1, client::remove{"/m/" + ensemble.children_of("/m").front()}).ok());
    run_until(ensemble, [] { return false; });
    CHECK(ensemble.children_of("/m").size() == 1);
  }
}

TEST_CASE("idle members and candidates send no requests") {
  fake_ensemble ensemble(1);
  candidate_host first(ensemble);
  candidate_host second(ensemble);
  fake_client zk(ensemble);
  std::list<service_state> members;
  for (int i = 0; i < 3; ++i) members.emplace_back(zk, "/m", "", [](std::int32_t) {}).start();
  run_until(ensemble, [] { return false; });
  CHECK(ensemble.children_of("/m").size() == 3);
  CHECK_FALSE(ensemble.step());
}

TEST_CASE("an entry asks for the ACL of its parent") {
  fake_ensemble ensemble(1);
  ensemble.refuses = [](const recipes::client_request& request) {
    const auto* create = std::get_if<client::create>(&request);
    return create != nullptr && create->mode == client::create_mode::ephemeral_sequential &&
                   !requests_parent_acl(create->acl)
               ? recipes_test::no_auth
               : 0;
  };
  candidate_host one(ensemble);
  REQUIRE(run_until(ensemble, [&] { return one.runs; }));
  CHECK(one.refusals == 0);
}

TEST_CASE("a candidate that ends stops its actor before it deletes its entry") {
  fake_ensemble ensemble(1);
  candidate_host one(ensemble);
  REQUIRE(run_until(ensemble, [&] { return one.runs; }));
  bool has_ended = false;
  one.state.end([&] { has_ended = true; });
  REQUIRE(run_until(ensemble, [&] { return !ensemble.tree.contains(one.entry); }));
  CHECK_FALSE(one.runs);
  CHECK_FALSE(run_until(ensemble, [&] { return one.starts > 1; }));
  CHECK(has_ended);
  CHECK(one.stops == std::vector{stop_mode::after_mailbox});
}

TEST_CASE("a refused entry and a failing factory are tried again, with growing pauses") {
  fake_ensemble ensemble(1);
  ensemble.refuses = [](const auto&) { return recipes_test::no_auth; };
  candidate_host one(ensemble);
  one.factory_fails = true;
  REQUIRE(run_until(ensemble, [&] { return one.refusals == 2; }));
  ensemble.refuses = nullptr;
  REQUIRE(run_until(ensemble, [&] { return one.starts == 8; }));
  CHECK(ensemble.now_ms > 10'000);
}

TEST_CASE("a member of a service registers again in a new session, and leaves no znode behind") {
  fake_ensemble ensemble(1);
  fake_client zk(ensemble);
  service_state member(zk, "/s", "data", [](std::int32_t code) { FAIL("refused: " << code); });
  zk.on_session = [&](const auto& event) { member.on_session(event); };
  member.start();
  const auto settle = [&] {
    run_until(ensemble, [] { return false; });
    return ensemble.children_of("/s");
  };
  const auto first = settle();
  REQUIRE(first.size() == 1);
  zk.suffer(fault::long_outage);
  CHECK(settle() == first);
  zk.suffer(fault::session_expired);
  const auto second = settle();
  CHECK(second.size() == 1);
  CHECK(second != first);
  member.end([] {});
  CHECK(settle().empty());
}

}  // namespace
}  // namespace troupe::named
