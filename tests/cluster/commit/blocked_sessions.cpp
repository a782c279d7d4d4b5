// A session whose delete or lock came after a refused write gets through on its next connection.

#include "cluster/commit/blocked_sessions.hpp"

#include "cluster/commit/connection.hpp"
#include "cluster/commit/refused_pipelines.hpp"
#include "harness.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

/// `again` is the second connection of a session whose first one was closed at a delete.
struct blocked_session {
  static constexpr int ephemeral_sequential = 3;
  const std::string large = std::string(5000, 'x');
  ensemble e{2};
  client again{e, 2};

  void block(bool are_disks_full, op later_op = op::del, const std::string& later = path_version("/item"),
             level_t level = commit::refused_alone_level) {
    e.allow_level(level);
    e.commit();
    client first{e, 2};
    first.connect().call(op::create, create_body("/item"));
    for (const auto* path : {"/a", "/b", "/c", "/d"})  // The reserve is a part of the tree's limit.
      first.call(op::create, create_body(path, std::string(900'000, 'x')));
    if (are_disks_full)
      e.at(1).on_space(true);
    else
      e.at(1).on_tree_limit(e.db().memory_bytes() - 1, 1);
    first.send(op::create, create_body("/refused", large));
    first.send(later_op, later);
    e.commit();
    REQUIRE(first.take().value().error() == commit::connection_loss);
    REQUIRE(first.ended());
    again.ask_again(first.session);
    e.commit();
    REQUIRE(again.take_session());
  }
};

}  // namespace

TEST_CASE_FIXTURE(blocked_session,
                  "a blocked session gets an ordinary error, and its delete follows the refused write") {
  SUBCASE("disks") { block(true); }
  SUBCASE("memory") { block(false); }
  again.send(op::create, create_body("/refused", large));
  again.send(op::multi, multi_body({{op::create, create_body("/refused", large)}}));
  again.send(op::del, path_version("/item"));
  e.commit();
  for (const auto expected : {err::system_error, err::system_error, err::ok})
    CHECK(again.take().value().error() == expected);
  CHECK_FALSE(again.ended());
  CHECK(e.db().find("/item") == nullptr);
  CHECK(e.db().find("/refused") == nullptr);
}

TEST_CASE_FIXTURE(blocked_session, "the ordinary errors are for that session only, and they end") {
  block(true);
  client other{e, 2};
  other.connect().send(op::create, create_body("/small"));
  e.tick(commit::blocked_sessions::error_period_ms);
  again.send(op::create, create_body("/refused", large));
  e.commit();
  e.tick(100);
  CHECK(again.take().value().error() == commit::connection_loss);
  CHECK(e.db().find("/small") == nullptr);
}

TEST_CASE_FIXTURE(blocked_session,
                  "a blocked session makes a limited number of small writes, and can still take a lock") {
  SUBCASE("disks") { block(true); }
  SUBCASE("memory") { block(false); }
  std::size_t writes = 0;
  while (writes < 1000 &&
         again.call(op::set_data, set_body("/item", std::string(100 + writes, 'x'))).error() == err::ok)
    ++writes;
  CHECK(writes > 0);
  CHECK(writes < 256);
  CHECK(again.call(op::create, create_body("/lock-", "", ephemeral_sequential)).error() == err::ok);
}

TEST_CASE_FIXTURE(blocked_session,
                  "a small write of a blocked session does not follow a write that got CONNECTIONLOSS") {
  block(true);
  e.tick(commit::blocked_sessions::error_period_ms);
  CHECK(again.call(op::create, create_body("/before")).error() == err::ok);
  again.send(op::create, create_body("/refused", large));
  again.send(op::create, create_body("/after"));
  e.commit();
  CHECK(again.take().value().error() == commit::connection_loss);
  CHECK(again.ended());
  CHECK(e.db().find("/after") == nullptr);
  client third{e, 2};
  third.ask_again(again.session);
  e.commit();
  REQUIRE(third.take_session());
  CHECK(third.call(op::create, create_body("/refused", large)).error() == err::system_error);
}

TEST_CASE_FIXTURE(blocked_session, "the next lack of room finds no session blocked") {
  block(true);
  e.at(1).on_space(false);
  e.tick(commit::blocked_sessions::error_period_ms);
  e.at(1).on_space(true);
  again.send(op::create, create_body("/small"));
  e.commit();
  CHECK_FALSE(again.take().has_value());
}

TEST_CASE_FIXTURE(blocked_session, "a pipelined /ready of a blocked session does not appear over a refused value") {
  SUBCASE("disks") { block(true); }
  SUBCASE("memory") { block(false); }
  again.send(op::set_data, set_body("/item", large));
  again.send(op::set_data, set_body("/item", ""));
  again.send(op::create, create_body("/ready"));
  e.commit();
  for (int write = 0; write < 3; ++write) CHECK(again.take().value().error() == err::system_error);
  CHECK(again.call(op::create, create_body("/sent-after-the-errors")).error() == err::ok);
}

TEST_CASE_FIXTURE(blocked_session, "a session is not blocked by a create of an existing znode, or beside 0.11.0") {
  SUBCASE("an existing znode") { block(true, op::create, create_body("/item")); }
  SUBCASE("level 9") { block(true, op::del, path_version("/item"), 9); }
  again.send(op::create, create_body("/refused", large));
  e.commit();
  e.tick(100);
  CHECK(again.take().value().error() == commit::connection_loss);
}
