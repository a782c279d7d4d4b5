#include "client/core/sender_order.hpp"

#include <doctest/doctest.h>

namespace troupe::client {
namespace {

/// Records what becomes of the requests, as "path" or "path:CODE". Sender 1 begins with an upsert.
struct ordered_requests {
  struct recorder final : completion {
    recorder(std::string& into, std::string name) : log(into), path(std::move(name)) {}
    void fail(const failure& error) override { log += " " + path + ":" + std::string(error.name()); }
    bool has_tag(const void*, std::uint64_t tag) const override { return path == std::to_string(tag); }
    std::string& log;
    std::string path;
  };

  explicit ordered_requests(options given = {}) : settings(std::move(given)) {
    add(1, upsert{"first"});
    CHECK(take() == " first");
  }
  template <class Request>
  void add(sender_order::sender from, const Request& request, std::int64_t deadline_ms = 0) {
    std::string path = "close";
    if constexpr (requires { request.path; }) path = request.path;
    order.add(0, from, request, deadline_ms, std::make_shared<recorder>(log, path), [this, path](std::int64_t left_ms) {
      log += " " + path;
      last_deadline_ms = left_ms;
    });
  }
  std::string take() { return std::exchange(log, {}); }

  options settings;
  sender_order order{settings};
  std::string log;
  std::int64_t last_deadline_ms = 0;
};

TEST_CASE("held requests start in order, up to the next compound request, with the rest of their deadlines") {
  ordered_requests f;
  f.add(1, create{"a"});
  f.add(1, ensure_path{"b"}, 500);
  f.add(1, get_data{"c"});
  CHECK_FALSE(f.order.concerns<create>(2));
  f.order.on_compound_end(200, 1, static_cast<std::int32_t>(zk::err::no_auth));
  CHECK(f.take() == " a b");
  CHECK(f.last_deadline_ms == 300);
  f.order.on_compound_end(200, 1, 0);
  CHECK(f.take() == " c");
  CHECK_FALSE(f.order.concerns<create>(1));
}

TEST_CASE("a held request fails at its deadline, when it is cancelled, and past the limits") {
  ordered_requests f({.max_requests = 4, .max_bytes = 10'000});
  f.add(1, create{"a"}, 100);
  f.add(1, create{"7"});
  f.add(1, create{"b"}, 200);
  f.add(1, create{"c"});
  CHECK(f.take() == " c:THROTTLEDOP");
  CHECK(f.order.cancel(nullptr, 7) == 1);
  f.order.on_tick(100);
  CHECK(f.take() == " 7:CANCELLED a:OPERATIONTIMEOUT");
  f.add(1, create{"large", std::string(10'000, 'x')});
  f.add(1, create{"d"});
  f.order.on_tick(200);
  f.order.on_compound_end(200, 1, 0);
  CHECK(f.take() == " d:THROTTLEDOP b:OPERATIONTIMEOUT large");
}

TEST_CASE("held writes are not made after a lost compound request, or in the next session") {
  ordered_requests f;
  f.add(1, create{"a"});
  f.add(1, get_data{"b"});
  SUBCASE("lost") {
    f.order.on_compound_end(0, 1, code::connection_loss);
    CHECK(f.take() == " a:NOTAPPLIED b");
  }
  SUBCASE("expired") {
    f.order.on_session_expired();
    f.order.on_compound_end(0, 1, 0);
    CHECK(f.take() == " a:SESSIONEXPIRED b");
  }
}

TEST_CASE("close waits for the compound requests of all senders, but only until its deadline") {
  ordered_requests f;
  f.add(1, create{"a"});
  f.add(2, close{}, 100);
  f.add(3, create{"late"});
  CHECK(f.take() == " late:INVALIDSTATE");
  SUBCASE("they end") {
    f.order.on_compound_end(0, 1, 0);
    CHECK(f.take() == " a close");
  }
  SUBCASE("they do not") {
    f.order.on_tick(100);
    CHECK(f.take() == " close");
  }
}

}  // namespace
}  // namespace troupe::client
