// Where a recursive delete begins in the transaction log.

#include "persistence/backup/operations/deletion_search.hpp"

#include <doctest/doctest.h>

#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"

namespace troupe::backup {
namespace {

struct searched_log {
  enum class change : std::uint8_t { remove, set, create, create_ephemeral };

  deletion_search search{"/app"};
  zxid_t last = 0;
  std::int64_t now_ms = 1000;

  zxid_t add(log_author author, const char* path, change what = change::remove) {
    capnp::MallocMessageBuilder message;
    auto transaction = message.initRoot<wire::Transaction>();
    transaction.setSession(author.session);
    transaction.setOriginNode(author.local_node);
    transaction.setTimeMs(now_ms);
    auto only = transaction.initChanges(1)[0];
    only.setPath(path);
    if (what == change::remove)
      only.setDelete();
    else if (what == change::set)
      only.initSetData();
    else
      only.initCreate().setEphemeralOwner(what == change::create ? 0 : author.session);
    search.add({++last, wire::flatten(message)});
    return last;
  }
  zxid_t first_found() const { return search.found().value_or(deletion{}).first.zxid; }
  std::vector<zxid_t> choices() const {
    std::vector<zxid_t> zxids;
    for (const auto& one : search.found().value_or(deletion{}).choices) zxids.push_back(one.zxid);
    return zxids;
  }
};

TEST_CASE_FIXTURE(searched_log, "a deletion begins with the first child that the same session deleted") {
  add({1}, "/application");
  add({2}, "/app/of-another");
  const auto first = add({1}, "/app/a");
  add({2}, "/app/b", change::set);
  add({1}, "/app/b", change::set);
  add({2}, "/app/lock", change::create_ephemeral);
  add({2}, "/app/lock");
  add({1}, "/elsewhere", change::create);
  CHECK_FALSE(search.found());
  add({1}, "/app");
  CHECK(first_found() == first);
  CHECK(choices().empty());
  CHECK_FALSE(search.is_conclusive());

  add({2}, "/app", change::create);
  add({1}, "/app");
  CHECK(first_found() == last);
  CHECK(search.is_conclusive());
}

TEST_CASE_FIXTURE(searched_log, "a pause or a create of its session separates a deletion from earlier deletes") {
  const auto first = add({1}, "/app/a");
  now_ms += deletion_search::longest_pause_ms;
  add({1}, "/app");
  CHECK(first_found() == first);

  add({1}, "/app/a");
  now_ms += deletion_search::longest_pause_ms + 1;
  add({1}, "/app");
  CHECK(first_found() == last);
  CHECK(choices().empty());

  add({1}, "/app/a");
  add({1}, "/app/b");
  add({1}, "/app/c", change::create);
  const auto after_create = add({1}, "/app/c");
  add({1}, "/app");
  CHECK(first_found() == after_create);
  CHECK(choices().empty());
}

TEST_CASE_FIXTURE(searched_log, "the wait for the server to remove a container is not a pause") {
  add({2}, "/app/a");
  const auto first = add({1}, "/app/b");
  add({1}, "/app/c");
  now_ms += 2 * deletion_search::longest_retry_ms;
  add({}, "/app");
  CHECK(first_found() == first);
}

TEST_CASE_FIXTURE(searched_log,
                  "a local session is not the server, and a create on its node may be of another client") {
  const log_author local{.local_node = 3};
  const auto first = add(local, "/app/a");
  add(local, "/app/b");
  add(local, "/app");
  CHECK(first_found() == first);

  const auto before_create = add(local, "/app/a");
  add(local, "/app/b", change::create);
  add(local, "/app");
  CHECK(choices() == std::vector{before_create, last});
}

TEST_CASE_FIXTURE(searched_log, "the creates of other sessions leave the beginning of a series unclear") {
  const auto first = add({1}, "/app/done");
  add({2}, "/app/job", change::create);
  const auto after_create = add({1}, "/app/done-too");
  now_ms += deletion_search::short_break_ms + 1;
  const auto after_break = add({1}, "/app/job");
  SUBCASE("so there are choices") {
    add({1}, "/app");
    CHECK(choices() == std::vector{first, after_create, after_break});
  }
  SUBCASE("but that series is ordinary work for the deletion by a third session") {
    add({3}, "/app");
    CHECK(choices().empty());
  }
}

TEST_CASE_FIXTURE(searched_log, "an earlier series counts as a stopped deletion for an hour, whoever has made it") {
  const auto first = add({1}, "/app/a");
  add({1}, "/app/b");
  now_ms += deletion_search::longest_retry_ms;
  SUBCASE("the same session") {
    add({1}, "/app");
    CHECK(choices() == std::vector{first, last});
  }
  SUBCASE("another session") {
    add({2}, "/app");
    CHECK(choices() == std::vector{first, last});
  }
  SUBCASE("later") {
    ++now_ms;
    add({1}, "/app");
    CHECK(choices().empty());
  }
}

TEST_CASE_FIXTURE(searched_log, "no series reaches across a gap") {
  add({1}, "/app/a");
  add({1}, "/app/b");
  ++last;
  add({1}, "/app");
  CHECK(first_found() == last);
  CHECK(choices().empty());
}

}  // namespace
}  // namespace troupe::backup
