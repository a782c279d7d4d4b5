/// How the gateway shares its turns and its limits between connections.

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <vector>

#include "actors/gateway/turn_scheduler.hpp"
#include "base/work.hpp"
#include "tests/actors/gateway/gateway_fixture.hpp"
#include "tests/actors/gateway/turned_fixture.hpp"

namespace troupe::testing {
namespace {

using gateway::turn_scheduler;

struct shared_gateway : turned_fixture, local_listener {
  explicit shared_gateway(const gateway::options& options = {}) {
    gate = gateway::spawn_gateway(system, loop, std::move(listener), options, stats).actor();
    commit = io::spawn_pinned<echo_commit>(system, &loop, gate, &log);
    caf::anon_send(gate, box(gateway::start{commit_inbox(commit), notifier_inbox(commit)}));
    settle();
  }
  ~shared_gateway() {
    end(gate);
    end(commit);
  }
  static void write(const unique_fd& fd, std::string_view bytes) {
    REQUIRE(::send(fd.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size()));
  }
  std::string exchange(const unique_fd& fd, std::string_view bytes) {
    write(fd, bytes);
    settle();
    std::string out;
    read_available(fd.get(), out);
    return out;
  }
  unique_fd open() {
    auto fd = connect();
    exchange(fd, frame(std::string(44, '\1')));
    return fd;
  }

  node_stats stats;
  commit_log log;
  caf::actor gate, commit;
};

std::string small_frames(std::size_t count) {
  std::string all;
  for (std::size_t i = 0; i < count; ++i) all += frame(std::to_string(i));
  return all;
}

}  // namespace

TEST_CASE("turns are short only while an interactive client is active beside a flood, and the flood loses nothing") {
  shared_gateway f;
  const auto flooder = f.open();
  const auto polite = f.open();
  const auto flood = small_frames(2'000);
  const auto largest_turn = [&] {
    shared_gateway::write(flooder, flood);
    std::size_t largest = 0;
    std::string replies;
    for (int turn = 0; turn < 10'000 && replies.size() < flood.size(); ++turn) {
      const auto before = f.log.frames;
      f.loop.turn();
      largest = std::max(largest, f.log.frames - before);
      read_available(flooder.get(), replies);
    }
    CHECK(replies == flood);
    return largest;
  };
  largest_turn();  // a new connection begins with few requests at a time
  CHECK(largest_turn() == 2'000);
  for (int i = 0; i < 3; ++i) f.exchange(polite, frame("x"));
  shared_gateway::write(flooder, flood);
  CHECK(f.exchange(polite, frame("x")) == frame("x"));  // in the same turn as the flood
  std::string replies;
  read_available(flooder.get(), replies);
  CHECK(largest_turn() <= 2 * turn_scheduler::turn_budget / turn_scheduler::request_cost);
}

TEST_CASE(
    "an event for very many connections leaves in several turns, a reply does not wait for it, and no order changes") {
  constexpr std::size_t watcher_count = 300;
  gateway::options options;
  options.max_connections_per_address = 0;
  shared_gateway f(options);
  std::vector<unique_fd> watchers;
  watchers.reserve(watcher_count);
  for (std::size_t i = 0; i < watcher_count; ++i) watchers.push_back(f.open());
  // The event is large, so that a few hundred connections are too many for one turn.
  const auto event = frame(std::string(15'000, 'e'));
  delivery_batch events{event, {}};
  for (const auto id : f.log.ids)
    events.items.push_back({.conn = id, .size = static_cast<std::uint32_t>(event.size())});
  const auto bystander = f.open();
  std::vector<std::string> received(watcher_count);
  const auto count_notified = [&] {
    for (std::size_t i = 0; i < watcher_count; ++i) read_available(watchers[i].get(), received[i]);
    return watcher_count - static_cast<std::size_t>(std::ranges::count(received, std::string()));
  };

  caf::anon_send(f.gate, box(std::move(events)));
  shared_gateway::write(bystander, frame("other"));
  shared_gateway::write(watchers.back(), frame("own"));
  const auto work_before = work_done();
  f.loop.turn();
  const auto work = work_done() - work_before;
  const auto notified = count_notified();
  CHECK(notified > 100);
  CHECK(notified < 250);
  CHECK(work > notified * (work_of_bytes(event.size()) + 10));
  std::string reply;
  read_available(bystander.get(), reply);
  CHECK(reply == frame("other"));
  CHECK(received.back() == event + frame("own"));

  f.settle();
  CHECK(count_notified() == watcher_count);
  CHECK(static_cast<std::size_t>(std::ranges::count(received, event)) == watcher_count - 1);
}

TEST_CASE("a client that has shut its side down gets its last output, also if that waits for a later turn") {
  constexpr std::size_t client_count = 300;
  gateway::options options;
  options.max_connections_per_address = 0;
  shared_gateway f(options);
  std::vector<unique_fd> clients;
  clients.reserve(client_count);
  for (std::size_t i = 0; i < client_count; ++i) clients.push_back(f.open());
  const auto output = frame(std::string(15'000, 'e'));
  delivery_batch batch{output, {}};
  for (const auto id : f.log.ids)
    batch.items.push_back({.conn = id, .size = static_cast<std::uint32_t>(output.size())});
  batch.items.back().close = true;

  caf::anon_send(f.gate, box(std::move(batch)));
  f.loop.turn();
  std::string received;
  read_available(clients.back().get(), received);
  REQUIRE(received.empty());
  REQUIRE(::shutdown(clients.back().get(), SHUT_WR) == 0);
  f.settle();
  CHECK(!read_available(clients.back().get(), received));
  CHECK(received.size() == output.size());
}

TEST_CASE("queued connections get equal cost, whatever the size of their replies") {
  turn_scheduler turns;
  std::map<conn_id, gateway::turn_share> shares;
  for (int i = 0; i < 3; ++i) turns.classify(shares[1], turn_scheduler::request_cost, true, 0);
  turns.classify(shares[2], turn_scheduler::quantum, false, 0);
  turns.classify(shares[1], turn_scheduler::request_cost, true, 0);
  shares[3].mean_reply_bytes = 1'000'000;
  std::map<conn_id, std::int64_t> costs;
  const auto read = [&](conn_id id) {
    while (!turns.must_yield(shares[id])) costs[id] += turns.charge(shares[id], 1, 20);
    turns.enqueue(id, shares[id]);
  };
  for (const conn_id id : {conn_id{2}, conn_id{3}}) turns.enqueue(id, shares[id]);
  for (int turn = 0; turn < 200; ++turn)
    turns.serve(
        0, [&](conn_id id) { return &shares[id]; }, read);
  CHECK(costs[2] > 10'000'000);
  CHECK(std::abs(costs[2] - costs[3]) < 1'100'000);
  turns.serve(
      turn_scheduler::short_turns_for_ms, [](conn_id) -> gateway::turn_share* { return nullptr; }, read);
  CHECK_FALSE(turns.keeps_turns_short());
}

TEST_CASE("a connection with few requests is read while a busy one has all but the reserve") {
  gateway::options options;
  options.max_outstanding_total = 32;
  shared_gateway f(options);
  const auto busy = f.open();
  const auto polite = f.open();
  const auto before = f.log.frames;
  f.log.hold = true;
  f.exchange(busy, small_frames(100));
  CHECK(f.log.frames == before + 30);
  f.exchange(polite, small_frames(3));
  CHECK(f.log.frames == before + 32);
  f.log.hold = false;
  caf::anon_send(f.commit, std::uint64_t{0});
  CHECK(f.exchange(busy, "") == small_frames(100));
  CHECK(f.exchange(polite, "") == small_frames(3));
}

}  // namespace troupe::testing
