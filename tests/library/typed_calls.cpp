// Typed calls and questions against real nodes, with the plug-in of shop.capnp.

#include <doctest/doctest.h>

#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <troupe/async.hpp>
#include <troupe/blocking.hpp>
#include <troupe/client.hpp>
#include <troupe/testing.hpp>

#include "shop.capnp.h"

using namespace troupe;
using namespace std::chrono_literals;
using doctest::Contains;

namespace {

testing::ensemble_options with_shop(int nodes = 1) {
  const char* plugin = std::getenv("SHOP_PLUGIN");
  REQUIRE(plugin != nullptr);
  return {.nodes = nodes,
          .plugins = {plugin},
          .settings = {R"(actors=[{name="till", type="shop.till", callers=["sasl:ann", "x509:CN=app"]},)"
                       R"( {name="untyped", type="shop.untyped"}, {name="echo", type="shop.echo"},)"
                       R"( {name="rooted", type="shop.echo", callers-chroot="/app"}])"},
          .secure = true};
}

/// The handlers create znodes below the root with its ACL, which the read-only ACL of a secured ensemble does not allow.
void unlock_root(async::client& admin) { admin.set_acl("/", {{zk::perm::all, {"world", "anyone"}}}).get(); }

template <class Action>
client::failure failure_in(const Action& action) {
  try {
    action();
  } catch (const client::failure& error) {
    return error;
  }
  throw std::logic_error("the request has succeeded");
}

client::typed_ask<shop::Add> add(int amount) {
  client::typed_ask<shop::Add> question;
  question->setAmount(amount);
  return question;
}

}  // namespace

TEST_CASE("a call gets its name and version from the schema, and reaches no handler with other structs") {
  testing::ensemble nodes(with_shop(3));
  auto options = nodes.client_options("admin");
  options.nodes = {nodes.connect_string(nodes.leader() % 3 + 1)};
  async::client zk(options);
  unlock_root(zk);
  client::typed_call<shop::Pay> euros;
  euros->setEuros(30);
  CHECK(zk.call(euros).get()->getCents() == 3000);
  client::typed_call<shop::PayV2> cents;
  cents->setCents(250);
  CHECK(zk.call(cents).get()->getCents() == 250);
  const auto booked = zk.get_children("/").get().names;

  const auto refused = [&](const auto& call) {
    const auto error = failure_in([&] { zk.call(call).get(); });
    CHECK(error.is(zk::err::unimplemented));
    return doctest::String(error.what());
  };
  CHECK(refused(client::typed_call<shop::PayV2>("shop.pay", 1)) ==
        Contains("1 (shop.capnp:Pay -> shop.capnp:Pay.Reply)"));
  CHECK(refused(client::typed_call<shop::Pay, shop::Reserve::Reply>("shop.pay", 1)) == Contains("same schema"));
  CHECK(refused(client::typed_call<shop::Pay, shop::Reserve::Reply>("shop.pay")) == Contains("same schema"));
  CHECK(refused(client::call{"shop.pay", R"({"euros": 30})"}) == Contains("name the version"));
  CHECK(zk.get_children("/").get().names == booked);
  CHECK(zk.call({"shop.pay", R"({"euros": 30})", 1}).get().bytes == R"({"cents":"3000"})");
}

TEST_CASE("a question that is malformed, unknown or refused fails alone, and the actor keeps its state") {
  const testing::ensemble nodes(with_shop());
  async::client zk(nodes.client_options());
  CHECK(zk.ask(add(5)).get()->getSum() == 5);
  const auto failure_of = [&](const client::ask& question) { return failure_in([&] { zk.request(question).get(); }); };
  for (const auto* json : {"", "5", "{", "{}", R"({"add": 1})", R"({"add": {"amount": "x"}})",
                           R"({"add": {"amont": 1}})", R"({"add": {}, "who": {}})"}) {
    CAPTURE(json);
    const auto error = failure_of({"till", json});
    CHECK(error.is(zk::err::marshalling_error));
    CHECK_FALSE(error.may_have_been_done());
  }
  auto without_root = add(1).encoded();
  without_root.message.replace(16, 8, 8, '\x7c');  // the root pointer, after the segment table
  CHECK(failure_of(without_root).is(zk::err::marshalling_error));
  CHECK(failure_of(client::typed_ask<shop::OtherAdd>().encoded()).is(zk::err::unimplemented));
  CHECK_THROWS_WITH(zk.ask("till", R"({"sub": {}})").get(), Contains("The actor answers add@1"));
  CHECK_THROWS_WITH(zk.ask("till", R"({"who": {}})").get(), Contains("several versions"));
  CHECK(failure_of(add(-1).encoded()).is(zk::err::no_auth));
  CHECK_THROWS_WITH(zk.ask(add(-3)).get(), "the handler failed: the drawer is stuck");
  CHECK(zk.ask("till", R"({"add": {"amount": 2}})").get().bytes == R"({"sum":7})");
  CHECK(zk.ask("till", R"({"who@2": {}})").get().bytes == R"({"scheme":"x509"})");
  CHECK(std::string(zk.ask(client::typed_ask<shop::Who>()).get()->getName()) == "CN=app");
}

TEST_CASE("an actor that is not a view answers only superusers and its callers") {
  const testing::ensemble nodes(with_shop());
  async::client app(nodes.client_options());
  async::client other(nodes.client_options("other"));
  CHECK(failure_in([&] { other.ask(add(1)).get(); }).is(zk::err::no_auth));
  CHECK(app.ask(add(2)).get()->getSum() == 2);
  CHECK_THROWS_WITH(app.ask("untyped", "hello").get(), Contains("its option `callers`"));
  CHECK(async::client(nodes.client_options("admin")).ask("untyped", "hello").get().bytes == "hello");
}

TEST_CASE("a view answers only clients that have its chroot") {
  const testing::ensemble nodes(with_shop());
  const client::typed_ask<shop::Say> whole("echo");
  const client::typed_ask<shop::Say> rooted("rooted");
  auto options = nodes.client_options();
  CHECK_THROWS_WITH(async::client(options).ask(rooted).get(), Contains("ask 'rooted/app'"));
  options.nodes = {nodes.connect_string() + "/app"};
  async::client with_chroot(options);
  CHECK_THROWS_WITH(with_chroot.ask(whole).get(), Contains(R"(callers-chroot = "/app")"));
  CHECK_NOTHROW(with_chroot.ask(rooted).get());
  CHECK(with_chroot.ask(add(1)).get()->getSum() == 1);
  options.chroot_in_calls = false;
  CHECK_NOTHROW(async::client(options).ask(whole).get());
}

TEST_CASE("every client gets typed answers and an application's own error codes") {
  const testing::ensemble nodes(with_shop());
  async::client asynchronous(nodes.client_options("admin"));
  unlock_root(asynchronous);
  client::blocking_client blocking(nodes.client_options("admin"));
  caf::actor_system_config config;
  caf::actor_system system{config};
  client::connections links{system};
  const auto actor = links.spawn(nodes.client_options("admin"));
  const caf::scoped_actor self{system};
  const auto perform = [&](const auto& request) {
    std::optional<client::failure> error;
    client::perform(self, actor, 30s, request)
        .receive([](const auto&) {}, [&](const client::failure& e) { error = e; });
    if (error) throw client::failure(*error);
  };

  CHECK(blocking.ask(add(1))->getSum() == 1);
  client::perform(self, actor, 30s, add(1))
      .receive([](const client::typed_reply<shop::Add::Reply>& reply) { CHECK(reply->getSum() == 2); },
               [](const client::failure& error) { FAIL(error.what()); });

  client::typed_call<shop::Reserve> seat;
  seat->setSeat("/seat");
  blocking.call(seat);
  for (const auto& error : {failure_in([&] { asynchronous.call(seat).get(); }),
                            failure_in([&] { blocking.call(seat); }), failure_in([&] { perform(seat); })}) {
    CHECK(error.code() == 409);
    CHECK(error.what() == std::string("the seat is taken"));
    CHECK_FALSE(error.may_have_been_done());
  }
  CHECK(failure_in([&] { blocking.ask(add(-2)); }).code() == 409);
  const auto of_untyped = failure_in([&] { blocking.ask("untyped", "refuse"); });
  CHECK(of_untyped.code() == 409);
  CHECK(of_untyped.reason() == "not now");
  seat->setSeat("x; error code 409");
  CHECK(failure_in([&] { blocking.call(seat); }).is(zk::err::system_error));
  CHECK(client::failure_of(client::make_error(-4711)).code() == -4711);

  const client::typed_ask<shop::Add> misdirected("untyped");
  CHECK_THROWS_WITH(asynchronous.ask(misdirected).get(), Contains("troupe::questions"));
  CHECK_THROWS_WITH(blocking.ask(misdirected), Contains("troupe::questions"));
  CHECK_THROWS_WITH(perform(misdirected), Contains("troupe::questions"));
}

TEST_CASE("a secured test ensemble demands certificates, applies ACLs, and still expires sessions and restarts nodes") {
  testing::ensemble nodes({.secure = true});
  async::client app(nodes.client_options());
  async::client other(nodes.client_options("other"));
  app.create("/app/mine", "", client::create_mode::ephemeral).get();
  CHECK(failure_in([&] { other.get_data("/app/mine").get(); }).is(zk::err::no_auth));
  CHECK(failure_in([&] { app.create("/top", "").get(); }).is(zk::err::no_auth));
  CHECK_THROWS(async::client({.nodes = {nodes.connect_string()}, .deadline = 300ms, .log = {}}).sync().get());

  async::client admin(nodes.client_options("admin"));
  CHECK(admin.exists("/app/mine").get().stat.has_value());
  nodes.expire_session(app.session());
  nodes.restart(1);
  CHECK_FALSE(admin.exists("/app/mine").get().stat.has_value());
}
