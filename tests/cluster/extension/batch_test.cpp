/// The calls of plug-ins that arrive together reach the executor as one batch, and keep their order.

#include "cluster/extension/call_batch.hpp"
#include "tests/cluster/extension/calling.hpp"

namespace troupe::test {
namespace {

struct counting_executor final : extension::batch_executor {
  extension::outcome run(const extension::registered& type, std::string_view request, request_context& tree) override {
    CHECK(type.ours);
    return extension::perform(*type.type, type.about.bounds, request, tree);
  }
  void run_batch(const extension::call& first, const extension::continuation& proceed) override {
    REQUIRE_FALSE(std::exchange(is_in_batch, true));
    batches.push_back(0);
    for (const auto* next = &first; next != nullptr; ++batches.back())
      next = proceed(extension::perform(*next->type.type, next->type.about.bounds, next->request, next->context));
    is_in_batch = false;
  }

  std::vector<int> batches;  ///< the number of calls in each
  bool is_in_batch = false;
};

/// Two nodes, each with the types "append", which extends the data of /text, and "show", which returns it.
struct batch_fixture {
  batch_fixture() {
    client first(e, ensemble::leader);
    first.connect();
    first.call(op::create, create_body("/text", "="));
    e.next_conn |= actor_port_bit;
  }

  std::shared_ptr<const extension::request_types> make_types() {
    const auto append = [](std::string_view request, request_context& tree) {
      const auto text = tree.get("/text")->data + std::string(request);
      tree.set_data("/text", text);
      return text;
    };
    const auto show = [](std::string_view, request_context& tree) { return tree.get("/text")->data; };
    auto types = types_with({type_of(named("append"), append), type_of(named("show", 1, true), show)});
    types->how = std::make_unique<counting_executor>();
    executor = static_cast<counting_executor*>(types->how.get());
    return types;
  }

  void add(const client& from, op what, const std::string& rest) {
    const std::string frame = body().i32(++last_xid).i32(static_cast<int>(what)).raw(rest);
    batch.items.push_back({from.conn(), request_batch::kind::frame, static_cast<std::uint32_t>(batch.bytes.size()),
                           static_cast<std::uint32_t>(frame.size())});
    batch.bytes += frame;
  }

  /// Returns whether the node wants another turn.
  bool deliver(node_id node, std::uint64_t budget = 20'000) {
    return e.step(node, budget, [&](auto& processor, auto& fx) { processor.on_requests(batch, e.now_ms, fx); })
        .wants_turn;
  }

  counting_executor* executor = nullptr;
  ensemble e{2, {}, everywhere(make_types())};
  request_batch batch;
  std::int32_t last_xid = 0;
};

std::string next_text(client& to) {
  const auto reply = to.take();
  REQUIRE(reply);
  CHECK(reply->error() == err::ok);
  return answer_of(*reply).text;
}

TEST_CASE_FIXTURE(batch_fixture, "pipelined calls of a plug-in are one batch, and keep their order with plain writes") {
  actor_client writer(e);
  for (int i = 0; i < 50; ++i) {
    add(writer, op::set_data, set_body("/text", std::to_string(i)));
    add(writer, op::call, call_body("append", "a"));
    add(writer, op::call, call_body("append", "b"));
  }
  CHECK_FALSE(deliver(ensemble::leader));
  CHECK(executor->batches == std::vector{100});
  e.commit();
  for (int i = 0; i < 50; ++i) {
    next_text(writer);
    CHECK(next_text(writer) == std::to_string(i) + "a");
    CHECK(next_text(writer) == std::to_string(i) + "ab");
  }
}

TEST_CASE_FIXTURE(batch_fixture, "the calls that a follower forwards together are one batch") {
  actor_client writer(e, 2);
  for (int i = 0; i < 100; ++i) add(writer, op::call, call_body("append", "a"));
  deliver(2);
  CHECK(executor->batches == std::vector{100});
  e.commit();
  CHECK(data_at(e, "/text", 2) == "=" + std::string(100, 'a'));
}

TEST_CASE_FIXTURE(batch_fixture,
                  "the read-only calls of all connections are one batch, and keep their order with plain reads") {
  actor_client one(e, 2);
  actor_client other(e, 2);
  for (int i = 0; i < 50; ++i) {
    add(one, op::call, call_body("show", ""));
    add(one, op::exists, path_watch("/missing"));
    add(other, op::call, call_body("show", ""));
  }
  CHECK_FALSE(deliver(2));
  CHECK(executor->batches == std::vector{100});
  for (int i = 0; i < 50; ++i) {
    CHECK(next_text(one) == "=");
    CHECK(one.take().value().error() == err::no_node);
    CHECK(next_text(other) == "=");
  }
}

TEST_CASE_FIXTURE(batch_fixture, "read-only calls after a write see it, and do not see the next write") {
  actor_client one(e);
  add(one, op::call, call_body("append", "a"));
  for (int i = 0; i < 10; ++i) add(one, op::call, call_body("show", ""));
  add(one, op::call, call_body("append", "b"));
  deliver(ensemble::leader);
  e.commit();
  while (e.at(ensemble::leader).wants_turn()) e.take_turn(ensemble::leader);
  e.commit();
  CHECK(executor->batches == std::vector{1, 10, 1});
  for (int i = 0; i < 11; ++i) CHECK(next_text(one) == "=a");
  CHECK(next_text(one) == "=ab");
}

TEST_CASE_FIXTURE(batch_fixture, "a batch of calls ends with the budget of its step, and the next turn continues") {
  actor_client one(e);
  for (int i = 0; i < 1'000; ++i) add(one, op::call, call_body("show", ""));
  CHECK(deliver(ensemble::leader, 500));
  REQUIRE(executor->batches.size() == 1);
  CHECK(executor->batches.front() <= 500);
  e.take_turn(ensemble::leader);
  for (int i = 0; i < 1'000; ++i) CHECK(next_text(one) == "=");
}

}  // namespace
}  // namespace troupe::test
