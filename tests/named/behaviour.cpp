#include <doctest/doctest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <caf/all.hpp>
#include <caf/io/middleman.hpp>
#include <filesystem>
#include <future>
#include <troupe/client.hpp>
#include <troupe/named.hpp>
#include <troupe/recipes.hpp>
#include <troupe/testing.hpp>

#include "base/unique_fd.hpp"
#include "orders.capnp.h"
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

/// Replies to a number after so many milliseconds.
caf::behavior slow_echo(caf::event_based_actor* self) {
  const auto promises = std::make_shared<std::deque<caf::response_promise>>();
  return {[=](int delay_ms) {
            promises->push_back(self->make_response_promise());
            self->delayed_send(self, std::chrono::milliseconds(delay_ms), caf::tick_atom::value, delay_ms);
          },
          [=](caf::tick_atom, int delay_ms) {
            promises->front().deliver(delay_ms);
            promises->pop_front();
          }};
}

template <class Condition>
void wait_until(Condition is_met) {
  const auto deadline = std::chrono::steady_clock::now() + 60s;
  while (!is_met()) {
    if (std::chrono::steady_clock::now() > deadline) FAIL("the condition was not met");
    std::this_thread::sleep_for(5ms);
  }
}

testing::ensemble& node() {
  static testing::ensemble one(1);
  return one;
}

struct process {
  using add_types = std::function<void(caf::actor_system_config&)>;

  caf::actor_system_config& configure(const add_types& types) {
    if (types) types(config);
    config.set("scheduler.policy", caf::atom("sharing"));
    return is_prepared ? named::prepare(config) : config.load<caf::io::middleman>();
  }
  explicit process(bool prepared = true, const add_types& types = {})
      : is_prepared(prepared), system(configure(types)) {
    if (prepared) names.emplace(system, zk, named::registry_options{.listen_host = "127.0.0.1"});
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

  const bool is_prepared;
  caf::actor_system_config config;
  caf::actor_system system;
  client::connections links{system};
  caf::actor zk = links.spawn(node().connect_string());
  std::optional<named::registry> names;  ///< empty without `prepare`
  caf::scoped_actor self{system};
  std::vector<caf::actor> members;
};

/// A registry whose log the test can read.
struct logged_registry {
  logged_registry(process& owner, std::chrono::milliseconds time_to_stop)
      : names(owner.system, owner.zk,
              {.listen_host = "127.0.0.1", .time_to_stop = time_to_stop, .log = [this](std::string_view line) {
                 const std::lock_guard lock(mutex);
                 text.append(line).append("\n");
               }}) {}
  bool has_logged(const std::string& part) {
    const std::lock_guard lock(mutex);
    return text.find(part) != std::string::npos;
  }

  std::mutex mutex;
  std::string text;
  named::registry names;
};

caf::behavior count_numbers(caf::event_based_actor*, std::atomic<int>* count) {
  return {[count](int) { ++*count; }};
}

struct storage_counts {
  std::atomic<int> handled = 0;
  std::atomic<int> stored = 0;
};

/// Stores each number by a read and then a write.
caf::behavior store_numbers(caf::event_based_actor* self, const caf::actor& zk, storage_counts* counts) {
  return {[=](int number) {
    ++counts->handled;
    const auto path = "/stored-" + std::to_string(number);
    client::perform(self, zk, 60s, client::exists{path}).then([=](const client::existing&) {
      client::perform(self, zk, 60s, client::create{path}).then([=](const client::created&) { ++counts->stored; });
    });
  }};
}

struct old_payment {
  int cents = 0;
};
struct new_payment {
  int currency = 0;
  int cents = 0;
};
struct job {
  caf::actor owner;
  caf::actor report_to;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& visit, old_payment& one) {
  return visit(one.cents);
}
template <class Inspector>
typename Inspector::result_type inspect(Inspector& visit, new_payment& one) {
  return visit(one.currency, one.cents);
}
template <class Inspector>
typename Inspector::result_type inspect(Inspector& visit, job& one) {
  return visit(one.owner, one.report_to);
}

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
    REQUIRE(static_cast<bool>(user.ask<client::changed>(user.zk, client::upsert{"/errors/troupe-x-lease-1", data})));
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
  REQUIRE(static_cast<bool>(user.ask<client::changed>(user.zk, client::upsert{"/errors/state", "not an entry"})));
  wait_for_error(proxy, "no actor was registered");
  put("rubbish");
  wait_for_error(proxy, "/errors/troupe-x-lease-1 is not the entry of a named actor");
  put("address=" + server.names->address() + "\nactor=stale\nlayouts=1\n");
  wait_for_error(proxy, "does not run this actor");
  const auto closed = named::registry(server.system, server.zk, {.listen_host = "127.0.0.1"}).address();
  put("address=" + closed + "\nactor=x\nlayouts=1\n");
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
  const auto entry = "address=127.0.0.1:" + std::to_string(ntohs(address.sin_port)) + "\nactor=x\nlayouts=1\n";
  user.ask<client::changed>(user.zk, client::upsert{"/lost/troupe-x-lease-1", entry});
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
  CHECK_THROWS_WITH(named::registry(p.system, p.zk, {.listen_host = "0.0.0.0", .advertised_host = "127.0.0.1"}),
                    Contains("plain_text"));
  CHECK_THROWS_WITH(p.names->proxy("/s", {.key = named::first_string, .member = "a"}), Contains("takes no key"));
  CHECK_THROWS_WITH(p.names->proxy("relative"), Contains("is not a znode path"));
  caf::actor_system_config config;
  CHECK_THROWS_WITH(named::prepare(config, {.certificate = "app.pem"}), Contains("tls_options::authorities"));
  CHECK_THROWS_WITH(named::prepare(config, {"missing.pem", "missing.pem"}), Contains("missing.pem"));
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

TEST_CASE("a busy singleton that is stopped handles what it has, and its successor gets the rest") {
  process first;
  process second;
  process user;
  std::promise<void> go;
  const auto may_go = go.get_future().share();
  const auto offer = first.names->singleton("/busy", [&](const named::leadership&) {
    return first.system.spawn<caf::detached>([may_go]() -> caf::behavior {
      return {[may_go](int number) {
        if (number != 0) may_go.wait();
        return number;
      }};
    });
  });
  const auto proxy = user.names->proxy("/busy");
  REQUIRE(*user.ask<int>(proxy, 0) == 0);
  second.names->singleton("/busy", [&](const named::leadership&) { return second.system.spawn(double_it); });
  user.self->send(proxy, 1);
  caf::anon_send(offer, recipes::stop{});
  for (int i = 2; i <= 2'000; ++i) user.self->send(proxy, i);
  go.set_value();
  int handled_by_first = 0;
  for (int i = 1; i <= 2'000; ++i) handled_by_first += user.next<int>() == i ? 1 : 0;
  CHECK(handled_by_first >= 1);
  first.self->wait_for(offer);
  CHECK(*user.ask<int>(proxy, 21) == 42);
}

TEST_CASE("the reports of a stopping process reach the successor of its own singleton") {
  std::atomic<int> reports = 0;
  process second;
  {
    process first;
    const auto tally = first.names->proxy("/reports/tally");
    const auto old_tally = first.system.spawn(count_numbers, &reports);
    first.names->singleton("/reports/tally", [&](const named::leadership&) { return old_tally; });
    first.self->send(tally, 0);
    wait_until([&] { return reports == 1; });
    first.names->service("/reports/workers", first.system.spawn([=](caf::event_based_actor* self) -> caf::behavior {
      self->monitor(old_tally);
      self->set_exit_handler([](caf::exit_msg&) {});
      self->set_down_handler([=](caf::down_msg&) {
        for (int i = 0; i < 10; ++i) self->send(tally, i);
        self->quit();
      });
      return {[](int) {}};
    }));
    auto stopping = std::async(std::launch::async, [&] { return first.names->stop(); });
    first.self->wait_for(old_tally);
    wait_until(
        [&] { return first.ask<client::children>(first.zk, client::get_children{"/reports/tally"})->names.empty(); });
    second.names->singleton("/reports/tally",
                            [&](const named::leadership&) { return second.system.spawn(count_numbers, &reports); });
    CHECK(stopping.get().is_lossless());
    CHECK_THROWS_WITH(first.names->proxy("/reports/tally"), Contains("the registry is stopped"));
  }
  wait_until([&] { return reports == 11; });
}

TEST_CASE("the log has the total of the dropped messages, and a stop reports what it has dropped") {
  process user;
  logged_registry own(user, 0ms);
  const auto hasty = own.names.proxy("/nobody", {.max_messages = 1});
  for (int i = 0; i <= 50; ++i) user.self->send(hasty, i);
  wait_until([&] { return own.has_logged("messages (50 so far)"); });
  const auto report = own.names.stop();
  CHECK(report.dropped_messages == 1);
  CHECK_FALSE(report.is_lossless());
  CHECK(own.has_logged("(51 so far): the proxy has ended before an actor could take the message"));
  CHECK(own.has_logged("messages dropped during the stop: 1;"));
}

TEST_CASE("a worker reaches a caller by the caller's path, after the singleton between them has stopped") {
  process caller;
  process worker;
  std::optional<process> middle(std::in_place);
  std::atomic<int> reports = 0;
  caller.names->service("/through/callers/ann", caller.system.spawn(count_numbers, &reports));
  worker.names->service("/through/workers",
                        worker.system.spawn([inbox = caf::actor_cast<caf::actor>(worker.self)]() -> caf::behavior {
                          return {[inbox](const std::string& path) { caf::anon_send(inbox, path); }};
                        }));
  middle->names->singleton("/through/office", [&](const named::leadership&) {
    return middle->system.spawn([workers = middle->names->proxy("/through/workers")]() -> caf::behavior {
      return {[workers](const std::string& path) {
        caf::anon_send(workers, path);
        return path;
      }};
    });
  });
  REQUIRE(static_cast<bool>(
      caller.ask<std::string>(caller.names->proxy("/through/office"), std::string("/through/callers/ann"))));
  middle.reset();
  const auto reply_to = worker.names->proxy(worker.next<std::string>());
  for (int i = 0; i < 20; ++i) worker.self->send(reply_to, i);
  wait_until([&] { return reports == 20; });
}

TEST_CASE("the TLS files in a program's configuration serve its client and its named actors") {
  const testing::ensemble secured({.secure = true});
  const auto files = secured.client_options().tls.value();
  std::string arguments[] = {"program", "--troupe.nodes=" + secured.connect_string(),
                             "--troupe.tls-ca=" + files.authorities, "--troupe.tls-certificate=" + files.certificate};
  char* argv[] = {arguments[0].data(), arguments[1].data(), arguments[2].data(), arguments[3].data()};
  caf::actor_system_config server_config, caller_config;
  SUBCASE("parsed before prepare") { named::prepare(client::configure(server_config, 4, argv)); }
  SUBCASE("parsed after prepare, as by CAF_MAIN") { client::configure(named::prepare(server_config), 4, argv); }
  caf::actor_system server{server_config};
  // A caller with TLS reaches only a server with TLS.
  caf::actor_system caller{named::prepare(caller_config, {files.authorities, files.certificate})};
  client::connections server_links{server}, caller_links{caller};
  named::registry offers(server, server_links.spawn(client::options_of(server_config)), {.listen_host = "127.0.0.1"});
  offers.singleton("/app/doubler", [&](const named::leadership&) { return server.spawn(double_it); });
  named::registry names(caller, caller_links.spawn(secured.client_options()));
  const caf::scoped_actor self{caller};
  self->request(names.proxy<doubler>("/app/doubler"), 60s, 21)
      .receive([](int doubled) { CHECK(doubled == 42); },
               [](const caf::error& error) { FAIL(std::string(client::failure_of(error).what())); });
}

TEST_CASE("prepare keeps a program's own keys and times, and a registry refuses times that cannot work") {
  const auto time_of = [](const process& one, const std::string& key) {
    return caf::get_or(one.config, "middleman." + key, caf::timespan{0});
  };
  const process patient(true, [](caf::actor_system_config& config) {
    caf::put(config.content, "troupe.servers", "a:3181");
    config.set("middleman.connection-timeout", caf::timespan(30s));
  });
  CHECK(time_of(patient, "connection-timeout") == 30s);
  CHECK(time_of(patient, "heartbeat-interval") == 500ms);
  const auto rare = [](caf::actor_system_config& config) {
    config.set("middleman.heartbeat-interval", caf::timespan(10s));
  };
  CHECK_THROWS_WITH(process(true, rare), Contains("set it above middleman.heartbeat-interval"));
}

TEST_CASE("a registry refuses an actor system without prepare") {
  process plain(false);
  CHECK_THROWS_WITH_AS(named::registry(plain.system, plain.zk), doctest::Contains("troupe::named::prepare"),
                       std::invalid_argument);
}

TEST_CASE("a withdrawn member's late replies count") {
  process server;
  process user;
  const auto offer = server.names->service("/slow", server.members.emplace_back(server.system.spawn(slow_echo)));
  const auto proxy = user.names->proxy("/slow");
  REQUIRE(*user.ask<int>(proxy, 0) == 0);
  constexpr int longer_than_connection_timeout_ms = 5'500;
  auto request = user.self->request(proxy, 60s, longer_than_connection_timeout_ms);
  caf::anon_send(offer, recipes::stop{});
  request.receive([](int) {}, [](const caf::error& error) { FAIL(text_of(error)); });
}

TEST_CASE("a new message of a typed interface reaches only new members, and the others still reach old ones") {
  using both = doubler::extend<caf::replies_to<caf::put_atom, std::string>::with<std::string>>;
  process server;
  process user;
  server.names->service("/versions", server.system.spawn(double_it));
  auto call = caf::make_function_view(user.names->proxy<both>("/versions"));
  CHECK(*call(21) == 42);
  const auto refusal = call(caf::put_atom::value, std::string("x")).error();
  CHECK(has(refusal, "it lacks caf::replies_to<put,@str>"));
  CHECK_FALSE(named::may_have_been_delivered(refusal));
  server.names->service("/versions", server.system.spawn([]() -> both::behavior_type {
    return {[](int number) { return 2 * number; }, [](caf::put_atom, const std::string& text) { return text; }};
  }));
  wait_until([&] { return static_cast<bool>(call(caf::put_atom::value, std::string("x"))); });
  for (int i = 0; i < 4; ++i) CHECK(static_cast<bool>(call(caf::put_atom::value, std::string("x"))));
}

TEST_CASE("entries get the ACL of their parent") {
  process server;
  process anonymous;
  server.ask<client::done>(server.zk, client::add_auth{"digest", "owner:secret"});
  auto acl = client::acl_of_creator();
  acl.push_back({zk::perm::read, {"world", "anyone"}});
  for (const std::string path : {"/guarded-one", "/guarded-many"}) {
    REQUIRE(static_cast<bool>(server.ask<client::created>(server.zk, client::create{.path = path, .acl = acl})));
    path == "/guarded-one" ? server.offer_singleton(path, "s") : server.names->service(path, server.spawn_member("s"));
    anonymous.wait_for_reply(anonymous.names->proxy(path), "s");
    const auto name = anonymous.ask<client::children>(anonymous.zk, client::get_children{path})->names.at(0);
    CHECK(client::failure_of(anonymous.error_of(anonymous.zk, client::set_data{path + "/" + name, ""}))
              .is(zk::err::no_auth));
  }
}

TEST_CASE("a stop keeps the entry of a blocked singleton until that actor has ended, unless on_blocked gives it up") {
  process server;
  std::promise<void> go;
  std::atomic<int> blocked = 0;
  const auto block = [&, may_go = go.get_future().share()](const named::leadership&) {
    return server.system.spawn<caf::detached>([&blocked, may_go] {
      ++blocked;
      may_go.wait();
    });
  };
  const auto entries = [&](const std::string& path) {
    return server.ask<client::children>(server.zk, client::get_children{path})->names.size();
  };
  logged_registry waiting(server, 0ms);
  waiting.names.singleton("/blocked", block);
  std::string given_up;
  named::registry hasty{server.system,
                        server.zk,
                        {.listen_host = "127.0.0.1", .time_to_stop = 0ms, .on_blocked = [&](const std::string& path) {
                           given_up = path;
                           return named::blocked_singleton::start_successor;
                         }}};
  hasty.singleton("/given-up", block);
  wait_until([&] { return blocked == 2; });
  auto stopping = std::async(std::launch::async, [&] { return waiting.names.stop(); });
  CHECK(hasty.stop().unfinished == std::vector<std::string>{"/given-up"});
  CHECK(given_up == "/given-up");
  wait_until([&] { return entries("/given-up") == 0 && waiting.has_logged("no successor starts"); });
  constexpr auto longer_than_any_other_stop = 4s;
  CHECK(stopping.wait_for(longer_than_any_other_stop) == std::future_status::timeout);
  CHECK(entries("/blocked") == 1);
  go.set_value();
  CHECK_FALSE(stopping.get().is_lossless());
  wait_until([&] { return entries("/blocked") == 0; });
}

TEST_CASE("a member that stops while its client reconnects stores all its messages, or the stop reports the loss") {
  for (const bool is_patient : {true, false}) {
    CAPTURE(is_patient);
    testing::ensemble own(1);
    storage_counts counts;
    process server;
    const auto zk = server.links.spawn(own.connect_string());
    named::registry names{server.system, zk, {.listen_host = "127.0.0.1", .time_to_stop = is_patient ? 60s : 0s}};
    names.service("/storing", server.system.spawn(store_numbers, zk, &counts));
    const auto proxy = names.proxy("/storing");
    server.self->send(proxy, 0);
    wait_until([&] { return counts.stored == 1; });
    own.kill(1);
    for (int i = 1; i <= 50; ++i) server.self->send(proxy, i);
    wait_until([&] { return counts.handled == 51; });
    auto stopping = std::async(std::launch::async, [&] { return names.stop(); });
    if (!is_patient) stopping.wait();
    own.restart(1);
    const auto report = stopping.get();
    CHECK(counts.stored == (is_patient ? 51 : 1));
    CHECK(report.unfinished.empty() == is_patient);
    CHECK(report.is_lossless() == is_patient);
  }
}

TEST_CASE("a member that stops while it waits for another service stores all its messages") {
  storage_counts counts;
  process server;
  process other;
  other.names->service("/chain/prices", other.system.spawn(slow_echo));
  named::registry names{server.system, server.zk, {.listen_host = "127.0.0.1", .time_to_stop = 60s}};
  const auto prices = names.proxy("/chain/prices");
  names.service("/chain/orders",
                server.system.spawn([&counts, prices, zk = server.zk](caf::event_based_actor* self) -> caf::behavior {
                  const auto store = [&counts, self, zk](int price) {
                    client::perform(self, zk, 60s, client::create{"/chain/" + std::to_string(price)})
                        .then([&counts](const client::created&) { ++counts.stored; });
                  };
                  return {[&counts, self, prices, store](int delay_ms) {
                    self->request(prices, 60s, delay_ms).then(store);
                    ++counts.handled;
                  }};
                }));
  const auto orders = names.proxy("/chain/orders");
  for (int i = 0; i < 10; ++i) server.self->send(orders, 500 + i);
  wait_until([&] { return counts.handled == 10; });
  CHECK(names.stop().is_lossless());
  CHECK(counts.stored == 10);
}

TEST_CASE("a stop reports an actor whose request stays open") {
  process server;
  logged_registry own(server, 500ms);
  const auto silent = server.spawn_member("silent");
  own.names.service("/waiting", server.system.spawn([silent](caf::event_based_actor* self) -> caf::behavior {
    self->request(silent, caf::infinite, caf::idle_atom::value).then([](int) {});
    return {[](int number) { return number; }};
  }));
  REQUIRE(*server.ask<int>(own.names.proxy("/waiting"), 1) == 1);
  CHECK(own.names.stop().unfinished == std::vector<std::string>{"/waiting"});
  CHECK(own.has_logged("waits for the reply to a request"));
}

TEST_CASE("a handle goes back to the member in whose process it lives") {
  process first;
  process second;
  process user;
  for (auto* one : {&first, &second})
    one->names->service("/sessions", one->system.spawn([](caf::event_based_actor* self) -> caf::behavior {
      return {[self](caf::open_atom) { return caf::actor_cast<caf::actor>(self); },
              [self](caf::close_atom, const caf::actor& session) { return session.address() == self->address(); }};
    }));
  const auto proxy = user.names->proxy("/sessions");
  std::set<caf::actor> sessions;
  wait_until([&] {
    sessions.insert(*user.ask<caf::actor>(proxy, caf::open_atom::value));
    return sessions.size() == 2;
  });
  for (const auto& session : sessions)
    for (int i = 0; i < 2; ++i) {
      const auto is_own = user.ask<bool>(proxy, caf::close_atom::value, session);
      if (!is_own) FAIL(text_of(is_own.error()));
      CHECK(*is_own);
    }
}

TEST_CASE("an actor under two paths answers the open requests of both before it ends") {
  for (const bool is_singleton : {false, true}) {
    CAPTURE(is_singleton);
    process server;
    process user;
    const auto member = server.system.spawn(slow_echo);
    const std::string idle = is_singleton ? "/two/singleton" : "/two/service";
    is_singleton ? server.names->singleton(idle, [&](const named::leadership&) { return member; })
                 : server.names->service(idle, member);
    server.names->service("/two/busy", member);
    const auto proxy = user.names->proxy("/two/busy");
    REQUIRE(*user.ask<int>(user.names->proxy(idle), 0) == 0);
    REQUIRE(*user.ask<int>(proxy, 0) == 0);
    auto request = user.self->request(proxy, 60s, 500);
    CHECK(server.names->stop().is_lossless());
    request.receive([](int) {}, [](const caf::error& error) { FAIL_CHECK(text_of(error)); });
  }
}

TEST_CASE("a proxy refuses the handle of a third process, and a stop reports a sender that it has passed on") {
  const auto types = [](caf::actor_system_config& config) { config.add_message_type<job>("job"); };
  process caller(true, types);
  process middle(true, types);
  process worker(true, types);
  const auto inbox = caf::actor_cast<caf::actor>(middle.self);
  caller.names->service("/handles/caller", caller.spawn_member("caller"));
  middle.names->follow("/handles/caller", inbox);
  const auto foreign = middle.next<named::members_changed>().joined.at(0).handle;
  worker.names->service("/handles/worker", worker.system.spawn([]() -> caf::behavior {
    return {[](const job&) { return "taken"; }, [](const caf::actor&) { return "taken"; }, [](int one) { return one; }};
  }));
  const auto workers = middle.names->proxy("/handles/worker");
  CHECK(*middle.ask<std::string>(workers, job{inbox, inbox}) == "taken");
  CHECK(*middle.ask<std::string>(workers, inbox) == "taken");
  for (const auto& error : {middle.error_of(workers, foreign), middle.error_of(workers, job{inbox, foreign})}) {
    CHECK(has(error, "pass the path instead"));
    CHECK_FALSE(named::may_have_been_delivered(error));
  }

  middle.names->service("/handles/middle", middle.system.spawn([=](caf::event_based_actor* self) -> caf::behavior {
    return {[=](caf::get_atom) { return foreign; }, [=](int one) { return self->delegate(workers, one); }};
  }));
  const auto proxy = worker.names->proxy("/handles/middle");
  const auto error = worker.error_of(proxy, caf::get_atom::value);
  CHECK(has(error, "pass the path instead"));
  CHECK(named::may_have_been_delivered(error));
  caller.self->send(caller.names->proxy("/handles/middle"), 7);
  CHECK(caller.next<int>() == 7);
  const auto report = middle.names->stop();
  CHECK(report.relayed_messages == 1);
  CHECK_FALSE(report.is_lossless());
}

TEST_CASE("a type that has gained a field reaches no program that would misread it, in either direction") {
  using old_till = caf::typed_actor<caf::replies_to<old_payment>::with<int>, caf::replies_to<int>::with<old_payment>,
                                    caf::replies_to<std::string>::with<std::string>>;
  using new_till = caf::typed_actor<caf::replies_to<new_payment>::with<int>, caf::replies_to<int>::with<new_payment>,
                                    caf::replies_to<std::string>::with<std::string>>;
  process server(true, [](caf::actor_system_config& config) { config.add_message_type<old_payment>("payment"); });
  process user(true, [](caf::actor_system_config& config) {
    config.add_message_type<new_payment>("payment").add_message_type<job>("job");
  });
  server.names->singleton("/till", [&](const named::leadership&) {
    return server.system.spawn([]() -> old_till::behavior_type {
      return {[](const old_payment& one) { return one.cents; }, [](int cents) { return old_payment{cents}; },
              [](const std::string& text) { return text; }};
    });
  });
  const auto till = caf::actor_cast<caf::actor>(user.names->proxy<new_till>("/till"));
  for (const auto& error :
       {user.error_of(till, new_payment{2, 1999}), user.error_of(till, 1999), user.error_of(till, job{})}) {
    CHECK_MESSAGE(has(error, "or has it with other fields"), text_of(error));
    CHECK_FALSE(named::may_have_been_delivered(error));
  }
  CHECK(*user.ask<std::string>(till, std::string("unchanged")) == "unchanged");

  process shrunk(true, [](caf::actor_system_config& config) { config.add_message_type<old_payment>("payment"); });
  user.names->service("/untyped-till", user.system.spawn([]() -> caf::behavior {
    return {[](int cents) { return new_payment{2, cents}; }};
  }));
  const auto misread = shrunk.error_of(shrunk.names->proxy("/untyped-till"), 1999);
  CHECK(has(misread, "or has it with other fields"));
  CHECK(named::may_have_been_delivered(misread));

  logged_registry own(shrunk, 0ms);
  const auto untyped = own.names.proxy("/untyped-till");
  CHECK(has(shrunk.error_of(untyped, caf::actor_cast<caf::actor>(shrunk.self)), "cannot check the answers"));
  for (const auto& proxy : {untyped, own.names.broadcast("/untyped-till")}) shrunk.self->send(proxy, 1999);
  wait_until([&] { return own.has_logged("cannot check the answers"); });
  own.names.stop();
  CHECK_FALSE(shrunk.self->has_next_message());

  process without_types;
  without_types.names->service("/no-types", without_types.system.spawn(double_it));
  user.self->send(user.names->proxy("/no-types"), 21);
  CHECK(user.next<int>() == 42);
}

TEST_CASE("programs with an older and a newer schema exchange Cap'n Proto messages") {
  using old_order = named::capnp_message<orders::OldOrder>;
  using new_order = named::capnp_message<orders::NewOrder>;
  // One program cannot have two forms of a struct with one ID, so the old form borrows the name of the new one.
  process server(true,
                 [](caf::actor_system_config& config) { config.add_message_type<old_order>(new_order::type_name()); });
  process user(true, named::add_capnp_types<orders::NewOrder>);
  using old_shop = caf::typed_actor<caf::replies_to<old_order>::with<old_order>>;
  using new_shop = caf::typed_actor<caf::replies_to<new_order>::with<new_order>>;
  server.names->service("/shop", server.system.spawn([]() -> old_shop::behavior_type {
    return {[](const old_order& order) {
      auto reply = order->getCents() == 0 ? old_order() : order;
      reply->setCents(order->getCents() + 1);
      return reply;
    }};
  }));
  const auto shop = caf::actor_cast<caf::actor>(user.names->proxy<new_shop>("/shop"));
  new_order order;
  order->setCurrency("CHF");
  const auto fresh = *user.ask<new_order>(shop, order);
  CHECK(fresh->getCents() == 1);
  CHECK(std::string(fresh->getCurrency()) == "EUR");
  order->setCents(1999);
  const auto copied = *user.ask<new_order>(shop, order);
  CHECK(copied->getCents() == 2000);
  CHECK(std::string(copied->getCurrency()) == "CHF");
}

TEST_CASE("a proxy for one member reaches only the oldest member with that name") {
  process server;
  process user;
  std::vector<caf::actor> offers;
  user.names->follow("/by-name", caf::actor_cast<caf::actor>(user.self));
  for (const std::string reply : {"a", "b", "b2"}) {
    offers.push_back(server.names->service("/by-name", server.spawn_member(reply), {.name = reply.substr(0, 1)}));
    user.next<named::members_changed>();
  }
  const auto proxy = user.names->proxy("/by-name", {.member = "b"});
  for (int i = 0; i < 6; ++i) CHECK(*user.ask<std::string>(proxy, std::to_string(i)) == "b");
  REQUIRE(static_cast<bool>(server.ask<client::done>(offers.at(1), recipes::stop{})));
  CHECK(*user.ask<std::string>(proxy, std::string()) == "b2");
  const auto nobody = user.names->proxy("/by-name", {.buffer_timeout = 100ms, .member = "c"});
  wait_until([&] { return has(user.error_of(nobody, std::string()), "no member named 'c'"); });
}

TEST_CASE("a member ends with its registry, even if the client was closed first") {
  process server;
  process user;
  const auto member = server.spawn_member("m");
  const auto offer = server.names->service("/closed-first", member);
  user.wait_for_reply(user.names->proxy("/closed-first"), "m");
  server.ask<client::done>(server.zk, client::close{});
  server.self->wait_for(offer);
  server.self->monitor(member);
  server.names.reset();
  CHECK(server.next<caf::down_msg>().source == member.address());
}

TEST_CASE("a program follows the members of a service, and sends to all of them") {
  process server;
  process user;
  user.names->follow("/all", caf::actor_cast<caf::actor>(user.self));
  std::vector<caf::actor> offers;
  for (const std::string name : {"a", "b"}) {
    offers.push_back(server.names->service("/all", server.spawn_member(name), {.name = name}));
    const auto joined = user.next<named::members_changed>().joined.at(0);
    CHECK(joined.name == name);
    CHECK(joined.address == server.names->address());
    CHECK(*user.ask<std::string>(joined.handle, std::string()) == name);
  }
  const auto all = user.names->broadcast("/all");
  user.self->send(all, std::string());
  CHECK(std::set{user.next<std::string>(), user.next<std::string>()} == std::set<std::string>{"a", "b"});
  CHECK(has(user.error_of(all, std::string()), "use send instead of request"));
  caf::anon_send(offers.front(), recipes::stop{});
  CHECK(user.next<named::members_changed>().left.at(0).name == "a");
}

TEST_CASE("more proxies and members than 1,024 work, on a fixed number of threads, and ended ones are freed") {
  const auto* count = std::getenv("NAMED_ACTORS");
  const auto threads = [] { return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {}); };
  process server;
  process user;
  server.names->service("/scale/first", server.system.spawn(double_it));
  CHECK(*user.ask<int>(user.names->proxy("/scale/first"), 1) == 2);
  const auto before = threads();
  std::vector<caf::actor> proxies;
  caf::actor_addr offer;
  for (int i = count != nullptr ? std::stoi(count) : 1'100; i > 0; --i) {
    const auto path = "/scale/" + std::to_string(i);
    offer = (i % 2 == 0 ? server.names->singleton(
                              path, [&](const named::leadership&) { return server.system.spawn(double_it); })
                        : server.names->service(path, server.system.spawn(double_it)))
                .address();
    proxies.push_back(user.names->proxy(path));
  }
  for (const auto& proxy : proxies) {
    const auto reply = user.ask<int>(proxy, 1);
    if (!reply) FAIL(text_of(reply.error()));
    REQUIRE(threads() <= before);
  }
  server.names.reset();
  wait_until([&] { return caf::actor_cast<caf::actor_control_block*>(offer)->weak_refs == 1; });
}
