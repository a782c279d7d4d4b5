// The outcomes of writes and calls when nodes die, with the plug-in of fatal_calls.cpp.

#include <doctest/doctest.h>

#include <atomic>
#include <deque>
#include <format>
#include <iostream>
#include <random>
#include <thread>
#include <troupe/async.hpp>
#include <troupe/testing.hpp>

#include "tests/support/repeats.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

constexpr int node_count = 3;

testing::ensemble_options with_fatal_calls(std::vector<std::string> settings = {}) {
  const char* plugin = std::getenv("FATAL_CALLS_PLUGIN");
  REQUIRE(plugin != nullptr);
  return {.nodes = node_count, .plugins = {plugin}, .settings = std::move(settings), .secure = true};
}

/// No session expires and no deadline passes on a busy machine.
client::options patient_options(const testing::ensemble& nodes) {
  auto options = nodes.client_options();
  options.session_timeout = 40s;
  options.deadline = 120s;
  options.log = nullptr;
  return options;
}

template <class Condition>
void wait_until(const char* goal, const Condition& holds) {
  const auto deadline = std::chrono::steady_clock::now() + 120s;
  while (!holds()) {
    if (std::chrono::steady_clock::now() > deadline) FAIL("timed out until ", goal);
    std::this_thread::sleep_for(5ms);
  }
}

template <class Operation>
client::failure failure_of(Operation operation) {
  try {
    operation.get();
  } catch (const client::failure& error) {
    return error;
  }
  throw std::logic_error("the request has succeeded");
}

int crashed_nodes(const testing::ensemble& nodes) {
  int count = 0;
  for (int node = 1; node <= node_count; ++node)
    count += nodes.server_log(node).contains("has crashed in the request type") ? 1 : 0;
  return count;
}

/// A client that counts in a znode of its own, so that each reply shows how many of its writes have been applied.
class counting_client {
 public:
  counting_client(const testing::ensemble& nodes, int number, bool calls)
      : zk_(patient_options(nodes)), path_(std::format("/app/count-{}", number)), calls_(calls) {
    zk_.create(path_, "0").get();
    zk_.on_session([this](const client::session_event& event) {
      if (event.state == client::session_state::disconnected) ++disconnects;
    });
    thread_ = std::jthread([this](const std::stop_token& stop) { work(stop); });
  }

  /// Returns the number of writes that were applied.
  int finish() {
    thread_ = {};
    return zk_.get_data(path_).get().stat.version;
  }
  bool calls() const { return calls_; }

  std::atomic<int> succeeded = 0;
  std::atomic<int> wrong_replies = 0;
  std::atomic<int> not_applied = 0;
  std::atomic<int> other_failures = 0;
  std::atomic<int> disconnects = 0;

 private:
  static int count_in(const client::changed& reply) { return reply.stat.version; }
  static int count_in(const client::reply& reply) { return std::stoi(reply.bytes); }

  void work(const std::stop_token& stop) {
    if (calls_)
      pipeline(stop, client::call{"test.increment", path_});
    else
      pipeline(stop, client::set_data{path_, "0"});
  }

  template <class Request>
  void pipeline(const std::stop_token& stop, const Request& request) {
    constexpr std::size_t depth = 3;
    std::deque<async::operation<client::reply_to<Request>>> open;
    while (!stop.stop_requested() || !open.empty()) {
      while (!stop.stop_requested() && open.size() < depth) open.push_back(zk_.request(request));
      if (open.empty()) return;
      try {
        const int count = count_in(open.front().get());
        if (count != ++succeeded) ++wrong_replies;
      } catch (const client::failure& error) {
        const bool is_not_applied = error.code() == client::code::not_applied;
        ++(is_not_applied ? not_applied : other_failures);
        if (!is_not_applied) std::cerr << std::format("{}: {}: {}\n", path_, error.name(), error.what());
      }
      open.pop_front();
    }
  }

  async::client zk_;
  const std::string path_;
  const bool calls_;
  std::jthread thread_;
};

}  // namespace

TEST_CASE("kills of any node fail no plain write, and leave no call with an unknown outcome") {
  testing::ensemble nodes(with_fatal_calls());
  std::deque<counting_client> clients;
  for (int number = 0; number < 12; ++number) clients.emplace_back(nodes, number, number % 3 == 0);
  const auto await_progress = [&] {
    std::vector<int> goals;
    goals.reserve(clients.size());
    for (const auto& one : clients) goals.push_back(one.succeeded + 10);
    for (std::size_t i = 0; i < clients.size(); ++i)
      wait_until("each client writes", [&] { return clients[i].succeeded >= goals[i]; });
  };
  const auto seed = std::random_device()();
  CAPTURE(seed);
  std::minstd_rand random(seed);
  const auto kills = repeats(4, 100);
  for (std::uint64_t kill = 0; kill < kills; ++kill) {
    await_progress();
    const int victim = kill % 2 == 0 ? nodes.leader() : 1 + static_cast<int>(random() % node_count);
    nodes.kill(victim);
    await_progress();
    nodes.restart(victim);
  }
  int writes = 0;
  int calls = 0;
  int calls_not_applied = 0;
  int disconnects = 0;
  for (auto& one : clients) {
    const int applied = one.finish();
    CHECK(applied == one.succeeded);
    CHECK(one.wrong_replies == 0);
    CHECK(one.other_failures == 0);
    CHECK((one.calls() || one.not_applied == 0));
    (one.calls() ? calls : writes) += applied;
    calls_not_applied += one.not_applied;
    disconnects += one.disconnects;
  }
  CHECK(disconnects > 0);
  std::cout << std::format("{} kills, {} lost connections, {} plain writes, {} calls, and {} calls not applied\n",
                           kills, disconnects, writes, calls, calls_not_applied);
}

TEST_CASE("a read-only call that crashes its node is not sent to another node") {
  testing::ensemble nodes(with_fatal_calls());
  async::client zk(patient_options(nodes));
  zk.create("/app/before", "").get();
  const auto error = failure_of(zk.call({"test.crashing-read", ""}));
  CHECK(error.name() == "NOTAPPLIED");
  CHECK_FALSE(error.may_have_been_done());
  zk.create("/app/after", "").get();
  wait_until("the crash is logged", [&] { return crashed_nodes(nodes) != 0; });
  CHECK(crashed_nodes(nodes) == 1);
}

TEST_CASE("a follower reports a call that has crashed the leader as not applied, even below feature level 10") {
  testing::ensemble nodes(with_fatal_calls({"max-feature-level=9"}));
  auto options = patient_options(nodes);
  options.nodes = {nodes.connect_string(nodes.leader() % node_count + 1)};
  async::client zk(options);
  zk.create("/app/before", "").get();
  const auto results =
      zk.request(client::batch{{client::call{"test.crashing-write", ""}, client::create{"/app/behind"}}}).get().results;
  for (const auto& result : results)
    CHECK(std::get<client::batch_result::failed>(result).code == client::code::not_applied);
  zk.sync().get();
  CHECK_FALSE(zk.exists("/app/behind").get().stat.has_value());
  wait_until("the crash is logged", [&] { return crashed_nodes(nodes) != 0; });
  CHECK(crashed_nodes(nodes) == 1);
}
