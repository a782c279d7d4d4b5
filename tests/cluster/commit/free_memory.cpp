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

TEST_CASE("a full node defers large reads behind a write instead of closing their connection") {
  constexpr std::uint64_t budget = 20'000;
  constexpr int reads = 20;
  ensemble e;
  client reader{e};
  reader.connect();
  REQUIRE(reader.call(op::create, create_body("/large", std::string(500'000, 'x'))).error() == err::ok);
  e.at(ensemble::leader).fit_to_free_memory(0);

  request_batch batch;
  const auto add = [&](op what, std::string_view rest) {
    const std::string frame = body().i32(1).i32(static_cast<int>(what)).raw(rest);
    batch.items.push_back({reader.conn(), request_batch::kind::frame, static_cast<std::uint32_t>(batch.bytes.size()),
                           static_cast<std::uint32_t>(frame.size())});
    batch.bytes += frame;
  };
  add(op::create, create_body("/small"));
  for (int i = 0; i < reads; ++i) add(op::get_data, body().str("/large").flag(false));
  e.step(ensemble::leader, budget, [&](auto& node, auto& fx) { node.on_requests(batch, e.now_ms, fx); });
  e.commit();
  while (e.step(ensemble::leader, budget, [&](auto& node, auto& fx) { node.resume(e.now_ms, fx); }).wants_turn) {
  }

  int replies = 0;
  while (reader.take()) ++replies;
  CHECK(replies == 1 + reads);
  CHECK_FALSE(reader.ended());
}
