#include <doctest/doctest.h>
#include <sys/wait.h>

#include <atomic>
#include <deque>
#include <fstream>
#include <troupe/async.hpp>
#include <troupe/testing.hpp>

#include "client/testing/scratch_directory.hpp"
#include "schema/request_types.capnp.h"

using namespace troupe;
using namespace std::chrono_literals;
using doctest::Contains;

namespace {

bool eventually(const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + 60s;
  while (std::chrono::steady_clock::now() < deadline) {
    if (condition()) return true;
    std::this_thread::sleep_for(5ms);
  }
  return false;
}

bool some_process_mentions(const std::string& text) {
  for (const auto& process : std::filesystem::directory_iterator("/proc")) {
    std::string command;
    std::getline(std::ifstream(process.path() / "cmdline"), command);
    if (command.find(text) != command.npos) return true;
  }
  return false;
}

testing::ensemble_options with_reporter(int nodes, const std::string& options) {
  const char* plugin = std::getenv("REPORTER_PLUGIN");
  REQUIRE(plugin != nullptr);
  return {nodes, {plugin}, {R"(actors=[{name="it", type="test.reporter", callers="world:anyone", )" + options + "}]"}};
}

/// Each level retries the level below it, whatever the error. The frames own copies of `owned`.
async::task<> retry_forever(async::client& zk, int levels, std::shared_ptr<int> owned) {
  for (;;) {
    try {
      if (levels > 1) co_await retry_forever(zk, levels - 1, owned);
      co_await zk.get_data("/none");
    } catch (...) {
      ++*owned;
    }
  }
}

void retry_by_callback(async::client& zk, const std::shared_ptr<int>& owned) {
  zk.get_data("/none").then([&zk, owned](const auto&) { retry_by_callback(zk, owned); });
}

}  // namespace

TEST_CASE("a test that crashes leaves neither nodes nor files") {
  const testing::scratch_directory directory;
  const pid_t test = ::fork();
  if (test == 0) {
    ::setenv("TMPDIR", directory.path().c_str(), 1);
    const testing::ensemble nodes;
    std::_Exit(some_process_mentions(directory.path() / "troupe-test") ? 0 : 1);
  }
  int status = -1;
  ::waitpid(test, &status, 0);
  CHECK(status == 0);
  CHECK(eventually(
      [&] { return is_empty(directory.path()) && !some_process_mentions(directory.path() / "troupe-test"); }));
}

TEST_CASE("a test ensemble reports why a node does not start") {
  CHECK_THROWS_WITH(testing::ensemble({.settings = {"no-such-key=1"}}), Contains("no-such-key"));
  CHECK_THROWS_WITH(testing::ensemble(with_reporter(1, R"(client-identity="sasl:ann")")),
                    Contains("needs a client-password-file"));
  CHECK_THROWS_WITH(testing::ensemble(with_reporter(1, "leader-only=1")), Contains("true or false"));
}

TEST_CASE("requests and recipes fail at the ZooKeeper port, even without a deadline") {
  const testing::ensemble nodes;
  async::client zk({.nodes = {nodes.zookeeper_connect_string()}, .deadline = 0s});
  CHECK_THROWS_WITH(zk.get_data("/").get(), Contains("connect to the node's actor-port"));
  CHECK_THROWS_WITH(async::lock(zk, "/lock").acquire().get(), Contains("connect to the node's actor-port"));
}

TEST_CASE("functions of the program may own the client, destroy it, and throw") {
  const testing::ensemble nodes;
  client::options options{.nodes = {nodes.connect_string()}};
  options.log = [](std::string_view) { throw std::runtime_error("no log"); };
  auto zk = std::make_shared<async::client>(options);
  zk->create("/a", "").then([](const auto&) { throw std::runtime_error("to be logged"); });
  CHECK_THROWS_AS(zk->update("/a", [](const auto&) -> std::string { throw 1; }).get(), client::failure);

  std::promise<void> go;
  const auto may_go = go.get_future().share();
  std::promise<void> released;
  const auto all_released = released.get_future();
  std::shared_ptr<int> calls(new int(0), [done = std::move(released)](const int* count) mutable {
    CHECK(*count == 1);
    delete count;
    done.set_value();
  });
  SUBCASE("an update function has the last reference") {
    auto update = zk->update("/a", [calls = std::exchange(calls, nullptr), zk, may_go](const auto&) {
      may_go.wait();
      return std::to_string(++*calls);
    });
    zk.reset();
    go.set_value();
    CHECK_NOTHROW(update.get());
  }
  SUBCASE("the callbacks of recipes have the last references") {
    ++*calls;
    const std::weak_ptr<async::client> weak = zk;
    {
      const async::cache cache(*zk, "/a", [zk](const auto&) {});
      cache.all().get();
    }
    {
      const async::lock lock(*zk, "/lock", [calls = std::exchange(calls, nullptr), zk] {});
      lock.acquire().get();
      zk.reset();
    }
    CHECK(weak.expired());
    CHECK(async::client(nodes.connect_string()).exists("/lock").get().stat.value_or(zk::stat{}).num_children == 0);
  }
  SUBCASE("no event follows the callback that destroyed the client") {
    auto destroy = [calls = std::exchange(calls, nullptr), &zk, may_go](const client::event&) {
      may_go.wait();
      ++*calls;
      zk.reset();
    };
    zk->subscribe(std::move(destroy), "/a").get();
    for (int i = 0; i < 3; ++i) zk->set_data("/a", "x").get();
    go.set_value();
  }
  all_released.wait();
}

TEST_CASE("the destructor of a client ends coroutines and callbacks that retry forever") {
  const testing::ensemble nodes;
  const auto owned = std::make_shared<int>();
  std::string log;
  auto zk = std::make_unique<async::client>(
      client::options{.nodes = {nodes.connect_string()}, .log = [&](std::string_view line) { log += line; }});
  auto task = retry_forever(*zk, 1, owned);
  auto nested = retry_forever(*zk, 3, owned).future();
  retry_by_callback(*zk, owned);
  zk.reset();
  CHECK(owned.use_count() == 1);
  CHECK_THROWS_WITH(task.get(), Contains("its client was destroyed"));
  CHECK_THROWS_AS(nested.get(), client::failure);
  CHECK(log.find("end retry loops at code::closed") != log.npos);
}

TEST_CASE("a chroot applies to requests, replies, errors, events and recipes") {
  const testing::ensemble nodes;
  std::promise<std::string> changed;
  async::client root(nodes.connect_string());
  async::client zk(nodes.connect_string() + "/app");
  const async::lock lock(zk, "/lock");
  CHECK_THROWS_WITH(zk.upsert("/a/b", "x").get(), Contains("the chroot /app does not exist"));
  CHECK_THROWS_WITH(lock.acquire().get(), Contains("chroot"));
  CHECK_THROWS_WITH(zk.ensure_path("/").get(), Contains("the chroot does not exist"));
  root.create("/app", "").get();

  zk.subscribe([&](const client::event& what) { changed.set_value(std::get<client::changes>(what).list.at(0).path); },
               "/a/b");
  zk.upsert("/a/b", "x").get();
  CHECK(changed.get_future().get() == "/a/b");
  CHECK(root.get_data("/app/a/b").get().bytes == "x");
  CHECK(zk.create("/e", "", client::create_mode::ephemeral).get().path == "/e");
  CHECK(zk.request(client::get_ephemerals{}).get().paths == std::vector<std::string>{"/e"});
  CHECK(zk.request(client::linearizable<client::get_data>{{"/a/b"}}).get().bytes == "x");
  CHECK(zk.request(client::multi_read{{client::get_data{"/a/b"}}}).get().results.at(0).bytes == "x");
  CHECK(std::get<client::created>(zk.request(client::batch{{client::create{"/b"}}}).get().results.at(0)).path == "/b");
  CHECK_THROWS_WITH(zk.remove("/none").get(), "remove /none: there is no such znode");
  lock.acquire().get();
  CHECK(zk.commit({lock.fence(), client::create{"/m"}}).get().results.at(1).path == "/m");
}

TEST_CASE("a pipeline of writes over TLS keeps its order through graceful stops, and no write fails") {
  testing::ensemble nodes({.nodes = 3, .settings = {"io-threads=2"}, .secure = true});
  std::atomic<int> disconnects = 0;
  async::client zk(nodes.client_options());
  zk.create("/app/count", "").get();
  zk.on_session([&](const client::session_event& e) { disconnects += e.state == client::session_state::disconnected; });
  int version = 0;
  for (int node = 1; node <= 3; ++node) {
    auto restarted = std::async(std::launch::async, [&] {
      nodes.stop(node);
      nodes.restart(node);
    });
    std::deque<async::operation<client::changed>> open;
    while (restarted.wait_for(0s) != std::future_status::ready) {
      while (open.size() < 50) open.push_back(zk.set_data("/app/count", "x", version++));
      open.front().get();
      open.pop_front();
    }
    restarted.get();
    for (auto& write : open) write.get();
  }
  CHECK(zk.get_data("/app/count").get().stat.version == version);
  CHECK(eventually([&] { return disconnects > 0; }));
}

TEST_CASE("a client that does not close its connection does not keep a node from stopping") {
  testing::ensemble nodes;
  async::client zk(nodes.connect_string());
  zk.create("/a", "").get();
  std::promise<void> blocked, stopped;
  auto update = zk.update("/a", [&](const client::data&) {  // It blocks the client's I/O thread.
    blocked.set_value();
    stopped.get_future().wait();
    return std::nullopt;
  });
  blocked.get_future().wait();
  CHECK_NOTHROW(nodes.stop(1));
  stopped.set_value();
  update.get();
}

TEST_CASE("an expired session loses its lock, and its fence stops its writes") {
  testing::ensemble nodes;
  async::client first(nodes.connect_string());
  async::client second(nodes.connect_string());
  for (const auto kind : {recipes::lock_kind::mutex, recipes::lock_kind::semaphore}) {
    std::promise<void> lost;
    const async::lock holder(first, {.path = "/lock", .kind = kind}, [&] { lost.set_value(); });
    const async::lock waiter(second, {.path = "/lock", .kind = kind});
    const auto token = holder.acquire().get().fencing;
    CHECK(first.commit({holder.fence()}).get().committed);
    CHECK_THROWS_WITH(waiter.acquire(1ms).get(), Contains("timed out"));
    auto waiting = waiter.acquire();
    nodes.expire_session(first.session());
    CHECK(waiting.get().fencing > token);
    lost.get_future().wait();
    CHECK_FALSE(holder.held());
    CHECK_THROWS_WITH(second.commit({holder.fence()}).get(), Contains("nothing was done: there is no such znode"));
  }
}

TEST_CASE("the other recipes, update and typed calls work with the asynchronous client") {
  const testing::ensemble nodes;
  async::client zk(nodes.connect_string());
  const async::counter counter(zk, "/count");
  CHECK(counter.add(2).get() == 2);
  zk.update("/count", [](const client::data& now) { return now.bytes + "0"; }).get();
  CHECK(counter.value().get() == 20);

  client::typed_call<wire::CounterRequest, wire::CounterReply> add("troupe.counter");
  add->setPath("/count");
  add->setAdd(3);
  CHECK(zk.call(add).get()->getValue() == 23);

  const async::queue queue(zk, "/queue");
  CHECK_THROWS_WITH(queue.take(1ms).get(), Contains("timed out"));
  auto taking = queue.take();
  queue.put("job").get();
  CHECK(taking.get().data == "job");

  std::atomic<bool> has_seen_ann = false;
  const async::cache group(zk, "/group", [&](const recipes::cache_changed& change) {
    if (std::count(change.paths.begin(), change.paths.end(), "/group/ann") != 0) has_seen_ann = true;
  });
  {
    const async::member ann(zk, "/group", "ann");
    ann.join("here").get();
    CHECK(eventually([&] { return has_seen_ann.load(); }));
    CHECK(group.get("/group/ann").get().node.value().data == "here");
  }
  CHECK(eventually([&] { return group.all().get().nodes.size() == 1; }));

  const async::barrier one(zk, "/barrier", 2);
  const async::barrier other(zk, "/barrier", 2);
  for (const auto step : {&async::barrier::enter, &async::barrier::depart}) {
    auto waiting = (one.*step)();
    (other.*step)().get();
    waiting.get();
  }
}

TEST_CASE("a custom actor writes with its configured identity, and gets a new session at a restart") {
  const testing::scratch_directory files;
  std::ofstream(files.path() / "password") << "secret\n";
  std::ofstream(files.path() / "jaas")
      << "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann=\"secret\"; };\n";
  for (const std::string scheme : {"digest", "sasl"}) {
    auto options =
        with_reporter(1, "leader-only=true, client-identity=\"" + scheme + ":ann\", client-password-file=\"" +
                             (files.path() / "password").string() + "\"");
    options.settings.push_back("sasl-users=" + (files.path() / "jaas").string());
    const testing::ensemble nodes(options);
    async::client zk(nodes.connect_string());
    const auto owner = [&] { return zk.exists("/it-1").get().stat.value_or(zk::stat{}).ephemeral_owner; };
    REQUIRE(eventually([&] { return owner() != 0; }));
    CHECK_THROWS_WITH(zk.set_data("/it-1", "x").get(), Contains("permission denied"));
    async::client ann(
        {.nodes = {nodes.connect_string()}, .auth = {{"digest", "ann:secret"}}, .sasl = {{"ann", "secret"}}});
    const auto first_owner = ann.set_data("/it-1", "x").get().stat.ephemeral_owner;
    CHECK_THROWS_AS(zk.ask("it", "").get(), client::failure);
    CHECK(eventually([&] { return owner() != first_owner && owner() != 0; }));
  }
}

TEST_CASE("a leader-only actor follows the leadership") {
  testing::ensemble nodes(
      with_reporter(3, R"(leader-only=true, client-identity="digest:ann", client-password-file="node.conf")"));
  const auto has_logged = [&](int node, const char* line) {
    return nodes.server_log(node).find(line) != std::string::npos;
  };
  async::client zk(nodes.connect_string());
  const auto leader_has_reported = [&] {
    return zk.exists("/it-" + std::to_string(nodes.leader())).get().stat.has_value();
  };
  CHECK(eventually(leader_has_reported));
  const int killed = nodes.kill_leader();
  CHECK(eventually(leader_has_reported));

  const int leader = nodes.leader();
  const int follower = 1 + 2 + 3 - killed - leader;
  CHECK_NOTHROW(async::client(nodes.connect_string(follower)).ask("it", "pid").get());
  nodes.kill(follower);
  CHECK(eventually([&] { return has_logged(leader, "stopping actor 'it'"); }));
  const auto stopped_at = nodes.server_log(leader).size();
  nodes.restart(killed);  // Its log is older, so the same node leads again.
  CHECK(eventually(
      [&] { return nodes.server_log(leader).find("actor 'it' has started", stopped_at) != std::string::npos; }));
}
