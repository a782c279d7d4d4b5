#include "persistence/backup/operations/maintenance.hpp"

#include <doctest/doctest.h>

#include "tests/persistence/backup/kept_node.hpp"
#include "tests/persistence/backup/test_environment.hpp"

namespace troupe::backup {
namespace {

TEST_CASE_FIXTURE(kept_node, "a dry run of pruning names the backup that pruning then removes") {
  test_environment env(kept, now_ms);
  const auto oldest = kept.take(data.path, last(), now_ms);
  create();
  kept.take(data.path, last(), now_ms);
  CHECK_THROWS(override_retention({}, 0, 1));
  const auto rule = override_retention({7, 0, 1'000}, 1, 0);
  for (const bool dry_run : {true, false}) CHECK(prune_repository(env, rule, dry_run).at(0).name == oldest.name);
  CHECK(kept.list().bases.size() == 1);
}

TEST_CASE_FIXTURE(kept_node, "a lower keep frees a repository that accepts no file") {
  fill_store();
  const auto newest = kept.take(data.path, last(), now_ms += settings.when.every_ms);
  settings.keep = 1;
  auto full = by_commands("exit 1; ", "");
  driven_worker restarted(full, data.path, settings, around);
  SUBCASE("if the retained backup is intact") {
    restarted.work(last());
    CHECK(kept.list().bases.size() == 1);
  }
  SUBCASE("but not at the cost of the last intact backup") {
    cut_off(newest.file_name());
    CHECK_THROWS_WITH(restarted.work(last()), doctest::Contains("Nothing was removed"));
    CHECK(kept.list().bases.size() == 2);
  }
}

TEST_CASE("an expired base backup stays while the retained log after a gap needs it") {
  contents all;
  for (const zxid_t last : {10, 20, 30, 40}) {
    auto& base = all.bases.emplace_back();
    base.name = std::to_string(last);
    base.checkpoint = last;
    base.last = last;
  }
  all.bases.front().taken_ms = 100;  // of a node that lagged
  const auto expired = [&] { return expired_bases(all, {.keep = 1, .younger_than_ms = 50}, 100); };
  CHECK(expired().size() == 2);
  all.log = {{20, 30}, {30, 40}};
  REQUIRE(expired().size() == 1);
  CHECK(expired().front().name == "30");
  all.log.push_back({10, 20});
  CHECK(expired().size() == 2);
}

TEST_CASE_FIXTURE(kept_node, "a base backup that is pruned during a listing is not reported as unreadable") {
  const auto pruned = kept.take(data.path, last(), now_ms);
  create();
  kept.take(data.path, last(), now_ms);
  const auto all = by_commands("", "rm -f $store/" + pruned.name + ".*; ").list_readable();
  CHECK(all.bases.size() == 1);
  CHECK(all.problems.empty());
}

TEST_CASE_FIXTURE(kept_node, "a repository is initialized once, and not by a dry run") {
  test_environment env(kept, now_ms);
  CHECK_FALSE(initialize_repository(env, true).existed);
  CHECK_FALSE(initialize_repository(env, false).existed);
  CHECK(initialize_repository(env, false).existed);
}

}  // namespace
}  // namespace troupe::backup
