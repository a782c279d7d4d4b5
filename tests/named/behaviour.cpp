#include <doctest/doctest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <caf/all.hpp>
#include <caf/io/middleman.hpp>
#include <troupe/client.hpp>
#include <troupe/named.hpp>
#include <troupe/recipes.hpp>
#include <troupe/testing.hpp>

#include "base/unique_fd.hpp"
#include "schema/endpoint.hpp"

namespace {

using namespace troupe;
using namespace std::chrono_literals;
using doctest::Contains;

using doubler = caf::typed_actor<caf::replies_to<int>::with<int>>;
using reverser = caf::typed_actor<caf::replies_to<std::string>::with<std::string>>;

doubler::behavior_type double_it() {
  return {[](int number) { return 2 * number; }};
}

/// Replies with its name. The other messages make it end, keep silent, or fail.
caf::behavior named_echo(caf::event_based_actor* self, const std::string& name) {
  return {[name](const std::string&) { return name; }, [self](caf::close_atom) { self->quit(); },
          [self](caf::idle_atom) { return self->make_response_promise(); },
          [](caf::get_atom) { return client::make_error(static_cast<int>(zk::err::node_exists)); }};
}

testing::ensemble& node() {
  static testing::ensemble one(1);
  return one;
}

struct process {
  static caf::actor_system_config& with_io(caf::actor_system_config& config) {
    return config.load<caf::io::middleman>().set("scheduler.policy", caf::atom("sharing"));
  }

  template <class Reply, class... Message>
  caf::expected<Reply> ask(const caf::actor& to, const Message&... message) {
    caf::expected<Reply> result = caf::sec::runtime_error;
    self->request(to, 60s, message...)
        .receive([&](const Reply& reply) { result = reply; }, [&](const caf::error& error) { result = error; });
    return result;
  }
  template <class... Message>
  caf::error error_of(const caf::actor& to, const Message&... message) {
    const auto result = ask<std::string>(to, message...);
    REQUIRE_FALSE(static_cast<bool>(result));
    return result.error();
  }
  void wait_for_reply(const caf::actor& proxy, const std::string& name) {
    const auto deadline = std::chrono::steady_clock::now() + 60s;
    while (true) {
      const auto reply = ask<std::string>(proxy, std::string("key"));
      if (reply && *reply == name) return;
      REQUIRE(std::chrono::steady_clock::now() < deadline);
    }
  }
  template <class Event>
  Event next() {
    Event event;
    self->receive([&](const Event& got) { event = got; }, caf::after(60s) >> [] { FAIL("no event"); });
    return event;
  }
  caf::actor offer_singleton(const std::string& path, const std::string& name) {
    return names->singleton(path, [this, name](const named::leadership&) { return system.spawn(named_echo, name); });
  }
  caf::actor spawn_member(const std::string& name) { return members.emplace_back(system.spawn(named_echo, name)); }
  ~process() {
    for (const auto& member : members) caf::anon_send_exit(member, caf::exit_reason::user_shutdown);
  }

  caf::actor_system_config config;
  caf::actor_system system{with_io(config)};
  client::connections links{system};
  caf::actor zk = links.spawn(node().connect_string());
  std::optional<named::registry> names{std::in_place, system, zk, named::registry_options{.listen_host = "127.0.0.1"}};
  caf::scoped_actor self{system};
  std::vector<caf::actor> members;
};

std::string text_of(const caf::error& error) { return client::failure_of(error).what(); }

bool has(const caf::error& error, const std::string& part) { return text_of(error).find(part) != std::string::npos; }

}  // namespace

TEST_CASE("a proxy follows a singleton that ends, is withdrawn, or goes with its registry") {
  process a;
  process b;
  const auto proxy = a.names->proxy("/one");
  const auto offer = a.offer_singleton("/one", "a");
  CHECK(*a.ask<std::string>(proxy, std::string()) == "a");
  b.offer_singleton("/one", "b");
  while (a.ask<client::children>(a.zk, client::get_children{"/one"})->names.size() < 2) std::this_thread::yield();
  a.self->send(proxy, caf::close_atom::value);
  a.wait_for_reply(proxy, "b");
  b.names.reset();
  a.wait_for_reply(proxy, "a");
  REQUIRE(static_cast<bool>(a.ask<client::done>(offer, recipes::stop{})));
  CHECK(a.ask<client::children>(a.zk, client::get_children{"/one"})->names.empty());
  a.names.reset();
  CHECK_FALSE(named::may_have_been_delivered(a.error_of(proxy, std::string())));
}

TEST_CASE("a member of a service is registered across a new session, and until it ends") {
  process server;
  process user;
  const auto member = server.spawn_member("m");
  const auto registration = server.names->service("/many", member);
  const auto proxy = user.names->proxy("/many", {.key = named::first_string});
  user.wait_for_reply(proxy, "m");
  const auto members = [&] { return user.ask<client::children>(user.zk, client::get_children{"/many"})->names; };
  const auto before = members();
  node().expire_session(*server.ask<client::session_event>(server.zk, client::watch_session{}));
  for (auto now = members(); now.empty() || now == before; now = members()) std::this_thread::yield();
  user.wait_for_reply(proxy, "m");
  user.self->send(proxy, caf::close_atom::value);
  server.self->wait_for(registration);
  CHECK(members().empty());
}

TEST_CASE("each error says what is wrong and whether the request may have been delivered, and the proxy lives on") {
  process server;
  process user;
  const auto undelivered = [&](const caf::error& error, const std::string& part) {
    CHECK_MESSAGE(has(error, part), text_of(error));
    CHECK_FALSE(named::may_have_been_delivered(error));
  };
  const auto put = [&](const std::string& data) {
    REQUIRE(static_cast<bool>(user.ask<client::changed>(user.zk, client::upsert{"/errors/x", data})));
  };
  const auto wait_for_error = [&](const caf::actor& proxy, const std::string& part) {
    auto error = user.error_of(proxy, std::string());
    for (int i = 0; i < 500 && !has(error, part); ++i) {
      user.ask<client::done>(user.zk, client::sync{});
      error = user.error_of(proxy, std::string());
    }
    undelivered(error, part);
  };
  const auto proxy = user.names->proxy("/errors", {.buffer_timeout = 100ms, .reply_timeout = 200ms});
  wait_for_error(proxy, "no actor was registered");
  put("rubbish");
  wait_for_error(proxy, "/errors/x is not the entry of a named actor");
  put("address=" + server.names->address() + "\nactor=stale\n");
  wait_for_error(proxy, "does not run this actor");
  const auto closed = named::registry(server.system, server.zk, {.listen_host = "127.0.0.1"}).address();
  put("address=" + closed + "\nactor=x\n");
  wait_for_error(proxy, closed + ": Connection refused");

  server.names->service("/errors", server.spawn_member("m"));
  user.wait_for_reply(proxy, "m");
  undelivered(user.error_of(proxy, client::sync{}), "add_message_type");
  const auto own = user.error_of(user.names->proxy("/errors"), caf::get_atom::value);
  CHECK(client::failure_of(own).is(zk::err::node_exists));
  CHECK(named::may_have_been_delivered(own));
  const auto silence = user.error_of(proxy, caf::idle_atom::value);
  CHECK(has(silence, "did not reply within 200 ms"));
  CHECK(named::may_have_been_delivered(silence));

  server.names->singleton("/typed", [&](const named::leadership&) { return server.system.spawn(double_it); });
  CHECK(*caf::make_function_view(user.names->proxy<doubler>("/typed"))(21) == 42);
  undelivered(caf::make_function_view(user.names->proxy<reverser>("/typed"))(std::string()).error(), "wrong interface");
}

TEST_CASE("an address that drops packets, like a lost machine, delays no connection to another actor") {
  const unique_fd listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const unique_fd first(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  REQUIRE(::bind(listener.get(), generic, size) == 0);
  REQUIRE(::listen(listener.get(), 0) == 0);
  REQUIRE(::getsockname(listener.get(), generic, &size) == 0);
  REQUIRE(::connect(first.get(), generic, size) == 0);  // The queue is full now, so the kernel drops each further SYN.

  process server;
  process user;
  const auto entry = "address=127.0.0.1:" + std::to_string(ntohs(address.sin_port)) + "\nactor=x\n";
  user.ask<client::changed>(user.zk, client::upsert{"/lost/x", entry});
  const auto proxy = user.names->proxy("/lost", {.buffer_timeout = 200ms, .connect_timeout = 1s});
  for (int i = 0; !has(user.error_of(proxy, std::string()), "Connection timed out"); ++i) REQUIRE(i < 300);
  server.names->service("/lost", server.spawn_member("m"));
  user.wait_for_reply(proxy, "m");
}

TEST_CASE("messages keep their order and their sender, and a proxy ends with its last handle") {
  process server;
  process user;
  auto proxy = user.names->proxy("/order");
  for (int i = 0; i < 200; ++i) user.self->send(proxy, i);
  server.names->singleton("/order", [&](const named::leadership&) { return server.system.spawn(double_it); });
  for (int i = 200; i < 400; ++i) user.self->send(proxy, i);
  for (int i = 0; i < 400; ++i) REQUIRE(user.next<int>() == 2 * i);
  user.self->monitor(proxy);
  proxy = nullptr;
  user.next<caf::down_msg>();
}

TEST_CASE("a member of a service ends with its registry, unless it was withdrawn") {
  process server;
  process user;
  auto member = server.system.spawn(named_echo, "m");
  server.names->service("/ending", member);
  const auto kept = server.spawn_member("kept");
  REQUIRE(static_cast<bool>(server.ask<client::done>(server.names->service("/kept", kept), recipes::stop{})));
  user.wait_for_reply(user.names->proxy("/ending"), "m");
  server.self->monitor(member);
  member = nullptr;
  server.names.reset();
  server.next<caf::down_msg>();
  CHECK(*server.ask<std::string>(kept, std::string()) == "kept");
}

TEST_CASE("void results and delegated replies reach the caller, also after its session has expired") {
  using front = caf::typed_actor<caf::reacts_to<caf::put_atom>, caf::replies_to<int>::with<int>>;
  process server;
  process user;
  server.names->service("/back", server.system.spawn(double_it));
  const auto back = user.names->proxy<doubler>("/back");
  const auto proxy = user.names->proxy<front>("/front");
  CHECK(*caf::make_function_view(back)(1) == 2);
  node().expire_session(*user.ask<client::session_event>(user.zk, client::watch_session{}));
  server.names->singleton("/front", [&](const named::leadership&) {
    return server.system.spawn(
        [to = server.names->proxy<doubler>("/back")](front::pointer self) -> front::behavior_type {
          return {[](caf::put_atom) {}, [=](int number) { return self->delegate(to, number); }};
        });
  });
  CHECK(static_cast<bool>(caf::make_function_view(proxy)(caf::put_atom::value)));
  CHECK(*caf::make_function_view(proxy)(21) == 42);
}

TEST_CASE("a proxy reaches a new process at the port of an old one") {
  process user;
  const auto proxy = user.names->proxy("/restarted");
  std::uint16_t port = 0;
  for (const std::string name : {"first", "second"}) {
    process server;
    named::registry names{server.system, server.zk, {.listen_host = "127.0.0.1", .listen_port = port}};
    port = parse_endpoint(names.address()).value_or(endpoint{}).port;
    names.service("/restarted", server.spawn_member(name));
    user.wait_for_reply(proxy, name);
  }
}

TEST_CASE("arguments that cannot work are refused with a remedy") {
  process p;
  CHECK_THROWS_WITH(named::registry(p.system, p.zk, {.listen_host = "0.0.0.0"}), Contains("advertised_host"));
  CHECK_THROWS_WITH(named::registry(p.system, p.zk).service("/s", p.zk), Contains("listen_host"));
  CHECK_THROWS_WITH(p.names->proxy("relative"), Contains("is not a znode path"));
  using unknown = caf::typed_actor<caf::replies_to<client::sync>::with<int>>;
  CHECK_THROWS_WITH(p.names->proxy<unknown>("/s"), Contains("add_message_type"));
}

TEST_CASE("a subscription for a remote actor is refused") {
  process here;
  process there;
  const auto port = there.system.middleman().publish(there.spawn_member("m"), 0, "127.0.0.1");
  const auto remote = *here.system.middleman().remote_actor("127.0.0.1", *port);
  CHECK(has(here.error_of(here.zk, client::subscribe{.path = "/", .who = remote}), "is a remote actor"));
  CHECK(has(here.error_of(here.zk, client::watch_session{remote}), "is a remote actor"));
  CHECK_THROWS_WITH(recipes::spawn_candidate(here.system, here.zk, {{.path = "/e"}, remote}),
                    Contains("is a remote actor"));
}

TEST_CASE("an observer follows an election, and the fence of a deposed leader fails") {
  process watcher;
  process leader;
  recipes::spawn_election_observer(watcher.system, watcher.zk,
                                   {"/election", caf::actor_cast<caf::actor>(watcher.self)});
  CHECK(watcher.next<recipes::leader>().fencing == 0);
  const auto candidate = recipes::spawn_candidate(
      leader.system, leader.zk, {{.path = "/election", .data = "me"}, caf::actor_cast<caf::actor>(leader.self)});
  const auto won = leader.next<recipes::elected>();
  const auto seen = watcher.next<recipes::leader>();
  CHECK(seen.data == "me");
  CHECK(seen.fencing == won.fencing);
  const client::multi fenced{{recipes::fence("/election", won)}};
  CHECK(leader.ask<client::multi_result>(leader.zk, fenced)->committed);
  leader.ask<client::done>(candidate, recipes::stop{});
  CHECK(watcher.next<recipes::leader>().fencing == 0);
  CHECK_FALSE(leader.ask<client::multi_result>(leader.zk, fenced)->committed);
}
