/// The asynchronous client against a scripted node.

#include <latch>
#include <set>

#include "tests/client/scripted_server.hpp"
#include "troupe/async.hpp"

namespace troupe::testing {
namespace {

constexpr auto no_node = static_cast<int>(zk::err::no_node);

struct connected_client {
  explicit connected_client(client::options options = {}, const std::string& chroot = "") {
    options.nodes = {"localhost:" + std::to_string(server.port()) + chroot};
    options.log = [this](std::string_view line) { log += line; };
    zk = std::make_unique<async::client>(options);
    node.emplace(server.serve(77, 600'000));
  }
  ~connected_client() { close(); }
  void close() {
    if (!zk) return;
    const std::jthread closing([this] { zk = nullptr; });
    CHECK(answer().asks(zk::op::close_session));
  }
  heard answer(const std::string& body = "", int error = 0) {
    auto request = node->next();
    node->say(response(request.call, 7, error, body));
    return request;
  }

  scripted_server server;
  std::optional<scripted_connection> node;
  std::string log;  ///< complete after `close`
  std::unique_ptr<async::client> zk;
};

async::task<std::string> read_or_name_error(async::client& zk) {
  try {
    co_return (co_await zk.get_data("/a")).bytes;
  } catch (const client::failure& error) {
    co_return std::string(error.name());
  }
}

async::task<> read_twice_and_throw(async::client& zk) {
  const auto first = co_await read_or_name_error(zk);
  const auto second = co_await read_or_name_error(zk);
  throw std::range_error(first + " " + second);
}

async::task<> own_a_client(std::string address) {
  async::client zk(address);
  co_await zk.sync();
}

async::task<> retry_forever(async::lock lock, std::set<std::int32_t>& codes) {
  for (;;) {
    try {
      co_await lock.acquire();
    } catch (const client::failure& error) {
      codes.insert(error.code());
    }
  }
}

async::task<> await_with_temporaries(async::client& zk, std::shared_ptr<int> owned) {
  co_await zk.request(client::remove{std::string("/a-name-that-lives-on-the-heap")});
  co_await zk.update("/b", [owned](const client::data& now) { return now.bytes; });
}

TEST_CASE("a request and a lambda that are built inside co_await are destroyed once") {
  const auto owned = std::make_shared<int>();
  const std::vector spare_owners(4, owned);  // so a second destruction fails the check, and frees nothing
  connected_client c;
  auto done = await_with_temporaries(*c.zk, owned);
  CHECK(c.answer().path() == "/a-name-that-lives-on-the-heap");
  CHECK(c.answer("", static_cast<int>(zk::err::no_auth)).path() == "/b");
  CHECK_THROWS_AS(done.get(), client::failure);
  c.close();
  CHECK(owned.use_count() == 5);
}

TEST_CASE("requests and subscriptions wait for an earlier upsert") {
  connected_client c;
  auto config = c.zk->upsert("/config", "x");
  auto later = c.zk->remove("/later");
  auto subscribed = c.zk->subscribe(std::function<void(const client::event&)>(), "/config");
  REQUIRE(c.answer("", no_node).path() == "/config");
  REQUIRE(c.answer(data_body("/config")).path() == "/config");
  CHECK(c.answer().path() == "/later");
  CHECK(c.answer().asks(zk::op::subscribe));
  config.get();
  later.get();
  CHECK(subscribed.get().subscription != 0);
}

TEST_CASE("a result reaches a callback, a future or get, and can be taken only once") {
  connected_client c;
  std::promise<std::string> message;
  auto from_callback = message.get_future();
  c.zk->get_data("/a").then([kept = std::move(message)](const async::result<client::data>& read) mutable {
    kept.set_value(read.error().what());
  });
  auto future = c.zk->get_data("/b").future();
  auto last = c.zk->get_data("/c");
  c.answer("", no_node);
  c.answer(data_body("b"));
  c.answer(data_body("c"));
  CHECK(from_callback.get() == "get_data /a: there is no such znode");
  CHECK(future.get().bytes == "b");
  CHECK(last.get().bytes == "c");
  CHECK_THROWS_AS(last.get(), std::logic_error);
}

TEST_CASE("values and exceptions pass through nested coroutines") {
  connected_client c;
  auto task = read_twice_and_throw(*c.zk);
  c.answer(data_body("x"));
  c.answer("", no_node);
  CHECK_THROWS_WITH_AS(task.get(), "x NONODE", std::range_error);
}

TEST_CASE("a coroutine may own its client") {
  scripted_server server;
  auto task = own_a_client(server.address());
  auto node = server.serve();
  node.say(response(node.next().call, 7));
  const auto last = node.next();
  CHECK(last.asks(zk::op::close_session));
  node.say(response(last.call, 8));
  task.get();
}

TEST_CASE("a callback may wait for a request; its exception and an ignored error are logged") {
  connected_client c;
  c.zk->remove("/ignored");
  c.zk->sync().then([zk = c.zk.get()](const auto&) { throw std::runtime_error(zk->get_data("/a").get().bytes); });
  c.answer("", no_node);
  c.answer();
  c.answer(data_body("inner"));
  c.close();
  CHECK(c.log.find("ignores this error: remove /ignored") != c.log.npos);
  CHECK(c.log.find("a callback threw an exception: inner") != c.log.npos);
}

TEST_CASE("a subscription whose callback lags by max_bytes ends with an event") {
  std::latch unblocked(1);
  std::vector<client::event> events;
  connected_client c({.max_bytes = 1});
  c.zk->subscribe([&](const client::event& what) { events.push_back(what); }, "/s").then([&](const auto&) {
    unblocked.wait();
  });
  const auto subscription = subscription_of(c.answer()).number;
  for (const zxid_t zxid : {21, 22, 23}) c.node->say(changed(subscription, zxid, "/s/a"));
  CHECK(c.answer().asks(zk::op::unsubscribe));
  unblocked.count_down();
  c.close();
  REQUIRE(events.size() == 2);
  CHECK(std::get<client::changes>(events[0]).zxid == 21);
  CHECK(std::holds_alternative<client::subscription_ended>(events[1]));
}

TEST_CASE("the destructor waits for earlier writes, and logs those that no node has answered") {
  scripted_server server;
  std::string log;
  client::options options{.nodes = {server.address()}};
  options.log = [&log](std::string_view line) { log += line; };
  auto zk = std::make_unique<async::client>(options);
  auto node = server.serve(77, 600'000);
  auto made = zk->remove("/made");
  zk->remove("/lost").then([](const auto&) {});
  // This read outlasts the two seconds that the destructor takes at most without writes.
  auto timer = zk->request(client::exists{"/timer"}, std::chrono::milliseconds(2'500));
  std::jthread destroying([&] { zk = nullptr; });
  const auto first = node.next();
  REQUIRE(first.path() == "/made");
  CHECK_THROWS_WITH(timer.get(), doctest::Contains("deadline"));
  node.say(response(first.call, 7));
  CHECK_NOTHROW(made.get());
  node.close();
  destroying.join();
  CHECK(log.find("the client has stopped before a write was confirmed: remove /lost") != std::string::npos);
  CHECK(log.find("/made") == std::string::npos);
}

TEST_CASE("calls past max_requests fail, and so do open calls when the client is destroyed") {
  scripted_server silent;
  auto zk = std::make_unique<async::client>(client::options{.nodes = {silent.address()}, .max_requests = 1});
  auto open = zk->get_data("/a");
  CHECK_THROWS_WITH(zk->sync().get(), doctest::Contains("too many"));
  const async::lock lock(*zk, "/lock");
  auto acquiring = lock.acquire();
  CHECK_THROWS_WITH(lock.acquire().get(), doctest::Contains("too many"));
  zk = nullptr;
  CHECK_THROWS_WITH(open.get(), doctest::Contains("closed"));
  CHECK_THROWS_WITH(acquiring.get(), doctest::Contains("closed"));
  CHECK_THROWS_WITH(lock.release().get(), doctest::Contains("closed"));
}

TEST_CASE("a retry loop on a recipe that has outlived its client is cancelled") {
  scripted_server silent;
  auto zk = std::make_unique<async::client>(client::options{.nodes = {silent.address()}, .max_requests = 1});
  const async::lock lock(*zk, "/lock");
  zk = nullptr;
  std::set<std::int32_t> codes;
  CHECK_THROWS_WITH(retry_forever(lock, codes).get(), doctest::Contains("cancelled"));
  CHECK(codes == std::set<std::int32_t>{client::code::closed});
}

TEST_CASE("the longest deadline does not pass at once") {
  connected_client c({.deadline = std::chrono::milliseconds::max()});
  auto read = c.zk->get_data("/a");
  c.answer(data_body("a"));
  CHECK(read.get().bytes == "a");
  auto root = c.zk->ensure_path("/");
  c.answer("", no_node);
  CHECK_THROWS_WITH(root.get(), doctest::Contains("chroot"));
}

TEST_CASE("no path leads out of a chroot") {
  connected_client c({}, "/app");
  c.zk->get_data("/");
  c.zk->get_data("le");
  c.zk->create("/", "", client::create_mode::persistent_sequential);
  for (const auto* path : {"/app", "le", "/app/"}) CHECK(c.answer("", no_node).path() == path);
}

}  // namespace
}  // namespace troupe::testing
