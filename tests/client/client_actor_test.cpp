/// The client actor against a node that is said by hand, over loopback.

#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/default_attachable.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <future>
#include <mutex>
#include <stdexcept>

#include "base/net/io/boxed.hpp"
#include "client/client_actor.hpp"
#include "tests/base/net/loop_fixture.hpp"
#include "tests/client/scripted_server.hpp"
#include "troupe/blocking.hpp"
#include "troupe/client.hpp"

using namespace troupe;
using namespace troupe::testing;
using namespace std::chrono_literals;
namespace c = troupe::client;
using state = client::session_state;

namespace {

constexpr auto patience = std::chrono::milliseconds(patience_ms);

struct fixture {
  explicit fixture(c::waking w = c::waking::on_workers) : links(system, w) {}
  c::options options() const {
    c::options o;
    o.nodes = {server.address()};
    o.log = [this](std::string_view line) {
      const std::lock_guard lock(log_mutex);
      log += std::string(line) + "\n";
    };
    return o;
  }
  bool has_logged(const std::string& text) const {
    const std::lock_guard lock(log_mutex);
    return log.find(text) != log.npos;
  }
  caf::actor spawn() { return links.spawn(options()); }

  /// Asks without waiting.
  template <class R>
  void ask(const caf::actor& client, R r) {
    self->send(client, std::move(r));
  }
  template <class T>
  T next() {
    T out;
    self->receive([&](T& t) { out = std::move(t); },
                  [&](caf::error& e) { FAIL("error ", c::code_of(e), " ", c::why_of(e)); },
                  caf::after(patience) >> [] { FAIL("no answer"); });
    return out;
  }
  std::int32_t next_error() {
    std::int32_t out = 0;
    self->receive([&](caf::error& e) { out = c::code_of(e); }, caf::after(patience) >> [] { FAIL("no error"); });
    return out;
  }
  state next_state() { return next<c::session_event>().state; }

  mutable std::mutex log_mutex;
  mutable std::string log;
  caf::actor_system_config cfg;
  caf::actor_system system{cfg};
  scripted_server server;
  c::connections links;
  caf::scoped_actor self{system};
};

/// A client of one node, which has a name.
struct client_by_name {
  /// What the client hears when it looks the name up for the n-th time, from 0; nothing: no word.
  using name_server = std::function<std::optional<io::resolved>(std::size_t n, const caf::actor& client)>;

  explicit client_by_name(name_server answer) {
    c::client_actor::settings s;
    s.options.nodes = {{"node.example", 1}};
    s.options.given.connect_timeout = 1h;  // no dial is given up for the clock's sake
    s.resolver = f.system.spawn([answer](caf::event_based_actor* self) -> caf::behavior {
      return {unbox([self, answer, n = std::size_t{0}](boxed<io::resolve>& r) mutable {
        auto asker = caf::actor_cast<caf::actor>(self->current_sender());
        auto out = answer(n++, asker);
        if (!out) return;
        out->tag = r->tag;
        self->send(asker, box(std::move(*out)));
      })};
    });
    client = f.system.spawn<c::client_actor>(&f.loop, std::move(s));
  }
  ~client_by_name() { f.end(client); }
  static io::resolved leads_to(std::initializer_list<const scripted_server*> servers) {
    io::resolved out;
    for (auto* s : servers) out.addresses.push_back(io::look_up({0, "127.0.0.1", s->port()}, true).addresses.at(0));
    return out;
  }
  loop_fixture f;
  caf::actor client;
};

}  // namespace

TEST_SUITE("client actor") {
  TEST_CASE("requests are answered by values, or by errors with a code and a text") {
    fixture f;
    auto client = f.spawn();
    auto node = f.server.serve();
    bool done = false;
    f.ask(client, c::get_data{"/a"});
    auto q = node.next();
    CHECK(q.asks(zk::op::get_data));
    CHECK(q.path() == "/a");
    node.say(response(q.call, 7, 0, data_body("hello")));
    auto d = f.next<c::data>();
    CHECK(d.bytes == "hello");
    CHECK(d.zxid == 7);

    f.ask(client, c::call{"what", "x"});
    q = node.next();
    node.say(response(q.call, 8, static_cast<int>(zk::err::bad_arguments), "not so"));
    f.self->receive([&](caf::error& e) {
      CHECK(c::code_of(e) == static_cast<int>(zk::err::bad_arguments));
      CHECK(c::why_of(e) == "not so");
      done = true;
    });
    CHECK(done);

    f.ask(client, c::exists{"/none"});
    q = node.next();
    node.say(response(q.call, 8, static_cast<int>(zk::err::no_node)));
    CHECK_FALSE(f.next<c::existing>().stat);

    f.ask(client, c::get_data{"/a"});
    q = node.next();
    node.say(response(q.call, 9, 0, "rubbish"));
    CHECK(f.next_error() == static_cast<int>(zk::err::marshalling_error));
    CHECK(c::code_of(caf::make_error(caf::sec::request_timeout)) == 0);
  }

  TEST_CASE("whoever waits by `request` is answered, through delegation too") {
    fixture f(c::waking::in_place);
    auto client = f.spawn();
    auto node = f.server.serve();
    auto middle = f.system.spawn([client](caf::event_based_actor* self) -> caf::behavior {
      return {[self, client](const c::get_data& q) { return self->delegate(client, q); }};
    });
    auto pending = f.self->request(middle, patience, c::get_data{"/a"});
    auto q = node.next();
    node.say(response(q.call, 7, 0, data_body("x")));
    std::string got;
    pending.receive([&](c::data& d) { got = d.bytes; }, [](caf::error&) { FAIL("an error"); });
    CHECK(got == "x");
    caf::anon_send_exit(middle, caf::exit_reason::user_shutdown);
  }

  TEST_CASE("a sender that does not expect its answer does not end the client") {
    fixture f;
    auto client = f.spawn();
    auto node = f.server.serve();
    std::promise<void> answered;
    auto careless = f.system.spawn([&, client](caf::event_based_actor* self) -> caf::behavior {
      self->set_default_handler([&](caf::scheduled_actor*, caf::message_view&) -> caf::result<caf::message> {
        answered.set_value();
        return caf::make_error(caf::sec::unexpected_message);
      });
      self->send(client, c::get_data{"/first"});
      return {[](int n) { return n; }};
    });
    node.say(response(node.next().call, 7, 0, data_body("x")));
    REQUIRE(answered.get_future().wait_for(patience) == std::future_status::ready);
    // When it answers this, CAF has sent the error.
    f.self->request(careless, patience, 1).receive([](int) {}, [](caf::error&) { FAIL("an error"); });
    f.ask(client, c::get_data{"/second"});
    node.say(response(node.next().call, 7, 0, data_body("y")));
    CHECK(f.next<c::data>().bytes == "y");
    caf::anon_send_exit(careless, caf::exit_reason::user_shutdown);
  }

  TEST_CASE("what gathers goes out in one frame") {
    fixture f;
    auto client = f.spawn();
    for (int i = 0; i < 100; ++i) f.ask(client, c::get_data{"/" + std::to_string(i)});
    f.ask(client, c::watch_session{});
    f.next<c::session_event>();  // the client has seen them all
    auto node = f.server.serve();
    CHECK(node.next().path() == "/0");
    CHECK(node.waiting() == 99);
  }

  TEST_CASE("what a turn brings goes out by 64, so that the node works while the rest is made") {
    fixture f;
    auto client = f.spawn();
    auto node = f.server.serve();
    f.ask(client, c::get_data{"/up"});
    node.say(response(node.next().call, 7, 0, data_body("x")));
    f.next<c::data>();
    c::batch many;
    for (int i = 0; i < 200; ++i) many.requests.emplace_back(c::get_data{"/a"});
    f.ask(client, std::move(many));
    std::vector<std::size_t> frames;
    for (std::size_t asked = 0; asked < 200; asked += frames.back()) {
      frames.push_back(node.next().of);
      for (std::size_t i = 1; i < frames.back(); ++i) node.next();
    }
    CHECK(frames == std::vector<std::size_t>{64, 64, 64, 8});
  }

  TEST_CASE("a session is watched, outlives its connection, and is followed by another when it expires") {
    fixture f;
    auto client = f.spawn();
    f.self->send(client, c::watch_session{caf::actor_cast<caf::actor>(f.self)});
    CHECK(f.next_state() == state::disconnected);  // the answer
    CHECK(f.next_state() == state::disconnected);
    auto node = f.server.serve(77);
    CHECK(f.server.hello.session == 0);
    CHECK(f.next_state() == state::connected);
    node.close();
    CHECK(f.next_state() == state::disconnected);
    node = f.server.serve(0);
    CHECK(f.server.hello.session == 77);
    CHECK(f.server.hello.password == "pass");
    CHECK(f.next_state() == state::expired);
    node.wait_for_end();
    node = f.server.serve(78);
    CHECK(f.server.hello.session == 0);
    auto e = f.next<c::session_event>();
    CHECK(e.state == state::connected);
    CHECK(e.session == 78);
    f.ask(client, c::close{});
    auto q = node.next();
    CHECK(q.asks(zk::op::close_session));
    node.say(response(q.call, 9));
    CHECK(f.next<c::done>().zxid == 9);
    CHECK(f.next_state() == state::closed);
    f.self->wait_for(client);
  }

  TEST_CASE("subscribers get states and changes, and take their subscriptions with them") {
    fixture f;
    auto client = f.spawn();
    auto node = f.server.serve();
    auto me = caf::actor_cast<caf::actor>(f.self);
    auto subscriber = f.system.spawn([me](caf::event_based_actor* self) -> caf::behavior {
      return {
          [=](c::state& s) { self->send(me, std::move(s)); },
          [=](c::changes& s) { self->send(me, std::move(s)); },
          [=](c::subscription_ended& s) { self->send(me, std::move(s)); },
      };
    });
    f.ask(client, c::subscribe{"/s", c::scope::subtree, 0, true, subscriber});
    auto q = node.next();
    auto s = subscription_of(q);
    CHECK(s.path == "/s");
    CHECK(s.since == 0);
    node.say(state_part(s.number, 20, true, true, "/s"));
    node.say(response(q.call, 20));
    node.say(changed(s.number, 21, "/s/a"));
    CHECK(f.next<c::state>().zxid == 20);
    auto taken = f.next<c::subscribed>();
    CHECK(taken.subscription == s.number);
    CHECK(f.next<c::changes>().list.at(0).path == "/s/a");

    f.ask(client, c::subscribe{"/t", c::scope::node, -1, true, subscriber});
    q = node.next();
    node.say(response(q.call, 22));
    auto second = f.next<c::subscribed>().subscription;
    node.say(ended(second, "enough"));
    CHECK(f.next<c::subscription_ended>().why == "enough");

    caf::anon_send_exit(subscriber, caf::exit_reason::user_shutdown);
    q = node.next();
    CHECK(q.asks(zk::op::unsubscribe));
    node.say(response(q.call, 23));
    // Whoever unsubscribes is answered, and nobody is subscribed twice.
    f.ask(client, c::unsubscribe{second});
    q = node.next();
    node.say(response(q.call, 23, static_cast<int>(zk::err::bad_arguments)));
    CHECK(f.next_error() == static_cast<int>(zk::err::bad_arguments));
  }

  TEST_CASE("whoever subscribes again and again is monitored once") {
    fixture f;
    auto client = f.spawn();
    auto node = f.server.serve();
    auto me = caf::actor_cast<caf::actor>(f.self);
    f.ask(client, c::watch_session{me});
    for (int i = 0; i < 3; ++i) {
      f.ask(client, c::subscribe{"/s", c::scope::subtree, -1, true, me});
      node.say(response(node.next().call, 20));
      f.next<c::subscribed>();
    }
    caf::default_attachable::observe_token by_client{client.address(), caf::default_attachable::monitor};
    auto* monitored = caf::actor_cast<caf::abstract_actor*>(me);
    CHECK(monitored->detach(by_client) == 1);
    CHECK(monitored->detach(by_client) == 0);
  }

  TEST_CASE("an authentication that fails costs no subscriber its subscription") {
    fixture f;
    auto client = f.spawn();
    auto node = f.server.serve();
    f.ask(client, c::subscribe{"/s", c::scope::subtree, -1, true, caf::actor_cast<caf::actor>(f.self)});
    auto q = node.next();
    auto number = subscription_of(q).number;
    node.say(response(q.call, 20));
    f.next<c::subscribed>();
    f.ask(client, c::add_auth{"what", "x"});
    node.say(response(node.next().call, 0, static_cast<int>(zk::err::auth_failed)));
    CHECK(f.next_error() == static_cast<int>(zk::err::auth_failed));
    node.say(changed(number, 21, "/s/a"));
    CHECK(f.next<c::changes>().list.at(0).path == "/s/a");
  }

  TEST_CASE("the writes of an actor that has ended are made, and logged if they fail; its reads are dropped") {
    fixture f;
    auto client = f.spawn();
    f.self->wait_for(f.system.spawn([client](caf::event_based_actor* self) {
      self->send(client, c::get_data{"/read"});
      self->send(client, c::remove{"/write"});
      self->send(client, c::call{.type = "write"});
      self->send(client, c::batch{{c::remove{"/in-batch"}}});
    }));
    f.ask(client, c::limited<c::await_writes>{{}, 1ms});
    CHECK(f.next<c::writes_awaited>().unfinished == 3);
    f.ask(client, c::await_writes{});
    auto node = f.server.serve();
    const auto write = node.next();
    CHECK(write.path() == "/write");
    node.say(response(write.call, 7, static_cast<int>(zk::err::no_node)));
    const auto call = node.next();
    CHECK(call.asks(zk::op::call));
    node.say(response(call.call, 8));
    CHECK(node.next().path() == "/in-batch");
    f.ask(client, c::watch_session{});
    f.next<c::session_event>();  // The client has seen await_writes.
    node.close();
    const auto report = f.next<c::writes_awaited>();
    CHECK(report.unfinished == 0);
    CHECK(report.failed == 1);
    CHECK(f.has_logged("its sender has ended or is anonymous: remove /write: there is no such znode"));
    CHECK(f.has_logged("batch: the connection was lost"));
  }

  TEST_CASE("a call is an unfinished write, unless it is a registry's poll for revocations") {
    fixture f;
    auto client = f.spawn();
    caf::anon_send(client, c::call{.type = "troupe.revoked"});
    caf::anon_send(client, c::call{.type = "write"});
    f.ask(client, c::limited<c::await_writes>{{}, 1ms});
    CHECK(f.next<c::writes_awaited>().unfinished == 1);
    f.server.serve().close();
  }

  TEST_CASE("connections that end let a client connect and finish its writes first") {
    fixture f;
    auto links = std::make_unique<c::connections>(f.system);
    const auto client = links->spawn(f.options());
    f.ask(client, c::upsert{"/a", "x"});
    f.ask(client, c::remove{"/b"});
    const std::jthread ending([&] { links.reset(); });
    auto node = f.server.serve();
    node.say(response(node.next().call, 7, 0, stat_body()));
    node.say(response(node.next().call, 8));
    CHECK(f.next<c::changed>().zxid == 7);
    CHECK(f.next<c::done>().zxid == 8);
    const auto last = node.next();
    CHECK(last.asks(zk::op::close_session));
    node.say(response(last.call, 9));
  }

  TEST_CASE("a write that the client's stop cuts off gets its error, and a line in the log") {
    fixture f;
    const auto client = f.spawn();
    f.ask(client, c::remove{"/a"});
    f.ask(client, c::limited<c::close>{{}, 1ms});
    CHECK(f.next_error() == c::code::closed);
    CHECK(f.has_logged("the client has stopped before a write was made: remove /a"));
  }

  TEST_CASE("a write that comes after close is logged for an ended sender, unless that sender watched the session") {
    for (const bool watches : {false, true}) {
      fixture f;
      const auto client = f.spawn();
      f.ask(client, c::remove{"/first"});
      f.ask(client, c::close{});
      auto node = f.server.serve();
      node.say(response(node.next().call, 7));
      CHECK(f.next<c::done>().zxid == 7);
      const auto closing = node.next();
      // The client's thread waits in the log, so that the sender has ended before the client sees its write.
      std::unique_lock hold(f.log_mutex);
      caf::anon_send(client, c::remove{"/anonymous"});
      f.self->wait_for(f.system.spawn([&](caf::event_based_actor* self) {
        if (watches) self->send(client, c::watch_session{self});
        self->send(client, c::remove{"/late"});
      }));
      f.ask(client, c::remove{"/last"});
      hold.unlock();
      CHECK(f.next_error() == c::code::closed);
      hold.lock();
      const bool has_second_line = f.log.find("a write has failed") != f.log.rfind("a write has failed");
      CHECK(f.log.find("a write has failed") != f.log.npos);
      CHECK(has_second_line == !watches);
      hold.unlock();
      node.say(response(closing.call, 8));
    }
  }

  TEST_CASE("a sender's requests wait for its upsert, and those of other senders do not") {
    fixture f;
    const auto client = f.spawn();
    auto node = f.server.serve();
    f.ask(client, c::upsert{"/config", "x"});
    f.ask(client, c::remove{"/later"});
    const auto set = node.next();
    REQUIRE(set.path() == "/config");
    caf::anon_send(client, c::remove{"/other"});
    const auto other = node.next();
    CHECK(other.path() == "/other");
    node.say(response(set.call, 7, static_cast<int>(zk::err::no_node)));
    node.say(response(other.call, 8));
    const auto create = node.next();
    REQUIRE(create.path() == "/config");
    node.say(response(create.call, 9, 0, data_body("/config")));
    const auto later = node.next();
    CHECK(later.path() == "/later");
    node.say(response(later.call, 10));
    CHECK(f.next<c::changed>().zxid == 9);
    CHECK(f.next<c::done>().zxid == 10);
  }

  TEST_CASE("a subscribed function that throws is logged, and gets the next event") {
    fixture f;
    std::promise<void> got_second;
    auto client = std::make_unique<c::blocking_client>(f.system, f.links, f.options());
    auto node = f.server.serve();
    const auto callback = [&](const c::event& what) {
      if (std::get<c::changes>(what).zxid == 21) throw std::runtime_error("the first fails");
      got_second.set_value();
    };
    auto taken = std::async(std::launch::async, [&] { return client->subscribe(callback, "/s").subscription; });
    node.say(response(node.next().call, 20));
    const auto subscription = taken.get();
    node.say(changed(subscription, 21, "/s/a"));
    node.say(changed(subscription, 22, "/s/a"));
    CHECK(got_second.get_future().wait_for(patience) == std::future_status::ready);
    CHECK(f.has_logged("the first fails"));
    const std::jthread closing([&] { client.reset(); });
    node.say(response(node.next().call, 23));
  }

  TEST_CASE("cancel drops what the sender tagged and has not gone out") {
    fixture f;
    auto client = f.spawn();
    f.ask(client, c::limited<c::set_data>{{"/a", "x"}, 0ms, 5});
    f.ask(client, c::limited<c::set_data>{{"/b", "x"}, 0ms, 6});
    {
      caf::scoped_actor other{f.system};
      other->send(client, c::cancel{5});
      other->receive([](c::cancelled& n) { CHECK(n.requests == 0); });
    }
    f.ask(client, c::cancel{5});
    CHECK(f.next_error() == c::code::cancelled);
    CHECK(f.next<c::cancelled>().requests == 1);
    auto node = f.server.serve();
    CHECK(node.next().path() == "/b");
  }

  TEST_CASE(
      "of a batch what has not gone out is cancelled, refused past the bounds, or left out when its asker has ended") {
    fixture f;
    auto o = f.options();
    o.max_requests = 3;
    auto client = f.links.spawn(o);
    auto codes = [&] {
      std::vector<std::int32_t> out;
      for (auto& one : f.next<c::batch_result>().results) out.push_back(std::get<c::batch_result::failed>(one).code);
      return out;
    };
    c::batch four{{c::get_data{"/1"}, c::remove{"/2"}, c::sync{}, c::get_data{"/4"}}};
    f.ask(client, c::limited<c::batch>{std::move(four), 0ms, 5});
    f.ask(client, c::cancel{5});
    CHECK(f.next<c::cancelled>().requests == 3);
    CHECK(codes() == std::vector{c::code::cancelled, c::code::cancelled, c::code::cancelled, c::code::too_many});

    auto asker = f.system.spawn(
        [client](caf::event_based_actor* self) { self->send(client, c::batch{{c::get_data{"/ended"}}}); });
    f.self->wait_for(asker);
    f.ask(client, c::watch_session{});
    f.next<c::session_event>();  // the client has seen the batch: it waits for a connection
    auto node = f.server.serve();
    f.ask(client, c::batch{{c::get_data{"/a"}, c::exists{"/b"}}});
    auto first = node.next(), second = node.next();
    CHECK(first.path() == "/a");
    node.say(response(first.call, 7, 0, data_body("x")));
    node.say(response(second.call, 7, static_cast<int>(zk::err::no_node)));
    auto got = f.next<c::batch_result>().results;
    CHECK(std::get<c::data>(got.at(0)).bytes == "x");
    CHECK_FALSE(std::get<c::existing>(got.at(1)).stat);

    // A read is asked again on the next connection; what became of a write nobody knows.
    f.ask(client, c::batch{{c::get_data{"/a"}, c::remove{"/b"}}});
    node.next(), node.next();
    node.close();
    node = f.server.serve();
    auto again = node.next();
    CHECK(again.path() == "/a");
    node.say(response(again.call, 8, 0, data_body("y")));
    got = f.next<c::batch_result>().results;
    CHECK(std::get<c::data>(got.at(0)).bytes == "y");
    CHECK(std::get<c::batch_result::failed>(got.at(1)).code == c::code::connection_loss);

    f.ask(client, c::batch{{c::get_data{"/c"}}});
    CHECK(node.next().path() == "/c");
    caf::anon_send_exit(client, caf::exit_reason::user_shutdown);
    CHECK(codes() == std::vector{c::code::closed});
  }

  TEST_CASE("deadlines pass, by the request and by the client's default") {
    fixture f;
    auto o = f.options();
    o.deadline = 50ms;
    auto client = f.links.spawn(o);
    f.ask(client, c::limited<c::set_data>{{"/a", "x"}, 20ms});
    f.ask(client, c::get_data{"/b"});
    CHECK(f.next_error() == c::code::deadline_passed);
    CHECK(f.next_error() == c::code::deadline_passed);
    auto node = f.server.serve();
    f.ask(client, c::limited<c::set_data>{{"/c", "x"}, 1s});  // time enough to go out on a busy machine
    CHECK(node.next().path() == "/c");
    CHECK(f.next_error() == c::code::connection_loss);
  }

  TEST_CASE("past the client's bounds a request is answered at once") {
    fixture f;
    auto o = f.options();
    o.max_requests = 2;
    auto client = f.links.spawn(o);
    for (int i = 0; i < 3; ++i) f.ask(client, c::get_data{"/a"});
    CHECK(f.next_error() == c::code::too_many);
    auto node = f.server.serve();
    auto q = node.next();
    node.say(response(q.call, 1, 0, data_body("x")));
    f.next<c::data>();
    f.ask(client, c::get_data{"/b"});
    node.next();
    CHECK(node.next().path() == "/b");
  }

  TEST_CASE("names are looked up, and every address of a name is tried") {
    fixture f;
    c::options o;
    o.nodes = {"localhost:" + std::to_string(f.server.port())};
    auto client = f.links.spawn(o);
    f.ask(client, c::get_data{"/a"});
    auto node = f.server.serve();
    CHECK(node.next().path() == "/a");
  }

  TEST_CASE("a name that is resolved after its dial was given up serves the next dial") {
    scripted_server server;
    client_by_name named([&](std::size_t n, const caf::actor& client) -> std::optional<io::resolved> {
      if (n) return std::nullopt;
      // So late that the dial has been given up, and begun again.
      for (std::int64_t late_ms : {1'000'000'000'000, 2'000'000'000'000})
        caf::anon_send(client, box(msg::tick{late_ms}));
      return client_by_name::leads_to({&server});
    });
    server.serve();
  }

  TEST_CASE("a client comes back while its node's name cannot be resolved: refused, or without an answer") {
    for (bool answers : {true, false}) {
      scripted_server server;
      client_by_name named([&](std::size_t n, auto&) -> std::optional<io::resolved> {
        if (!n) return client_by_name::leads_to({&server});
        if (answers) return io::resolved{0, {}, "Temporary failure in name resolution"};
        return std::nullopt;
      });
      for (int i = 0; i < 3; ++i) server.serve().close();
    }
  }

  TEST_CASE("each dial begins at another address of a name, in whatever order they are told") {
    for (bool in_turn : {false, true}) {
      scripted_server one, other;
      client_by_name named([&](std::size_t n, auto&) {
        return in_turn && n % 2 ? client_by_name::leads_to({&other, &one}) : client_by_name::leads_to({&one, &other});
      });
      for (auto* next : {&one, &other, &one, &other}) next->accept().next();
    }
  }

  TEST_CASE("a node that has moved is dialled anew as soon as its name says so") {
    scripted_server server;
    // With a queue that one connection fills, the next one is left without an answer.
    auto full = io::listen_on("127.0.0.1", 0, 0);
    auto silent = io::look_up({0, "127.0.0.1", full.port}, true);
    unique_fd first(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    auto& [where, size] = silent.addresses.at(0);
    REQUIRE(::connect(first.get(), reinterpret_cast<const sockaddr*>(&where), size) == 0);
    client_by_name named([&](std::size_t, const caf::actor& client) {
      caf::anon_send(client, box(io::resolved(silent)));
      return client_by_name::leads_to({&server});
    });
    server.serve();
  }

  TEST_CASE("a client closes however much waits for its answer") {
    fixture f;
    auto o = f.options();
    o.max_requests = 1;
    auto client = f.links.spawn(o);
    auto node = f.server.serve();
    f.ask(client, c::get_data{"/a"});
    auto first = node.next();
    f.ask(client, c::close{});
    auto last = node.next();
    CHECK(last.asks(zk::op::close_session));
    node.say(response(first.call, 7, 0, data_body("x")));
    node.say(response(last.call, 8));
    f.next<c::data>();
    CHECK(f.next<c::done>().zxid == 8);
    f.self->wait_for(client);
  }

  TEST_CASE("a client that has closed by itself ends when it is asked to close") {
    fixture f;
    auto client = f.spawn();
    f.self->send(client, c::watch_session{caf::actor_cast<caf::actor>(f.self)});
    auto node = f.server.accept();
    node.next();
    node.say(refused(2, 3));
    while (f.next_state() != state::closed) {
    }
    f.self->monitor(client);
    f.ask(client, c::close{});
    CHECK(f.next_error() == c::code::closed);
    f.next<caf::down_msg>();
  }

  TEST_CASE("a function that is subscribed goes with its subscription") {
    fixture f;
    auto client = std::make_unique<c::blocking_client>(f.system, f.links, f.options());
    auto node = f.server.serve();
    auto freed = std::make_shared<std::promise<void>>();
    std::shared_ptr<void> captured(nullptr, [freed](void*) { freed->set_value(); });
    auto taken = std::async(std::launch::async, [&client, what = std::move(captured)]() mutable {
      return client->subscribe([what = std::move(what)](const c::event&) {}, "/s").subscription;
    });
    auto q = node.next();
    SUBCASE("refused") {
      node.say(response(q.call, 20, static_cast<int>(zk::err::bad_arguments)));
      CHECK_THROWS_AS(taken.get(), c::failure);
    }
    SUBCASE("unsubscribed") {
      node.say(response(q.call, 20));
      auto done = std::async(std::launch::async, [&, s = taken.get()] { client->unsubscribe(s); });
      node.say(response(node.next().call, 21));
      done.get();
    }
    SUBCASE("ended by the node") {
      node.say(response(q.call, 20));
      node.say(ended(taken.get(), "enough"));
    }
    CHECK(freed->get_future().wait_for(patience) == std::future_status::ready);
    auto closed = std::async(std::launch::async, [&] { client.reset(); });
    node.say(response(node.next().call, 22));
    closed.get();
  }

  TEST_CASE("a function that is subscribed may ask its client, which waits for it when it is destroyed") {
    for (auto where : {c::waking::on_workers, c::waking::in_place}) {
      fixture f(where);
      auto client = std::make_unique<c::blocking_client>(f.system, f.links, f.options());
      auto node = f.server.serve();
      std::atomic<int> returned = 0;
      auto taken = std::async(std::launch::async, [&, asked = client.get()] {
        auto ask = [&returned, asked](const c::event&) {
          try {
            asked->get_data("/a");
          } catch (const c::failure&) {
            // It is closed.
          }
          ++returned;
        };
        asked->subscribe(ask, "/s");
      });
      auto q = node.next();
      auto number = subscription_of(q).number;
      node.say(response(q.call, 20));
      taken.get();
      node.say(changed(number, 21, "/s/a"));
      node.say(changed(number, 22, "/s/a"));
      auto first = node.next();
      CHECK(first.path() == "/a");
      auto destroyed = std::async(std::launch::async, [&] { client.reset(); });
      auto last = node.next();
      CHECK(last.asks(zk::op::close_session));
      node.say(response(first.call, 22, 0, data_body("x")));
      node.say(response(last.call, 23));
      destroyed.get();
      CHECK(returned.load() == 2);
    }
  }

  TEST_CASE("a node that is not there, says nonsense or too much is left for another") {
    fixture f;
    std::string nowhere;
    {
      scripted_server gone;
      nowhere = gone.address();
    }
    auto o = f.options();
    o.nodes.push_back(nowhere);
    o.max_reply = 4'096;
    auto client = f.links.spawn(o);
    f.ask(client, c::get_data{"/a"});
    for (auto nonsense : {std::string(4'096, 'x'), std::string("\0\0\1\0\5\0\0\0", 8) + std::string(8, '\0')}) {
      auto node = f.server.serve();
      CHECK(node.next().path() == "/a");
      node.say_bytes(nonsense);
      node.wait_for_end();
    }
    auto node = f.server.serve();
    CHECK(node.next().path() == "/a");
  }

  TEST_CASE("replies in pieces of any size are put together") {
    fixture f;
    auto client = f.spawn();
    auto node = f.server.serve();
    std::string large(300'000, 'x');
    f.ask(client, c::get_data{"/a"});
    auto m = response(node.next().call, 1, 0, data_body(large));
    c::frame_header h{static_cast<std::uint32_t>(m.size() * 8), c::frame_kind, 0};
    std::string bytes(reinterpret_cast<const char*>(&h), sizeof h);
    bytes.append(reinterpret_cast<const char*>(m.data()), m.size() * 8);
    for (std::size_t at = 0, size = 1; at < bytes.size(); at += size, size = size * 2 + 1)
      node.say_bytes(std::string_view(bytes).substr(at, size));
    CHECK(f.next<c::data>().bytes == large);
  }

  TEST_CASE("a client that ends tells whoever waits") {
    fixture f;
    auto client = f.spawn();
    auto node = f.server.serve();
    f.ask(client, c::get_data{"/a"});
    f.ask(client, c::set_data{"/b", "x"});
    node.next(), node.next();
    caf::anon_send_exit(client, caf::exit_reason::user_shutdown);
    CHECK(f.next_error() == c::code::closed);
    CHECK(f.next_error() == c::code::connection_loss);
    node.wait_for_end();
  }

  TEST_CASE("connections that end close the sessions of their clients, and wait for no node that is silent") {
    caf::actor_system_config cfg;
    caf::actor_system system{cfg};
    scripted_server server;
    auto links = std::make_unique<c::connections>(system);
    c::options o;
    o.nodes = {server.address()};
    auto silent = links->spawn(o);
    auto node = server.serve();
    caf::scoped_actor self{system};
    self->send(silent, c::sync{});
    node.say(response(node.next().call, 7));  // The client has its session.
    SUBCASE("silent") {}
    SUBCASE("several") { links->spawn(o), links->spawn(o); }
    links.reset();
    CHECK(node.next().asks(zk::op::close_session));
    node.wait_for_end();
    bool refused = false;
    self->request(silent, patience, c::get_data{"/a"}).receive([](c::data&) {}, [&](caf::error&) { refused = true; });
    CHECK(refused);
  }

  TEST_CASE("options that cannot work are refused at once") {
    fixture f;
    for (auto* node : {"", "host", ":1", "host:", "host:0", "host:70000", "host:1x"}) {
      c::options o;
      o.nodes = {node};
      CHECK_THROWS_AS(f.links.spawn(o), std::invalid_argument);
    }
    CHECK_THROWS_AS(f.links.spawn({}), std::invalid_argument);
  }
}

TEST_CASE("a client reads on at a node without a quorum while its scout looks for one, and leaves when that is taken") {
  fixture f;
  auto options = f.options();
  options.read_only = true;
  options.connect_timeout = 1h;
  const auto client = f.links.spawn(options);
  CHECK_FALSE(f.server.accept().next().read_only);
  auto reading = f.server.accept();
  CHECK(reading.next().read_only);
  reading.say(welcome_without_quorum(88));

  CHECK_FALSE(f.server.accept().next().read_only);  // the scout is turned away
  f.ask(client, c::get_data{"/a"});
  reading.say(response(reading.next().call, 5, 0, data_body("stale")));
  CHECK(f.next<c::data>().bytes == "stale");

  auto scouting = f.server.serve(99);
  reading.wait_for_end();
  const auto closing = scouting.next();
  CHECK(closing.asks(zk::op::close_session));
  scouting.say(response(closing.call, 6));
  auto served = f.server.serve(77);
  CHECK_FALSE(f.server.hello.read_only);
  CHECK(f.server.hello.session == 0);
  CHECK(f.server.hello.last_zxid == 5);
}
