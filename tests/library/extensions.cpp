#include <doctest/doctest.h>
#include <signal.h>

#include <troupe/async.hpp>
#include <troupe/testing.hpp>

#include "schema/request_types.capnp.h"

using namespace troupe;
using doctest::Contains;

namespace {

std::string plugin_in(const char* variable) {
  const char* file = std::getenv(variable);
  REQUIRE(file != nullptr);
  return file;
}

template <class Request>
using payment = client::typed_call<Request, wire::CounterReply>;

/// What a typed client of release 0.4 sends.
client::call unidentified_payment() {
  auto call = payment<wire::CounterRequest>("test.pay", 1).encoded();
  std::string_view message = call.request;
  take_request_tag(message);
  call.request.resize(message.size());
  call.version = 0;
  return call;
}

}  // namespace

TEST_CASE("a typed call without a version reaches the version with its schema, or none") {
  const testing::ensemble nodes({.plugins = {plugin_in("VERSIONS_PLUGIN")}});
  async::client zk(nodes.connect_string());
  CHECK(zk.call(payment<wire::CounterRequest>("test.pay")).get()->getValue() == 1);
  CHECK(zk.call(payment<wire::ListRequest>("test.pay")).get()->getValue() == 2);
  CHECK_THROWS_WITH(zk.call(payment<wire::LockRequest>("test.pay")).get(), Contains("same schema"));
  CHECK_THROWS_WITH(zk.call(payment<wire::LockRequest>("troupe.counter")).get(), Contains("same schema"));
  CHECK_THROWS_WITH(zk.call(unidentified_payment()).get(), Contains("mark one as `default`"));
}

TEST_CASE("the default version takes the calls that identify no schema") {
  const testing::ensemble nodes({.plugins = {plugin_in("VERSIONS_PLUGIN")},
                                 .settings = {R"(request-types=[{name="test.pay", version=1, default=true}])"}});
  async::client zk(nodes.connect_string());
  CHECK(client::typed_reply<wire::CounterReply>(zk.call(unidentified_payment()).get())->getValue() == 1);
  CHECK(zk.call({"test.pay", "{}"}).get().bytes.starts_with(R"({"value":"1")"));
  CHECK(zk.call(payment<wire::ListRequest>("test.pay")).get()->getValue() == 2);
}

TEST_CASE("a call stays below the chroot of its client") {
  const testing::ensemble nodes;
  async::client root(nodes.connect_string());
  for (const auto* path : {"/app/real", "/staging/app/copy", "/staging2"}) root.ensure_path(path).get();
  async::client staging(nodes.connect_string() + "/staging");
  const auto call = [&](const char* type, const std::string& path) {
    return doctest::String(staging.call({type, R"({"path":")" + path + "\"}"}).get().bytes.c_str());
  };
  CHECK(call("troupe.list", "/app") == Contains("copy"));
  CHECK(call("troupe.lock", "/lock") == Contains(R"("entry":"/lock/)"));
  CHECK(root.exists("/staging/lock").get().stat.has_value());
  for (const auto* outside : {"2", "", "/../app"}) CHECK_THROWS(call("troupe.delete-recursive", outside));
  staging.request(client::batch{{client::call{"troupe.delete-recursive", R"({"path":"/app"})"}}}).get();
  CHECK(root.exists("/app/real").get().stat.has_value());
  CHECK_FALSE(root.exists("/staging/app").get().stat.has_value());
}

TEST_CASE("a handler can leave the chroot of its caller, and a client can keep its chroot out of calls") {
  const testing::ensemble nodes({.plugins = {plugin_in("VERSIONS_PLUGIN")}});
  async::client root(nodes.connect_string());
  root.upsert("/name", "root").get();
  root.upsert("/shop/name", "shop").get();
  async::client shop(nodes.connect_string() + "/shop");
  async::client as_before({.nodes = {nodes.connect_string() + "/shop"}, .chroot_in_calls = false});
  const client::call where{"test.where", "?"};
  for (auto* zk : {&shop, &as_before}) zk->sync().get();
  CHECK(root.call(where).get().bytes == "root in root");
  CHECK(shop.call(where).get().bytes == "shop in root");
  CHECK(as_before.call(where).get().bytes == "root in root");
  CHECK(as_before.get_data("/name").get().bytes == "shop");
}

TEST_CASE("a leader-only actor answers through a follower, and a graceful stop closes its session") {
  testing::ensemble nodes(
      {3,
       {plugin_in("REPORTER_PLUGIN")},
       {R"(actors=[{name="it", type="test.reporter", callers="world:anyone", leader-only=true, client-identity="digest:ann", client-password-file="node.conf"}])",
        "min-session-timeout=300s", "max-session-timeout=300s"}});
  const int leader = nodes.leader();
  const auto report = "/it-" + std::to_string(leader);
  async::client zk(nodes.connect_string(leader % 3 + 1));
  const auto wait_until_exists = [&](bool wanted) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (zk.exists(report).get().stat.has_value() != wanted) REQUIRE(std::chrono::steady_clock::now() < deadline);
  };
  wait_until_exists(true);
  const auto process = zk.ask("it", "pid").get().bytes;
  REQUIRE(::kill(std::stoi(process), SIGTERM) == 0);
  wait_until_exists(false);
  nodes.kill(leader);
  nodes.leader();
  zk.sync().get();
  CHECK(zk.ask("it", "pid").get().bytes != process);
}

TEST_CASE("the caller of a custom actor that fails learns its code, and that it may have acted") {
  const testing::ensemble nodes(
      {1,
       {plugin_in("REPORTER_PLUGIN")},
       {R"(actors=[{name="it", type="test.reporter", callers="world:anyone", client-identity="digest:ann", client-password-file="node.conf"}])"}});
  async::client zk(nodes.connect_string());
  const auto failure_of = [&](const std::string& actor, const std::string& message) {
    try {
      zk.ask(actor, message).get();
    } catch (const client::failure& error) {
      return error;
    }
    throw std::logic_error("the request has succeeded");
  };
  const auto refused = failure_of("it", "refuse");
  CHECK(refused.is(zk::err::system_error));
  CHECK(refused.actor_code() == static_cast<int>(zk::err::node_exists));
  CHECK(refused.may_have_been_done());
  const auto thrown = failure_of("it", "throw");
  CHECK(thrown.actor_code() == 0);
  CHECK(thrown.may_have_been_done());
  CHECK_FALSE(failure_of("nobody", "").may_have_been_done());
  const auto timeout = static_cast<int>(zk::err::request_timeout);
  CHECK(client::failure(timeout, "ask", {}, {}).may_have_been_done());
  CHECK_FALSE(client::failure(timeout, "call", {}, {}).may_have_been_done());
}

TEST_CASE("a node that crashes in a custom actor names the plug-in, and serves again without the actor") {
  std::string fault;
  SUBCASE("abort") { fault = "abort"; }
  SUBCASE("exit") { fault = "exit"; }
  SUBCASE("_Exit") { fault = "_Exit"; }
  SUBCASE("stack overflow") { fault = "recurse"; }
  const testing::ensemble nodes(
      {1,
       {plugin_in("REPORTER_PLUGIN")},
       {R"(actors=[{name="it", type="test.reporter", callers="world:anyone", client-identity="digest:ann", client-password-file="node.conf"}])"}});
  async::client zk(nodes.connect_string());
  CHECK_THROWS(zk.ask("it", fault).get());
  zk.sync().get();
  REQUIRE(nodes.server_log(1).find("the node has crashed in the plug-in ") != std::string::npos);
  CHECK_THROWS_WITH(zk.ask("it", fault).get(), Contains("has ended"));
  zk.create("/afterwards", "").get();
}

TEST_CASE("a built-in type gives the client's default_acl to its new znodes, also below a chroot") {
  const testing::ensemble nodes(1);
  async::client other(nodes.connect_string());
  other.create("/app", "").get();
  async::client owner({.nodes = {nodes.connect_string() + "/app"},
                       .auth = {{"digest", "owner:secret"}},
                       .default_acl = client::acl_of_creator()});
  owner.call({.type = "troupe.counter", .request = R"({"path": "/n", "add": 1, "create": true})"}).get();
  CHECK(owner.get_data("/n").get().bytes == "1");
  CHECK_THROWS_WITH(other.set_data("/app/n", "0").get(), Contains("permission denied"));
}
