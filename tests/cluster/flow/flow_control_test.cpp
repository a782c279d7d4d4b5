#include "cluster/flow/flow_control.hpp"

#include <doctest/doctest.h>

#include <array>
#include <map>
#include <set>

namespace troupe::flow {
namespace {

using ids = std::set<conn_id>;
using verdict = flow_control::verdict;

struct port : transport {
  port() { control.on_pool({.capacity = mib}, 2 * mib, 100 * mib); }
  virtual ~port() = default;

  connection* find_open(conn_id id) override { return closed.contains(id) ? nullptr : &at(id); }
  bool takes_output(connection& conn) override { return conn.unsent() == 0 || reading.contains(conn.id); }
  void report_alive(connection& conn) override { alive.insert(conn.id); }
  void report_sent(connection&, std::size_t bytes) override { sent_bytes += bytes; }
  void read_on(connection& conn) override { control.try_unpause(conn, 0); }
  void send_keep_alive(connection& conn) override { pinged.insert(conn.id); }
  void close_stalled(connection& conn, stall) override {
    control.forget(conn);
    closed.insert(conn.id);
  }

  connection& at(conn_id id) {
    auto& conn = connections[id];
    conn.id = id;
    conn.timeout_ms = 6'000;
    return conn;
  }
  verdict begin_frame(conn_id id, std::size_t bytes) {
    control.set_input(at(id), 20'000);
    const auto result = control.reserve_frame(at(id), bytes, 0);
    if (result == verdict::wait) control.pause(at(id), 0);
    return result;
  }

  limits fixed{.max_frame = 60 * mib};
  flow_control control{fixed, *this};
  std::map<conn_id, connection> connections;
  ids reading, alive, pinged, closed;
  std::size_t sent_bytes = 0;
};

TEST_CASE_FIXTURE(port, "large frames take turns, however many wait, and only one that can never fit is refused") {
  REQUIRE(begin_frame(1, mib) == verdict::go_on);
  for (conn_id id = 2; id < 200; ++id) REQUIRE(begin_frame(id, mib) == verdict::wait);
  CHECK(begin_frame(200, 3 * mib) == verdict::refuse);
  control.add_requests(at(201), 1, 100);
  CHECK_FALSE(control.must_pause(at(201)));
  control.set_input(at(1), 0);
  control.resume_waiting(0);
  CHECK_FALSE(at(2).paused);
  CHECK(at(3).paused);
}

TEST_CASE_FIXTURE(port, "an unfinished frame is closed only when another one waits, whose session stays alive") {
  begin_frame(1, mib);
  control.on_tick(10'000);
  CHECK(closed.empty());
  begin_frame(2, mib);
  control.on_tick(10'001);
  CHECK(closed == ids{1});
  CHECK(alive == ids{2});
  CHECK(pinged == ids{2});
}

TEST_CASE_FIXTURE(port, "a throttled client gets no unasked ping reply while it has time to send a ping") {
  at(1).heard_ms = 1;
  control.set_delayed(at(1), false, true, 1);
  control.on_tick(2'399);
  CHECK(pinged.empty());
  control.on_tick(2'400);
  CHECK(pinged == ids{1});
}

TEST_CASE_FIXTURE(port, "a client that does not read is closed only while the pool is short, and a slow one never") {
  const auto body = std::make_shared<const std::string>(mib, 'x');
  for (const auto id : ids{1, 2}) {
    at(id).out.append(body);
    flow_control::on_reply(at(id), 0, body, 0);
    at(id).out.consume(10);
    control.on_flushed(at(id), 0);
  }
  control.report_sent();
  CHECK(sent_bytes == 20);
  reading = {2};
  control.on_tick(10'000);
  CHECK(closed.empty());
  control.on_pool({.capacity = mib, .replies = mib}, mib, mib);
  control.on_tick(10'001);
  CHECK(closed == ids{1});
}

TEST_CASE_FIXTURE(port,
                  "a client that takes no output is read on while half of the pool is free, and its replies count") {
  control.on_pool({.capacity = 16 * mib}, mib, 100 * mib);
  const auto answer = [&](std::size_t bytes) {
    at(1).out.tail().append(bytes, 'x');
    flow_control::on_reply(at(1), bytes, nullptr, 0);
    control.on_flushed(at(1), 0);
  };
  answer(3 * mib);
  REQUIRE(control.must_pause(at(1)));
  control.pause(at(1), 0);
  reading = {1};
  control.on_tick(100);
  CHECK(at(1).paused);
  reading = {};
  control.on_tick(200);
  CHECK_FALSE(at(1).paused);
  answer(6 * mib);
  CHECK_FALSE(control.must_pause(at(1)));
  answer(mib);
  CHECK(control.event_bytes() == 8 * mib);
  CHECK(control.must_pause(at(1)));
}

TEST_CASE("own and shared output leaves in order, in pieces of any size") {
  for (std::size_t step = 1; step < 12; ++step) {
    output_queue out;
    out.tail() += "-ab";
    out.consume(1);
    out.append(std::make_shared<const std::string>("cdefg"));
    out.tail() += "hij";
    CHECK(out.own_bytes() == 5);
    std::string sent;
    while (out.size() != 0) {
      std::array<std::string_view, 2> parts;
      out.peek(parts);
      const auto piece = std::string(parts[0]).append(parts[1]).substr(0, step);
      sent += piece;
      out.consume(piece.size());
    }
    CHECK(sent == "abcdefghij");
    CHECK(out.own_bytes() == 0);
  }
}

}  // namespace
}  // namespace troupe::flow
