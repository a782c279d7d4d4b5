// A user's unit test of the request types in shop_calls.cpp.

#include <doctest/doctest.h>

#include <troupe/plugin_testing.hpp>

#include "shop.capnp.h"

using namespace troupe;
using doctest::Contains;

/// This program has no CAF.
void add_shop_actors(plugin_registry& registry) { registry.add_actor("shop.till", {}); }

namespace {

struct shop_fixture {
  testing::memory_tree tree{troupe_plugin};

  /// Returns the error code, or 0.
  std::int32_t reserve(const std::string& seat) {
    client::typed_call<shop::Reserve> call;
    call->setSeat(seat);
    try {
      tree.call(call);
      return 0;
    } catch (const client::failure& error) {
      return error.code();
    }
  }
};

constexpr std::int32_t number(zk::err code) { return static_cast<std::int32_t>(code); }

}  // namespace

TEST_CASE_FIXTURE(shop_fixture, "typed and JSON calls change the tree, and are checked as in a node") {
  client::typed_call<shop::Pay> pay;
  pay->setEuros(3);
  CHECK(tree.call(pay)->getCents() == 300);
  CHECK(tree.call({"shop.pay", R"({"cents": 7})", 2}).bytes == R"({"cents":"7"})");
  CHECK_THROWS_WITH(tree.call(client::typed_call<shop::PayV2>("shop.pay", 1)), Contains("same schema"));
  CHECK_THROWS_WITH(tree.call(client::typed_call<shop::Peek>()), Contains("read-only"));
  CHECK(reserve("/" + std::string(200, 'x')) == number(zk::err::quota_exceeded));
  CHECK(tree.children("/") == std::vector<std::string>{"paid-0000000000", "paid-0000000001", "zookeeper"});
  CHECK(tree.get("/paid-0000000001")->data == "7");
}

TEST_CASE_FIXTURE(shop_fixture, "a failed call is undone, and an ephemeral ends with its session") {
  const auto first = tree.session();
  CHECK(reserve("/seat") == 0);
  const auto before = tree.children("/");
  const auto second = tree.open_session();
  CHECK(reserve("/seat") == 409);
  CHECK(tree.children("/") == before);
  tree.close_session(first);
  CHECK_THROWS_AS(tree.use_session(first), std::invalid_argument);
  tree.set_time_ms(1234);
  CHECK(tree.call({"shop.reserve", R"({"seat": "/seat"})"}).bytes == R"({"timeMs":"1234"})");
  CHECK(tree.get("/seat")->ephemeral_owner == second);
  tree.close_session(second);
  CHECK_FALSE(tree.exists("/seat"));
}

TEST_CASE_FIXTURE(shop_fixture, "ACLs and versions apply to the handler and to the test") {
  const auto stranger = tree.session();
  const auto owner = tree.open_session({{"x509", "CN=app"}});
  tree.ensure_path("/hall/row");
  tree.set_acl("/hall/row", {{zk::perm::all, {"auth", ""}}});
  tree.use_session(stranger);
  CHECK(reserve("/hall/row/1") == number(zk::err::no_auth));
  CHECK_THROWS_AS(tree.get("/hall/row"), client::failure);
  tree.use_session(owner);
  CHECK(reserve("/hall/row/1") == 0);
  tree.set_data("/hall/row/1", "x", 0);
  CHECK_THROWS_WITH(tree.remove("/hall/row/1", 0), Contains("version"));
  tree.remove("/hall/row/1", 1);
  CHECK(tree.children("/hall/row").empty());
}
