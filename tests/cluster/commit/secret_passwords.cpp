// Secret session passwords, and how the hold of `troupe migrate back` replaces them with ZooKeeper's.

#include "cluster/commit/way_back_order.hpp"
#include "cluster/tree/operator_login.hpp"
#include "harness.hpp"
#include "schema/zookeeper_records.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

/// Two nodes that admit no client without a certificate.
struct secret_ensemble {
  struct ticket {
    session_id session = 0;  ///< 0: refused as expired
    std::string password{};
  };

  ensemble e;

  explicit secret_ensemble(level_t level = known_level, commit::settings config = demanding())
      : e(2, std::move(config)) {
    e.allow_level(level);
    e.commit();
  }
  static commit::settings demanding() {
    return {.demands_certificates = true, .nonce_secret = "seed", .operator_tokens = {"token"}};
  }
  static std::string public_password(session_id id) {
    const auto bytes = session::password_of(id);
    return {bytes.data(), bytes.size()};
  }
  ticket response_to(client& c) {
    e.commit();
    const auto frame = c.take().value().frame;
    jute::reader in(frame);
    const auto response = zk::read_connect_response(in);
    return {response.session, std::string(response.password)};
  }
  ticket open(client& c) {
    c.ask_session();
    return response_to(c);
  }
  ticket resume(client& c, const ticket& former) {
    c.ask_session(10'000, former.session, former.password);
    return response_to(c);
  }
  ticket resume_at(node_id node, const ticket& former) {
    client c(e, node);
    return resume(c, former);
  }
  commit::way_back_answer order(commit::way_back_order given) {
    const auto exchange = [&](std::string_view scheme, std::string_view secret) {
      given.scheme = scheme;
      given.secret = secret;
      client command(e);
      command.frame(encode(given));
      return command.take().value().frame;
    };
    const auto proof = tree::operator_proof("token", exchange(tree::challenge_scheme, tree::challenge_request));
    const auto answer = commit::decode_way_back_answer(exchange("operator", proof.value())).value();
    e.commit();
    return answer;
  }
  void hold() { order({.what = commit::way_back_order::kind::hold, .run = 1, .servers = "zk:2181"}); }
};

}  // namespace

TEST_CASE_FIXTURE(secret_ensemble,
                  "the password that follows from the id neither resumes nor disturbs a secret session") {
  client owner(e);
  const auto own = open(owner);
  CHECK(own.password != public_password(own.session));
  for (const auto node : {node_id{1}, node_id{2}}) {
    e.at(node).take_touched();
    client thief(e, node);
    thief.ask_again(own.session);
    CHECK(thief.ended());
    auto guess = own;
    guess.password.back() ^= 1;
    CHECK(resume_at(node, guess).session == 0);
    CHECK(e.at(node).take_touched().empty());
  }
  CHECK(owner.call(op::sync, body().str("/")).error() == err::ok);
  CHECK(resume_at(2, own).password == own.password);
}

TEST_CASE_FIXTURE(secret_ensemble, "a node that does not know a session yet checks the password once it does") {
  e.hold(2);
  client owner(e);
  const auto own = open(owner);
  client thief(e, 2);
  thief.ask_again(own.session);
  client moved(e, 2);
  moved.ask_session(10'000, own.session, own.password);
  e.commit();
  e.catch_up();
  CHECK(response_to(thief).session == 0);
  CHECK(response_to(moved).password == own.password);
}

TEST_CASE("a session has ZooKeeper's password on an open ensemble, and keeps it if it began below level 10") {
  secret_ensemble unsecured(known_level, {});
  client anybody(unsecured.e);
  const auto first = unsecured.open(anybody);
  CHECK(first.password == secret_ensemble::public_password(first.session));

  secret_ensemble older(9);
  client early(older.e);
  const auto second = older.open(early);
  CHECK(second.password == secret_ensemble::public_password(second.session));
  older.e.raise_level(10);
  older.e.commit();
  CHECK(older.resume_at(2, second).password == second.password);
}

TEST_CASE("a local session keeps its secret password when it becomes global") {
  auto config = secret_ensemble::demanding();
  config.local_sessions = true;
  config.upgrades_local_sessions = true;
  secret_ensemble nodes(known_level, config);
  client first(nodes.e, 2);
  const auto own = nodes.open(first);
  REQUIRE(nodes.e.db().find_session(own.session) == nullptr);
  CHECK(own.password != secret_ensemble::public_password(own.session));
  client second(nodes.e, 2);
  CHECK(nodes.resume(second, own).password == own.password);
  CHECK(second.call(op::create, create_body("/lock", "", 1)).error() == err::ok);
  CHECK(nodes.resume_at(1, own).password == own.password);
}

TEST_CASE_FIXTURE(secret_ensemble, "a hold gives a secret session ZooKeeper's password, which outlasts a cancel") {
  client owner(e);
  const auto own = open(owner);
  hold();
  CHECK(owner.ended());
  const auto before = order({});
  CHECK(before.secret_sessions == 1);
  CHECK(before.reconnected == 0);
  CHECK(before.reconnect_ms == 10'000);

  const auto shared = resume_at(1, own);
  CHECK(shared.password == public_password(own.session));
  e.tick(500);
  const auto after = order({});
  CHECK(after.reconnected == 1);
  CHECK(after.reconnect_ms == 9'500);

  order({.what = commit::way_back_order::kind::cancel, .zxid = after.hold.value().changed});
  CHECK(resume_at(2, shared).session == own.session);
  CHECK(resume_at(2, own).session == own.session);
  client later(e);
  const auto next = open(later);
  CHECK(next.password != public_password(next.session));
}

TEST_CASE_FIXTURE(secret_ensemble, "a node that has not applied the hold does not report the session as expired") {
  client owner(e);
  const auto own = open(owner);
  e.hold(2);
  hold();
  const auto shared = resume_at(1, own);
  client early(e, 2);
  early.ask_again(own.session);
  CHECK(early.ended());
  e.catch_up();
  CHECK(resume_at(2, shared).session == own.session);
}
