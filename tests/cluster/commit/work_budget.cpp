// Steps of the commit processor stay within their budget of work, and keep each connection's order.

#include <algorithm>

#include "harness.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

/// A leader whose client has some ephemerals, and a second client.
struct budgeted_node {
  static constexpr std::uint64_t budget = 500;
  static constexpr int ephemerals = 100;
  /// No single request or transaction of these tests costs more.
  static constexpr std::uint64_t largest_item = std::uint64_t{15} * ephemerals;

  ensemble e;
  client busy{e};
  client other{e};
  request_batch batch;
  std::int32_t last_xid = 100;
  bool wants_turn = false;

  budgeted_node() {
    busy.connect();
    other.connect();
    create_ephemerals(busy, "/busy-");
  }
  static void create_ephemerals(client& owner, const std::string& prefix) {
    std::vector<std::pair<op, std::string>> creates;
    creates.reserve(ephemerals);
    for (int i = 0; i < ephemerals; ++i)
      creates.emplace_back(op::create, create_body(prefix + std::to_string(i), "", 1));
    REQUIRE(owner.call(op::multi, multi_body(creates)).error() == err::ok);
  }

  /// Adds a request to the next batch, and returns its xid.
  std::int32_t add(const client& from, op what, std::string_view rest = "") {
    const auto xid = what == op::ping ? zk::xid_ping : ++last_xid;
    const std::string frame = body().i32(xid).i32(static_cast<int>(what)).raw(rest);
    batch.items.push_back({from.conn(), request_batch::kind::frame, static_cast<std::uint32_t>(batch.bytes.size()),
                           static_cast<std::uint32_t>(frame.size())});
    batch.bytes += frame;
    return xid;
  }
  template <class F>
  void step(F event) {
    const auto done = e.step(ensemble::leader, budget, event);
    CHECK(done.work <= budget + largest_item);
    wants_turn = done.wants_turn;
  }
  void send_batch() {
    step([&](auto& node, auto& fx) { node.on_requests(batch, e.now_ms, fx); });
    batch = {};
  }
  void take_turn() {
    step([&](auto& node, auto& fx) { node.resume(e.now_ms, fx); });
  }
  void finish() {
    do {
      e.commit();
      take_turn();
    } while (wants_turn || e.in_flight() > 0);
  }
  static std::vector<seen> replies_of(client& who) {
    std::vector<seen> all;
    while (auto next = who.take()) all.push_back(std::move(*next));
    return all;
  }
};

}  // namespace

TEST_CASE_FIXTURE(budgeted_node, "pipelined scans take many steps, and pings and other clients do not wait for them") {
  constexpr int scans = 50;
  const auto first_xid = last_xid + 1;
  for (int i = 0; i < scans; ++i) add(busy, op::get_ephemerals, body().str("/none"));
  add(busy, op::ping);
  add(other, op::exists, path_watch("/"));
  send_batch();
  auto replies = replies_of(busy);
  REQUIRE(replies.size() < 10);
  CHECK(replies.back().xid() == zk::xid_ping);
  CHECK(replies.back().zxid == 0);  // it promises nothing about the requests that it overtook
  replies.pop_back();
  take_turn();
  CHECK(other.take().has_value());
  finish();
  for (auto& later : replies_of(busy)) replies.push_back(std::move(later));
  REQUIRE(replies.size() == scans);
  for (int i = 0; i < scans; ++i) CHECK(replies[static_cast<std::size_t>(i)].xid() == first_xid + i);
}

TEST_CASE_FIXTURE(budgeted_node, "deferred reads see the write before them and not the write after them") {
  constexpr std::size_t scans = 20;
  e.at(ensemble::leader).on_pool({});
  add(busy, op::create, create_body("/x-1", "", 1));
  for (std::size_t i = 0; i < scans; ++i) add(busy, op::get_ephemerals, body().str("/x-"));
  add(busy, op::create, create_body("/x-2", "", 1));
  send_batch();
  const auto work_before = work_done();
  e.commit();
  CHECK(work_done() - work_before <= largest_item);  // the write has released one scan, not all
  finish();
  auto replies = replies_of(busy);
  REQUIRE(replies.size() == scans + 2);
  for (std::size_t i = 1; i <= scans; ++i) CHECK(replies[i].rest().i32() == 1);
  CHECK(e.db().find("/x-2") != nullptr);
}

TEST_CASE_FIXTURE(budgeted_node, "getAllChildrenNumber costs the same for any number of descendants") {
  for (const auto* path : {"/few", "/few/a", "/many", "/many/a"}) busy.call(op::create, create_body(path));
  create_ephemerals(busy, "/many/a/");
  busy.call(op::del, path_version("/many/a/7"));
  const auto work_to_count = [&](const char* path, int expected) {
    const auto before = work_done();
    const auto reply = busy.call(op::get_all_children_number, body().str(path));
    CHECK(reply.rest().i32() == expected);
    return work_done() - before;
  };
  CHECK(work_to_count("/many", ephemerals) == work_to_count("/few", 1));
}

TEST_CASE_FIXTURE(budgeted_node, "sessions that expire together end one after the other, with other writes between") {
  std::vector<session_id> overdue;
  for (int i = 0; i < 60; ++i) {
    client owner(e);
    create_ephemerals(owner.connect(), "/" + std::to_string(i) + "-" + std::string(100, 'x'));
    overdue.push_back(owner.session);
  }
  step([&](auto& node, auto& fx) { node.on_expired(overdue, e.now_ms, fx); });
  CHECK(e.in_flight() == 1);
  while (wants_turn) take_turn();
  const auto first_round = e.in_flight();
  CHECK(first_round < overdue.size() / 2);
  other.send(op::create, create_body("/between"));

  SUBCASE("all of them end") {
    e.commit(first_round + 1);
    CHECK(other.take().has_value());
    CHECK(e.db().session_count() == 2 + overdue.size() - first_round);
    finish();
    CHECK(e.db().session_count() == 2);
    CHECK(e.db().ephemeral_count() == ephemerals);
  }
  SUBCASE("a new leadership forgets the rest, because it gives them new deadlines") {
    e.role(ensemble::leader, commit::role::looking);
    e.role(ensemble::leader, commit::role::leading);
    finish();
    CHECK(e.db().session_count() == 2 + overdue.size());
  }
}

TEST_CASE("a node applies a long list of transactions in several steps") {
  constexpr std::uint64_t budget = 100;
  ensemble e(2);
  e.hold(2);
  client writer(e);
  writer.connect();
  for (int i = 0; i < 100; ++i) writer.call(op::create, create_body("/" + std::to_string(i)));
  for (std::size_t next = 0; next < e.records.size();) {
    const auto done = e.step(2, budget, [&](auto& node, auto& fx) { next = node.on_committed(e.records, fx, next); });
    CHECK(done.work < 2 * budget);
  }
  CHECK(e.db(2).sum() == e.db(1).sum());
}
