// Reads on a node without free memory.

#include "harness.hpp"

using namespace troupe;
using namespace troupe::test;

TEST_CASE("a full node refuses a long list of ephemeral znodes, and gives a short one") {
  ensemble e;
  client owner{e};
  owner.connect();
  const std::string name(100'000, 'n');
  for (int i = 10; i < 30; ++i)
    REQUIRE(owner.call(op::create, create_body("/" + std::to_string(i) + name, "", 1)).error() == err::ok);
  CHECK(owner.call(op::get_ephemerals, body().str("/")).error() == err::ok);
  e.at(ensemble::leader).fit_to_free_memory(0);
  CHECK(owner.call(op::get_ephemerals, body().str("/")).error() == err::system_error);
  CHECK(owner.call(op::get_ephemerals, body().str("/10")).error() == err::ok);
}

TEST_CASE(
    "a large read waits for the pool, a later write stays behind it, and a small read of another client does not "
    "wait") {
  ensemble e;
  client first{e};
  client second{e};
  client small{e};
  for (auto* one : {&first, &second, &small}) one->connect();
  REQUIRE(first.call(op::create, create_body("/large", std::string(500'000, 'x'))).error() == err::ok);
  e.at(ensemble::leader).on_pool({.sizes = {.shared_bytes = SIZE_MAX}, .capacity = 400'000});
  REQUIRE(first.call(op::get_data, path_watch("/large")).error() == err::ok);
  second.send(op::get_data, path_watch("/large"));
  second.send(op::set_data, set_body("/large", ""));
  e.commit();
  CHECK(small.call(op::get_data, path_watch("/")).error() == err::ok);
  CHECK(small.call(op::get_ephemerals, body().str("/")).error() == err::ok);
  small.send(op::create, create_body("/medium", std::string(20'000, 'x')));
  small.send(op::get_data, path_watch("/"));
  e.commit();
  e.step(ensemble::leader, 1'000'000, [&](auto& node, auto& fx) { node.resume(e.now_ms, fx); });
  CHECK(small.take().has_value());
  CHECK(small.take().has_value());
  REQUIRE_FALSE(second.take());

  request_batch batch;
  batch.add_sent(first.conn(), 500'000);
  e.step(ensemble::leader, 1'000'000, [&](auto& node, auto& fx) { node.on_requests(batch, e.now_ms, fx); });
  e.commit();
  CHECK(second.take().value().frame.size() > 500'000);
  CHECK(second.take().value().error() == err::ok);
}
