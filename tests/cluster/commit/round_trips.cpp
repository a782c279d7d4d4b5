// A session that alternates any operation with writes needs a number of round trips that does not grow with its pipeline.

#include <algorithm>
#include <set>

#include "cluster/commit/operation_table.hpp"
#include "cluster/extension/types/shipped.hpp"
#include "harness.hpp"
#include "subscription_bodies.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

using request = std::pair<op, std::string>;

class plugin_read final : public extension::request_type {
 public:
  const extension::description& about() const override { return about_; }
  std::string handle(std::string_view /*request*/, extension::request_context& /*tree*/) override { return "reply"; }

 private:
  extension::description about_{.name = "plugin.read", .version = 1, .read_only = true, .bounds = {}};
};

/// A client of a follower. Time passes only in round trips to the leader.
struct distant_session {
  static constexpr std::uint64_t step_work = 20'000;
  static constexpr int children = 1'000;

  static commit::settings keeper_settings() {
    commit::settings with_keeper;
    with_keeper.clickhouse_keeper = true;
    return with_keeper;
  }
  static std::shared_ptr<const extension::request_types> types_of(node_id /*node*/) {
    auto types = extension::shipped_types();
    types->known.add(std::make_shared<plugin_read>());
    return types;
  }

  distant_session() {
    e.allow_level(known_level);
    c.connect();
    for (const auto* path : {"/written", "/read", "/read/child", "/many"}) c.call(op::create, create_body(path, "1"));
    for (int i = 0; i < children; ++i)
      c.call(op::create, create_body("/many/" + std::to_string(i), std::string(50, 'x')));
    e.at(2).on_pool({.sizes = {.shared_bytes = SIZE_MAX}});
  }

  void deliver(const request_batch& batch) {
    auto done = e.step(2, step_work, [&](auto& node, auto& fx) { node.on_requests(batch, e.now_ms, fx); });
    while (done.wants_turn) done = e.step(2, step_work, [&](auto& node, auto& fx) { node.resume(e.now_ms, fx); });
  }

  /// Sends so many pairs of a write and the request at once, and counts the round trips until all are answered.
  int round_trips(const request& other, int pairs) {
    request_batch batch;
    for (int i = 0; i < pairs; ++i) {
      for (const auto& [what, rest] : {request{op::set_data, set_body("/written", "x")}, other}) {
        const std::string frame = body().i32(1).i32(static_cast<int>(what)).raw(rest);
        batch.items.push_back({c.conn(), request_batch::kind::frame, static_cast<std::uint32_t>(batch.bytes.size()),
                               static_cast<std::uint32_t>(frame.size())});
        batch.bytes += frame;
      }
    }
    deliver(batch);
    int trips = 0;
    for (int replies = 0; replies < 2 * pairs; ++trips) {
      REQUIRE(trips <= 2 * pairs);
      e.commit(e.in_flight());
      deliver({});
      request_batch sent;
      for (; const auto reply = c.take(); ++replies) {
        REQUIRE(reply->error() != err::marshalling_error);
        REQUIRE(reply->error() != err::unimplemented);
        sent.add_sent(c.conn(), static_cast<std::uint32_t>(reply->frame.size() + 4));
      }
      deliver(sent);
    }
    return trips;
  }

  ensemble e{2, keeper_settings(), types_of};
  client c{e, 2, actor_port_bit};
};

request call_of(const std::string& type, std::string_view json) {
  return {op::create, create_body("/zookeeper/call/" + type, json)};
}

std::vector<request> pipelined_requests() {
  const auto read = path_watch("/read");
  const auto create = create_body("/read/child");
  const auto remove = path_version("/missing");
  body stat_check;
  zk::write(stat_check.raw(remove).w, zk::stat{});
  capnp::MallocMessageBuilder call;
  call.initRoot<wire::Call>().setType("troupe.types");
  call.getRoot<wire::Call>().setRequest(wire::as_data("{}"));
  return {{op::create, create},
          {op::create2, create},
          {op::create_container, create_body("/read/child", "", 4)},
          {op::create_ttl, body().raw(create_body("/read/child", "", 5)).i64(1'000)},
          {op::create_if_not_exists, create},
          {op::del, remove},
          {op::delete_container, body().str("/missing")},
          {op::try_remove, remove},
          {op::remove_recursive, path_version("/missing", 10)},
          {op::set_data, set_body("/read", "1")},
          {op::set_acl, body().str("/read").acl(open_acl).i32(-1)},
          {op::check_not_exists, remove},
          {op::check_stat, stat_check},
          {op::multi, multi_body({{op::check, path_version("/read")}, {op::set_data, set_body("/read", "1")}})},
          {op::sync, body().str("/")},
          {op::ping, ""},
          {op::auth, body().i32(0).str("digest").str("user:secret")},
          {op::exists, read},
          {op::get_data, read},
          {op::get_acl, body().str("/read")},
          {op::get_children, read},
          {op::get_children2, read},
          {op::get_all_children_number, body().str("/read")},
          {op::get_ephemerals, body().str("/")},
          {op::who_am_i, ""},
          {op::multi_read, multi_body({{op::get_data, read}, {op::get_children, read}})},
          {op::set_watches, body().i64(0).paths({}).paths({"/missing"}).paths({})},
          {op::set_watches2, body().i64(0).paths({}).paths({"/missing"}).paths({}).paths({}).paths({})},
          {op::add_watch, body().str("/read").i32(0)},
          {op::check_watches, body().str("/read").i32(3)},
          {op::remove_watches, body().str("/read").i32(3)},
          {op::filtered_list, read + '\1'},
          {op::list_with_stat_and_data, read + std::string("\0\1\1", 3)},
          {op::list_recursive, body().str("/read").i32(100)},
          {op::unsubscribe, unsubscribe_body(1)},
          {op::call, flat_text(call)},
          call_of("troupe.types", "{}"),
          call_of("troupe.list", R"({"path": "/read", "withData": true})"),
          call_of("troupe.counter", R"({"path": "/read", "add": "1"})"),
          call_of("troupe.lock", R"({"path": "/read"})"),
          call_of("troupe.queue-take", R"({"path": "/read"})"),
          call_of("troupe.bulk-update", R"({"items": [{"path": "/read", "action": "check"}]})"),
          call_of("troupe.delete-recursive", R"({"path": "/read", "keepTop": true})")};
}

}  // namespace

TEST_CASE("every operation and built-in request type is either checked here or known to wait") {
  // docs/clients.md has the reasons for subscribe and ask. Nothing is sent behind settle. The others change the session or the ensemble.
  std::set<op> known{op::subscribe,     op::ask,      op::settle,    op::create_session,
                     op::close_session, op::reconfig, op::hand_over, op::raise_level};
  std::string bodies;
  for (const auto& [what, rest] : pipelined_requests()) {
    known.insert(what);
    bodies += rest;
  }
  for (int number = -100; number < 2'000; ++number) {
    CAPTURE(number);
    const auto what = static_cast<op>(number);
    if (commit::about(what).by != commit::service::none) CHECK(known.contains(what));
  }
  const auto shipped = extension::shipped_types();
  for (const auto& type : shipped->known.list()) CHECK(bodies.find("/call/" + type.about.name) != std::string::npos);
}

TEST_CASE_FIXTURE(distant_session, "a pipeline that alternates writes with any request takes one round trip") {
  int allowed = 1;
  SUBCASE("by default") {}
  SUBCASE("and one more with linearizable reads") {
    REQUIRE(c.call(op::auth, body().i32(0).str("troupe").str("linearizable-reads")).error() == err::ok);
    allowed = 2;
  }
  SUBCASE("also while other clients have filled the pool") {
    e.at(2).on_pool({.sizes = {.reserve_bytes = 1 << 20, .shared_bytes = SIZE_MAX}, .capacity = 0});
  }
  for (const auto& other : pipelined_requests()) {
    CAPTURE(static_cast<int>(other.first));
    CAPTURE(other.second);
    CHECK(round_trips(other, 100) <= allowed);
  }
}

TEST_CASE_FIXTURE(distant_session, "a broker's multiReads of 1,000 znodes share a round trip") {
  std::vector<request> parts;
  parts.reserve(children);
  for (int i = 0; i < children; ++i) parts.emplace_back(op::get_data, path_watch("/many/" + std::to_string(i)));
  CHECK(round_trips({op::multi_read, multi_body(parts)}, 10) == 1);
}

TEST_CASE_FIXTURE(distant_session, "a subscription and a plug-in's read wait for the write before them") {
  CHECK(round_trips({op::subscribe, subscribe_body(1, "/read")}, 5) == 5);
  CHECK(round_trips(call_of("plugin.read", ""), 5) == 5);
}

TEST_CASE_FIXTURE(distant_session, "reads behind writes reserve their replies, up to the connection's window") {
  constexpr std::size_t value_bytes = 600'000;
  c.call(op::set_data, set_body("/read", std::string(value_bytes, 'x')));
  CHECK(round_trips({op::multi_read, multi_body({{op::get_data, path_watch("/read")}})}, 12) == 3);
}

TEST_CASE_FIXTURE(distant_session, "replies that have grown behind a write do not take all memory") {
  constexpr std::size_t pool_bytes = 2 << 20;
  e.at(2).on_pool({.sizes = {.shared_bytes = SIZE_MAX}, .capacity = pool_bytes});
  client writer(e);
  writer.connect().send(op::set_data, set_body("/read", std::string(1'000'000, 'x')));
  c.send(op::set_data, set_body("/written", "x"));
  for (int i = 0; i < 50; ++i) c.send(op::multi_read, multi_body({{op::get_data, path_watch("/read")}}));
  e.commit();
  std::size_t reply_bytes = 0;
  while (const auto reply = c.take()) reply_bytes += reply->frame.size();
  CHECK(reply_bytes < 3 * pool_bytes);
  CHECK(c.ended());
  REQUIRE(e.warnings.size() == 1);
  CHECK(e.warnings.front().find("a reply has grown") != std::string::npos);
}

TEST_CASE_FIXTURE(distant_session,
                  "the reads behind many failed writes are answered in several steps, and see no later write") {
  constexpr int failures = 20;
  constexpr std::uint64_t small_step_work = 1'000;
  e.hold(2);
  c.send(op::set_data, set_body("/written", "x"));
  for (int i = 0; i < failures; ++i) {
    c.send(op::del, path_version("/missing"));
    c.send(op::get_children, path_watch("/many"));
  }
  c.send(op::del, path_version("/many/0"));
  e.commit();
  const log_records records(e.records.end() - 2, e.records.end());
  for (std::size_t applied = 0; applied < records.size();) {
    const auto done =
        e.step(2, small_step_work, [&](auto& node, auto& fx) { applied = node.on_committed(records, fx, applied); });
    CHECK(done.work <= 2 * small_step_work);
  }
  REQUIRE(c.take().has_value());
  for (int i = 0; i < failures; ++i) {
    CHECK(c.take().value().error() == err::no_node);
    CHECK(c.take().value().rest().i32() == children);
  }
}
