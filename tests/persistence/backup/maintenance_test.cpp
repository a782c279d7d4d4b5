#include "persistence/backup/maintenance.hpp"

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

TEST_CASE_FIXTURE(kept_node, "a repository is initialized once, and not by a dry run") {
  test_environment env(kept, now_ms);
  CHECK_FALSE(initialize_repository(env, true).existed);
  CHECK_FALSE(initialize_repository(env, false).existed);
  CHECK(initialize_repository(env, false).existed);
}

}  // namespace
}  // namespace troupe::backup
