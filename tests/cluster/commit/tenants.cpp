/// Limits per tenant, and the top clients and paths.

#include "cluster/commit/tenants/heavy_hitters.hpp"
#include "cluster/commit/tenants/tenant_matcher.hpp"
#include "cluster/commit/tenants/token_bucket.hpp"
#include "cluster/commit/tenants/usage_counter.hpp"
#include "tests/cluster/commit/harness.hpp"

namespace troupe::test {
namespace {

commit::settings with_limits(commit::tenant_limits limits) {
  commit::settings config;
  config.limits = std::move(limits);
  config.super_digest = tree::digest_id("super:secret").name;
  return config;
}

void log_in_as(client& who, std::string_view login) {
  who.connect().send(op::auth, body().i32(0).str("digest").str(login), zk::xid_auth);
  REQUIRE(who.take()->error() == err::ok);
}

void send_reads(client& who, int count, std::string_view path = "/") {
  for (int i = 0; i < count; ++i) who.send(op::get_data, path_watch(path));
}

int count_replies(client& who) {
  int count = 0;
  while (who.take()) ++count;
  return count;
}

}  // namespace

TEST_CASE("limits are read as they were written, and an invalid line is named and skipped") {
  const commit::tenant_limits limits{{"x509:CN=a b,O=tenant=c", 1, 2, 3, 4}, {"/a b", 0, 5}, {"ip:::1/64"}};
  CHECK(commit::parse_limits(commit::limits_text(limits)).limits == limits);
  for (const std::string line : {"tenant=ann", "tenant=/a/", "tenant=ip:x", "requests=-1 tenant=/a", "requests=1",
                                 "connections=1 tenant=/a", "bytes=1000000000001 tenant=/a", "rate=1 tenant=/a"}) {
    CAPTURE(line);
    const auto parsed = commit::parse_limits("tenant=/b\n" + line);
    CHECK(parsed.limits.size() == 1);
    CHECK(parsed.problem.starts_with("line 2: "));
  }
  std::string many;
  for (std::size_t i = 0; i < commit::max_tenants; ++i) many += "tenant=/" + std::to_string(i) + "\n";
  CHECK(commit::parse_limits(many).problem.empty());
  CHECK(commit::parse_limits(many + "tenant=/more").limits.size() == commit::max_tenants);
}

TEST_CASE("a connection belongs to every tenant that matches an identity, and a path to every subtree above it") {
  const auto ann = tree::digest_id("ann:apple");
  const commit::tenant_matcher matcher(commit::tenant_limits{
      {"ip:10.0.0.0/8"}, {"ip:10.1.2.3"}, {"digest:ann"}, {"digest:" + ann.name}, {"/a"}, {"/a/b"}, {"ip:::/64"}});
  const auto of = [&](const tree::credentials& creds, std::string_view path) {
    commit::tenant_numbers found;
    matcher.add_of_credentials(creds, found);
    matcher.add_of_path(path, found);
    std::sort(found.begin(), found.end());
    return found;
  };
  CHECK(of({{"ip", "10.1.2.3"}, ann}, "/a/b/c") == commit::tenant_numbers{0, 1, 2, 3, 4, 5});
  CHECK(of({{"ip", "10.1.2.4"}, tree::digest_id("ann:other")}, "/a/bc") == commit::tenant_numbers{0, 2, 4});
  CHECK(of({{"ip", "11.0.0.1"}, {"sasl", "ann"}}, "/ab").empty());
  CHECK(of({{"ip", "::1"}}, "") == commit::tenant_numbers{6});
}

TEST_CASE("a token bucket holds one second's worth, pays off debt, and survives jumps of the clock") {
  commit::token_bucket bucket(10, 5'000);
  CHECK(bucket.has_token(1'000'000'000'000));
  bucket.take(30);
  CHECK_FALSE(bucket.has_token(0));
  CHECK_FALSE(bucket.has_token(2'099));
  CHECK(bucket.has_token(2'100));
}

TEST_CASE("requests over a rate wait in their order, connections take turns, and pings and other tenants pass") {
  ensemble e(1, with_limits({{"digest:ann", 20}}));
  client first(e), second(e), other(e);
  log_in_as(first, "ann:apple");
  log_in_as(second, "ann:apple");
  other.connect();
  e.tick(100);
  send_reads(first, 100);
  send_reads(second, 100);
  send_reads(other, 100);
  CHECK(count_replies(first) == 20);
  CHECK(count_replies(second) == 0);
  CHECK(count_replies(other) == 100);
  second.send(op::ping, "", zk::xid_ping);
  CHECK(second.take()->xid() == zk::xid_ping);
  for (int i = 0; i < 20; ++i) e.tick(50);
  CHECK(count_replies(first) == 10);
  for (std::int32_t xid = 1; xid <= 10; ++xid) CHECK(second.take()->xid() == xid);
  CHECK(count_replies(second) == 0);
  CHECK(e.at(1).report_tenants().throttled_connections == 2);
  first.lost();
  for (int i = 0; i < 5; ++i) e.tick(1'000);
  CHECK(count_replies(second) == 90);
  CHECK(e.at(1).report_tenants().throttled_connections == 0);
  CHECK_FALSE(second.ended());
}

TEST_CASE("a subtree's rate counts the bytes of replies, covers every part of a multi, and spares superusers") {
  ensemble e(1, with_limits({{"/a", 0, 1'000}}));
  client user(e), superuser(e);
  user.connect();
  log_in_as(superuser, "super:secret");
  e.tick(100);
  superuser.call(op::create, create_body("/a", std::string(5'000, 'x')));
  user.call(op::get_data, path_watch("/a"));
  user.call(op::create, create_body("/b"));
  user.send(op::multi, multi_body({{op::del, path_version("/b")}, {op::create, create_body("/a/c")}}));
  for (int i = 0; i < 4; ++i) e.tick(1'000);
  CHECK(count_replies(user) == 0);
  superuser.call(op::get_data, path_watch("/a"));
  e.tick(1'000);
  CHECK(count_replies(user) == 1);
  CHECK(e.db().find("/a/c") != nullptr);
}

TEST_CASE("pipelined reads keep to a rate of bytes, whatever else they wait for") {
  auto config = with_limits({{"ip:127.0.0.1", 0, 100'000}});
  config.patience_without_leader_ms = 2'500;
  ensemble e(1, config);
  client flooder(e), other(e);
  other.connect().call(op::create, create_body("/large", std::string(10'000, 'x')));
  e.tick(1'000);
  SUBCASE("a write") {
    flooder.connect().send(op::set_data, set_body("/", ""));
    send_reads(flooder, 300, "/large");
  }
  SUBCASE("the write that creates the znode") {
    flooder.connect().send(op::create, create_body("/new", std::string(10'000, 'x')));
    send_reads(flooder, 300, "/new");
  }
  SUBCASE("a write, before lists of children") {
    other.call(op::create, create_body("/large/" + std::string(10'000, 'x')));
    flooder.connect().send(op::set_data, set_body("/", ""));
    for (int i = 0; i < 300; ++i) flooder.send(op::get_children, path_watch("/large"));
  }
  SUBCASE("the handshake") {
    flooder.ask_session();
    send_reads(flooder, 300, "/large");
  }
  SUBCASE("the round of linearizable reads") {
    flooder.connect().send(op::auth, body().i32(0).str("troupe").str("linearizable-reads"), zk::xid_auth);
    send_reads(flooder, 300, "/large");
  }
  SUBCASE("an election") {
    flooder.connect();
    e.role(1, commit::role::looking);
    send_reads(flooder, 301, "/large");
    e.role(1, commit::role::leading);
  }
  for (int round = 0; round < 3; ++round) {
    e.commit();
    e.take_turn(1);
  }
  const auto burst = count_replies(flooder);
  CHECK(burst >= 9);
  CHECK(burst <= 12);
  send_reads(other, 1);
  for (int i = 0; i < 3; ++i) e.tick(100);
  CHECK(count_replies(other) == 1);
  for (int i = 0; i < 30; ++i) e.tick(1'000);
  CHECK(burst + count_replies(flooder) == 301);
}

TEST_CASE("reads within a rate of bytes do not stall the writes after them, and pay only for their real size") {
  ensemble e(1, with_limits({{"/", 0, 100'000}}));
  client user(e);
  user.connect();
  e.tick(100);
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 20; ++i) {
      user.send(op::set_data, set_body("/", std::string(1'000, 'x')));
      send_reads(user, 1, "/absent");
    }
    CHECK(e.in_flight() == 20);
    e.commit();
  }
  CHECK(e.at(1).report_tenants().delayed_requests == 0);
}

TEST_CASE("throttled requests that a step has no budget for go on in the next steps") {
  ensemble e(1, with_limits({{"/", 100}}));
  client user(e);
  user.connect();
  e.tick(100);
  send_reads(user, 300);
  CHECK(count_replies(user) == 100);
  e.now_ms += 1'000;
  auto last = e.step(1, 10, [&](auto& node, auto& fx) { node.on_tick(e.now_ms, fx); });
  CHECK(last.wants_turn);
  while (last.wants_turn) last = e.step(1, 10, [&](auto& node, auto& fx) { node.resume(e.now_ms, fx); });
  CHECK(count_replies(user) == 100);
}

TEST_CASE("only a session with ephemeral znodes may move to a node where its tenant has all its connections") {
  for (const bool has_lock : {false, true}) {
    ensemble e(2, with_limits({{.tenant = "ip:127.0.0.1", .connections = 1}}));
    client resident(e), before(e, 2), after(e);
    resident.connect().call(op::exists, path_watch("/"));
    before.connect().call(op::create, create_body("/lock", "", has_lock ? 1 : 0));
    before.lost();
    after.ask_again(before.session);
    e.commit();
    REQUIRE(after.take_session());
    after.send(op::exists, path_watch("/"));
    CHECK(after.ended() != has_lock);
  }
}

TEST_CASE("an actor client over a rate still gets a reply in each quarter of its session timeout") {
  ensemble e(1, with_limits({{"/", 0, 1}}));
  client actor(e, 1, actor_port_bit);
  actor.connect();
  e.tick(100);
  send_reads(actor, 5);
  CHECK(count_replies(actor) == 1);
  for (int i = 0; i < 5; ++i) e.tick(actor.timeout_ms / 20);
  CHECK(count_replies(actor) == 1);
}

TEST_CASE("limits in the znode reach every node, and connections from before count but stay") {
  ensemble e(2, with_limits({}));
  client superuser(e), old_one(e, 2), old_two(e, 2), late(e, 2);
  log_in_as(superuser, "super:secret");
  old_one.connect();
  old_two.connect();
  const auto create = create_body(commit::limits_path, "connections=1 tenant=ip:127.0.0.1\n");
  CHECK(old_one.call(op::create, create).error() == err::no_auth);
  CHECK(superuser.call(op::create, create).error() == err::ok);
  late.connect().send(op::exists, path_watch("/"));
  CHECK(late.ended());
  CHECK(old_two.call(op::exists, path_watch("/")).error() == err::ok);
  CHECK(e.at(2).report_tenants().tenants.at(0).connections == 2);
  superuser.call(op::del, path_version(commit::limits_path));
  CHECK(e.at(2).report_tenants().tenants.empty());
}

TEST_CASE("a heavy key is found among far more keys than there are entries") {
  commit::heavy_hitters counter;
  for (int i = 0; i < 2'000; ++i) counter.add(i % 20 == 19 ? "heavy" : std::to_string(i), "", 1, 0);
  REQUIRE(counter.entries().size() == commit::heavy_hitters::capacity);
  const auto& all = counter.entries();
  const auto heavy = std::find_if(all.begin(), all.end(), [](const auto& one) { return one.name == "heavy"; });
  REQUIRE(heavy != all.end());
  CHECK(heavy->requests == 100);
}

TEST_CASE("samples estimate the shares of clients that take turns, and old windows are forgotten") {
  commit::usage_counter counter;
  const tree::database db;
  const std::string frame = body().i32(1).i32(static_cast<int>(op::exists)).raw(path_watch("/"));
  const tree::credentials busy{{"ip", "10.0.0.1"}}, calm{{"ip", "10.0.0.2"}};
  for (int i = 0; i < 40'000; ++i) counter.on_request(i % 4 == 0 ? calm : busy, frame);
  commit::tenant_report report;
  counter.report(db, false, report);
  REQUIRE(report.for_anybody.clients.size() == 2);
  CHECK(static_cast<double>(report.for_anybody.clients[0].requests) == doctest::Approx(30'000).epsilon(0.2));
  CHECK(static_cast<double>(report.for_anybody.clients[1].requests) == doctest::Approx(10'000).epsilon(0.2));
  counter.on_tick(commit::usage_counter::window_ms);
  counter.on_tick(2 * commit::usage_counter::window_ms);
  counter.report(db, false, report);
  CHECK(report.for_anybody.clients.empty());
}

TEST_CASE("the top list separates users that share a certificate, and certificates that share a user") {
  commit::usage_counter counter;
  const auto read_as = [&](tree::credentials who, std::size_t bytes) {
    who.insert(who.begin(), {"ip", "10.0.0.1"});
    counter.on_read_reply(who, op::get_data, {}, bytes);
  };
  read_as({{"x509", "CN=app"}, {"sasl", "ann"}}, 400);
  read_as({{"x509", "CN=app"}, {"sasl", "bob"}}, 300);
  read_as({{"x509", "CN=other"}, {"sasl", "bob"}}, 200);
  read_as({{"x509", "CN=app"}}, 100);
  commit::tenant_report report;
  counter.report(tree::database(), true, report);
  std::vector<std::string> identities;
  identities.reserve(report.for_superusers.clients.size());
  for (const auto& one : report.for_superusers.clients) identities.push_back(one.identity);
  CHECK(identities == std::vector<std::string>{"sasl:ann x509:CN=app", "sasl:bob x509:CN=app", "sasl:bob x509:CN=other",
                                               "x509:CN=app"});
}

TEST_CASE("the public top list has only names that an anonymous client can list") {
  for (const bool enforced : {false, true}) {
    commit::settings config;
    if (enforced) config.enforced_schemes = {"digest"};
    ensemble e(1, config);
    client ann(e);
    log_in_as(ann, "ann:apple");
    ann.call(op::create, create_body("/locked", "", 0, {{zk::perm::all, tree::digest_id("ann:apple")}}));
    ann.call(op::create, create_body("/locked/open"));
    ann.call(op::exists, path_watch("/absent"));
    const auto report = e.at(1).report_tenants();
    CHECK(report.for_superusers.paths.size() == 3);
    CHECK(report.for_superusers.clients.at(0).identity == "digest:ann");
    CHECK(report.for_anybody.clients.at(0).identity.empty());
    std::vector<std::string> names;
    names.reserve(report.for_anybody.paths.size());
    for (const auto& path : report.for_anybody.paths) names.push_back(path.name);
    CHECK(names == (enforced ? std::vector<std::string>{} : std::vector<std::string>{"/locked", "/"}));
  }
}

}  // namespace troupe::test
