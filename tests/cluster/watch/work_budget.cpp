// Steps of the watch notifier stay within their budget of work, and replays and bursts of events stay cheap.

#include <random>

#include "base/work.hpp"
#include "tests/cluster/watch/stream_script.hpp"
#include "tests/cluster/watch/subscription_rig.hpp"

namespace troupe::watch {
namespace {

/// A notifier that gets a budget for each step, and a gateway that passes everything on at once.
struct budgeted_notifier {
  static constexpr std::uint64_t budget = 1'000;
  static constexpr conn_id watchers = 30;
  static constexpr std::size_t deletions = 2'000;

  explicit budgeted_notifier(subscription_limits limits = small_limits()) : notifier(limits) {}
  static subscription_limits small_limits() { return {.steps_before_burst = 2, .outbox_pace_bytes = 1'000}; }

  watch_notifier notifier;
  std::map<conn_id, lines> got;
  std::vector<conn_id> paced;
  std::size_t bytes_delivered = 0;
  std::size_t announced_replies = 0;
  bool wants_turn = false;

  template <class F>
  void step(F event) {
    delivery_batch out;
    const auto before = work_done();
    notifier.begin_step(budget);
    event(out);
    CHECK(work_done() - before <= budget + 4 * watchers);
    for (const auto& line : told(out)) got[std::stoull(line)].push_back(line.substr(line.find(' ') + 1));
    for (const auto& item : out.items) {
      bytes_delivered += item.size;
      if (item.held) ++announced_replies;
      if (item.paced) paced.push_back(item.conn);
    }
    wants_turn = notifier.take_wants().turn;
  }
  void feed(script& items) {
    step([&](delivery_batch& out) { notifier.step(std::move(items.batch), out); });
  }
  void take_turns() {
    while (wants_turn) step([&](delivery_batch& out) { notifier.take_turns(out); });
  }
  void drain() {
    for (take_turns(); !paced.empty(); take_turns())
      for (const auto conn : std::exchange(paced, {}))
        step([&](delivery_batch& out) { notifier.on_drained(conn, out); });
  }
  static std::string path(std::size_t number) { return "/app/" + std::to_string(number); }
  void begin_burst() {
    script items;
    for (conn_id conn = 1; conn <= watchers; ++conn) items.watch(conn, watch_table::persistent_recursive, "/app");
    for (std::size_t i = 0; i < deletions; ++i) items.deleted(7, path(i));
    feed(items);
  }
  static std::string ping_reply(zxid_t zxid) { return test::body().i32(zk::xid_ping).i64(zxid).i32(0); }
};

TEST_CASE_FIXTURE(budgeted_notifier, "a burst of events is kept once for all watchers, and arrives in order") {
  begin_burst();
  script reply;
  feed(reply.reply(1, "after the burst"));
  take_turns();
  const auto held_bytes = notifier.backlog_bytes();
  const auto bytes_before_drain = bytes_delivered;
  CHECK(announced_replies == 1);
  drain();
  CHECK(held_bytes + bytes_before_drain < bytes_delivered / 4);
  CHECK(notifier.backlog_bytes() == 0);
  lines expected;
  expected.reserve(deletions + 1);
  for (std::size_t i = 0; i < deletions; ++i) expected.push_back("deleted " + path(i) + " @7");
  for (conn_id conn = 2; conn <= watchers; ++conn) CHECK((got[conn] == expected));
  expected.emplace_back("after the burst");
  CHECK((got[1] == expected));
}

TEST_CASE_FIXTURE(budgeted_notifier, "only pings and connections without watches overtake a burst") {
  constexpr conn_id bystander = 100;
  constexpr conn_id late_watcher = 101;
  begin_burst();
  script items;
  items.reply(1, "waits").reply(1, ping_reply(7)).reply(bystander, "overtakes");
  items.data(late_watcher, "/later").reply(late_watcher, "has left a watch").created(8, "/later");
  feed(items);
  CHECK(got[bystander] == lines{"overtakes"});
  CHECK(got[late_watcher].empty());
  CHECK(got[1].back() == ping_reply(0));
  take_turns();
  script ping;
  feed(ping.reply(2, ping_reply(8)));  // the events are in an outbox by now
  CHECK(got[2].back() == ping_reply(0));
  drain();
  CHECK(got[1].back() == "waits");
  CHECK(got[late_watcher] == lines{"has left a watch", "created /later @8"});
}

TEST_CASE_FIXTURE(budgeted_notifier, "connections that end during a burst leave nothing behind") {
  begin_burst();
  take_turns();
  script items;
  for (conn_id conn = 2; conn <= watchers; ++conn) items.of(conn % 2 == 0 ? kind::close : kind::closed, conn);
  feed(items);
  drain();
  CHECK(got[1].size() == deletions);
  CHECK(got[2].back() == "closed");
  CHECK(notifier.backlog_bytes() == 0);
}

TEST_CASE("watchers that do not read are closed when the outboxes are full") {
  auto limits = budgeted_notifier::small_limits();
  limits.outbox_bytes = 60'000;
  budgeted_notifier node(limits);
  node.begin_burst();
  node.take_turns();
  CHECK(node.notifier.backlog_bytes() <= limits.outbox_bytes);
  CHECK(std::count(node.got[30].begin(), node.got[30].end(), "closed") > 0);
}

TEST_CASE("clients that come back together share one pass over the log") {
  constexpr std::size_t writes = 600;
  constexpr std::size_t clients = 50;
  test::rig r;
  r.chunk_records = 100;
  bool from_recent = false;
  SUBCASE("from the log") {}
  SUBCASE("from the recent transactions") { from_recent = true; }
  test::actor_client subscriber(r);
  if (from_recent) subscriber.send(zk::op::subscribe, test::subscribe_body(1, "/unrelated", test::scope::node, -1));
  r.settle();
  const auto since = r.create("/busy");
  std::vector<zxid_t> created;
  for (std::size_t i = 0; i < writes; ++i) {
    r.set("/busy", "x");
    if (i % (writes / clients) == 0) created.push_back(r.create("/watched-" + std::to_string(created.size())));
  }
  std::deque<test::client> returning;
  for (std::size_t i = 0; i < clients; ++i) returning.emplace_back(r.e).connect();

  const auto before = work_done();
  for (std::size_t i = 0; i < clients; ++i) {
    const std::vector<std::string> watched{"/watched-" + std::to_string(i)};
    const std::vector<std::string> none;
    test::body request;
    request.i64(since).paths(none).paths(none).paths(none).paths(i % 2 ? watched : none).paths(i % 2 ? none : watched);
    returning[i].send(zk::op::set_watches2, request);
  }
  r.settle();
  CHECK(r.reads <= (from_recent ? 0 : writes / r.chunk_records + 2));
  CHECK(work_done() - before < writes * clients * 2);  // decoding a record costs 4
  for (std::size_t i = 0; i < clients; ++i) {
    const auto heard = test::told(r, returning[i].conn(), 1);
    REQUIRE(heard.size() == 2);
    CHECK(heard[0] == "event created /watched-" + std::to_string(i) + "@" + std::to_string(counter_of(created[i])));
    CHECK(heard[1].starts_with("reply 1@"));
  }
}

TEST_CASE("the counts of wchs equal what a walk over all watches finds") {
  constexpr conn_id connections = 4;
  std::mt19937 random(1);
  watch_notifier notifier;
  for (int round = 0; round < 2'000; ++round) {
    const conn_id conn = 1 + random() % connections;
    const auto path = "/" + std::to_string(random() % 3);
    const auto table = static_cast<watch_table>(random() % watch_tables);
    script items;
    const auto choice = random() % 10;
    if (choice < 5) items.watch(conn, table, path);
    if (choice == 5) items.deleted(1, path);
    if (choice == 6) items.changed(1, path);
    if (choice == 7) items.of(kind::closed, conn);
    if (choice > 7) {
      items.watch(conn, table, path).reply(conn, std::string(16, '\0'));
      items.batch.items.front().what = kind::drop_watch;
      items.batch.items.front().tables = only(table);
    }
    delivery_batch out;
    notifier.step(std::move(items.batch), out);
    std::set<conn_id> watching;
    std::set<std::string> paths;
    std::size_t watches = 0;
    for (conn_id one = 1; one <= connections; ++one)
      notifier.for_each_data_watch(one, [&](std::string_view watched) {
        watching.insert(one);
        paths.emplace(watched);
        ++watches;
      });
    REQUIRE(notifier.data_watches().connections == watching.size());
    REQUIRE(notifier.data_watches().paths == paths.size());
    REQUIRE(notifier.data_watches().watches == watches);
  }
}

}  // namespace
}  // namespace troupe::watch
