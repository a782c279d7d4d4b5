/// feature_bench FEATURE ACTOR_PORTS COUNT: uses one public header COUNT times. feature_cases.py measures the whole process.
/// The node has a tree below /tree, and the program writes below /work.

#include <caf/all.hpp>
#include <deque>
#include <future>
#include <iostream>
#include <map>
#include <troupe/async.hpp>
#include <troupe/blocking.hpp>
#include <troupe/client.hpp>
#include <troupe/named.hpp>
#include <troupe/plugin_testing.hpp>
#include <troupe/recipes.hpp>
#include <troupe/testing.hpp>
#include <troupe/typed.hpp>

namespace {

namespace async = troupe::async;
namespace blocking = troupe::blocking;
namespace client = troupe::client;
namespace recipes = troupe::recipes;

struct input {
  std::string servers;
  std::size_t count = 0;
};

constexpr std::size_t max_in_flight = 100;

std::string path_of(std::size_t number) { return "/work/n" + std::to_string(number); }

void require(bool condition, const std::string& what) {
  if (!condition) throw std::runtime_error(what);
}

[[noreturn]] void fail(const caf::error& error) { throw client::failure_of(error); }

/// `start` gets a number, and returns an operation of the asynchronous client.
template <class Start>
void pipeline(std::size_t count, Start start) {
  std::deque<decltype(start(0))> in_flight;
  for (std::size_t next = 0; next < count || !in_flight.empty(); in_flight.pop_front()) {
    while (next < count && in_flight.size() < max_in_flight) in_flight.push_back(start(next++));
    std::move(in_flight.front()).get();
  }
}

void on_threads(std::size_t count, const std::function<void()>& work) {
  std::deque<std::future<void>> threads;
  for (std::size_t i = 0; i < count; ++i) threads.push_back(std::async(std::launch::async, work));
  for (auto& thread : threads) thread.get();
}

/// An actor system with one client.
struct actors {
  explicit actors(const input& in) : system(troupe::named::prepare(config)), zk(links.spawn(in.servers)) {}

  caf::actor_system_config config;
  caf::actor_system system;
  client::connections links{system};
  caf::actor zk;
  caf::scoped_actor self{system};
};

// ---- clients

void async_requests(const input& in) {
  async::client zk(in.servers);
  zk.ensure_path("/work").get();
  pipeline(in.count, [&](std::size_t i) { return zk.create(path_of(i), "data"); });
  pipeline(in.count, [&](std::size_t i) { return zk.get_data(path_of(i)); });
  pipeline(in.count, [&](std::size_t i) { return zk.remove(path_of(i)); });
}

void async_subscribe(const input& in) {
  std::promise<std::size_t> znodes;
  const std::function<void(const client::event&)> on_event = [&, is_first = true](const client::event& event) mutable {
    const auto* state = std::get_if<client::state>(&event);
    if (std::exchange(is_first, false)) znodes.set_value(state != nullptr ? state->list.size() : 0);
  };
  async::client zk(in.servers);
  zk.subscribe(on_event, "/tree", client::scope::subtree, 0).get();
  require(znodes.get_future().get() >= in.count, "the subscription lacks znodes");
}

void blocking_reads(const input& in) {
  client::blocking_client zk(in.servers);
  for (std::size_t i = 0; i < in.count; ++i) zk.get_data("/tree");
}

void actor_reads(const input& in) {
  actors own(in);
  for (std::size_t i = 0; i < in.count; ++i)
    own.self->request(own.zk, caf::infinite, client::get_data{"/tree"}).receive([](const client::data&) {}, fail);
}

void typed_counter(const input& in) {
  actors own(in);
  const auto zk = caf::actor_cast<troupe::typed::client>(own.zk);
  const auto counter = troupe::typed::spawn_counter(own.system, zk, {.path = "/work/typed"});
  for (std::size_t i = 0; i < in.count; ++i)
    own.self->request(counter, caf::infinite, recipes::add{1}).receive([](const recipes::count&) {}, fail);
  own.self->request(counter, caf::infinite, recipes::stop{}).receive([](const client::done&) {}, fail);
}

void named_proxy(const input& in) {
  actors own(in);
  troupe::named::registry names(own.system, own.zk, {.listen_host = "127.0.0.1"});
  names.service("/work/echo",
                own.system.spawn([] { return caf::behavior([](const std::string& text) { return text; }); }));
  const auto proxy = names.proxy("/work/echo");
  for (std::size_t i = 0; i < in.count; ++i)
    own.self->request(proxy, caf::infinite, std::string("text")).receive([](const std::string&) {}, fail);
}

// ---- recipes: the blocking objects drive the actors of <troupe/recipes.hpp>

void load_cache(const input& in) {
  client::blocking_client zk(in.servers);
  require(blocking::cache(zk, "/tree").all().nodes.size() >= in.count, "the cache lacks znodes");
}

void fill_and_drain_queue(const input& in) {
  client::blocking_client zk(in.servers);
  const blocking::queue queue(zk, "/work/queue");
  for (std::size_t i = 0; i < in.count; ++i) queue.put("item");
  for (std::size_t i = 0; i < in.count; ++i) queue.take();
}

void add_to_counter(const input& in) {
  client::blocking_client zk(in.servers);
  const blocking::counter counter(zk, "/work/counter");
  for (std::size_t i = 0; i < in.count; ++i) counter.add();
}

void contend_for_lock(const input& in) {
  client::blocking_client zk(in.servers);
  on_threads(in.count, [&] { blocking::lock(zk, "/work/lock").release(); });
}

void stand_for_election(const input& in) {
  actors own(in);
  std::deque<caf::actor> candidates;
  const auto who = caf::actor_cast<caf::actor>(own.self);
  for (std::size_t i = 0; i < in.count; ++i)
    candidates.push_back(recipes::spawn_candidate(own.system, own.zk, {.line = {.path = "/work/leader"}, .who = who}));
  own.self->receive([](const recipes::elected&) {});
  for (const auto& candidate : candidates)
    own.self->request(candidate, caf::infinite, recipes::stop{}).receive([](const client::done&) {}, fail);
}

void join_group(const input& in) {
  client::blocking_client zk(in.servers);
  std::deque<blocking::member> members;
  for (std::size_t i = 0; i < in.count; ++i) members.emplace_back(zk, "/work/group", std::to_string(i));
}

void pass_barrier(const input& in) {
  client::blocking_client zk(in.servers);
  on_threads(in.count, [&] {
    const blocking::barrier barrier(zk, "/work/barrier", in.count);
    barrier.enter();
    barrier.depart();
  });
}

// ---- plug-ins: the node has feature_plugin.cpp

void call_request_type(const input& in) {
  async::client zk(in.servers);
  zk.ensure_path("/work").get();
  pipeline(in.count, [&](std::size_t i) {
    const client::call call{"bench.create", path_of(i)};
    return zk.call(call);
  });
}

void follow_creates(const input& in) {
  async::client zk(in.servers);
  zk.ensure_path("/work").get();
  pipeline(in.count, [&](std::size_t i) { return zk.create(path_of(i), ""); });
  require(std::stoul(zk.ask("counting", "").get().bytes) >= in.count, "the actor has missed creates");
}

// ---- support for tests

void fill_memory_tree(const input& in) {
  troupe::testing::memory_tree tree;
  tree.ensure_path("/work");
  for (std::size_t i = 0; i < in.count; ++i) tree.create(path_of(i), "data");
  for (const auto& name : tree.children("/work")) tree.remove("/work/" + name);
}

void restart_test_node(const input& in) {
  troupe::testing::ensemble nodes(1);
  for (std::size_t i = 0; i < in.count; ++i) nodes.restart(1);
}

}  // namespace

int main(int argc, char** argv) try {
  const std::map<std::string, void (*)(const input&)> features{
      {"async.hpp requests", async_requests},
      {"async.hpp subscribe", async_subscribe},
      {"blocking.hpp", blocking_reads},
      {"client.hpp", actor_reads},
      {"typed.hpp", typed_counter},
      {"named.hpp", named_proxy},
      {"recipes.hpp cache", load_cache},
      {"recipes.hpp queue", fill_and_drain_queue},
      {"recipes.hpp counter", add_to_counter},
      {"recipes.hpp lock", contend_for_lock},
      {"recipes.hpp election", stand_for_election},
      {"recipes.hpp membership", join_group},
      {"recipes.hpp barrier", pass_barrier},
      {"plugin.hpp", call_request_type},
      {"view.hpp", follow_creates},
      {"node_actor.hpp", follow_creates},
      {"plugin_testing.hpp", fill_memory_tree},
      {"testing.hpp", restart_test_node},
  };
  require(argc == 4 && features.contains(argv[1]), "usage: feature_bench FEATURE ACTOR_PORTS COUNT");
  features.at(argv[1])({argv[2], std::stoul(argv[3])});
  return 0;
} catch (const std::exception& error) {
  std::cerr << error.what() << std::endl;
  return 1;
}
