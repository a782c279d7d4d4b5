#include "persistence/backup/operations/maintenance.hpp"

#include <doctest/doctest.h>

#include "persistence/backup/repository/restoring.hpp"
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
  for (const bool dry_run : {true, false})
    CHECK(prune_repository(env, rule, dry_run).expired.at(0).name == oldest.name);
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
  const auto expired = [&] { return plan_retention(all, {.keep = 1, .younger_than_ms = 50}, 100).expired; };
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

TEST_CASE_FIXTURE(kept_node, "nothing but an initialization writes to a place that is not a repository") {
  remove_repository_id();
  const doctest::Contains remedy("troupe backup init");
  CHECK_THROWS_WITH(back_up_by_hand(kept, {data.path}, now_ms), remedy);
  driven_worker k(kept, data.path, settings, around);
  CHECK_THROWS_WITH(k.work(last()), remedy);
  CHECK(k.state().unavailable);
  CHECK_FALSE(is_repository(kept.file_names()));
  CHECK_FALSE(kept.has(lease_name(0)));

  CHECK(initialize_repository(kept, 5) == 5);
  CHECK(initialize_repository(kept, 6) == 5);
  k.work(last());
  CHECK(k.state().archived == last());
  CHECK(k.state().repository_id == 5);
}

TEST_CASE_FIXTURE(kept_node, "a place that has backups is a repository, although it has no id") {
  kept.take(data.path, last(), now_ms);
  remove_repository_id();
  create();
  CHECK(back_up_by_hand(kept, {data.path}, now_ms).last == last());
}

/// Each period has a base backup, and a log file that begins before that backup and ends after it.
struct daily_backups : kept_node {
  std::vector<manifest> bases;

  daily_backups() {
    for (auto archived = last(); bases.size() < 4;) {
      create();
      node.state->write(node.database->take_delta());
      bases.push_back(kept.take(data.path, last(), now_ms));
      create();
      log_records records;
      node_log(data.path).read(archived, last(), [&](const log_record& record) {
        records.push_back(record);
        return true;
      });
      const auto of = node_log(data.path).lineage_at(last());
      kept.add_log(archived, records, of);
      create();
      kept.add_log(last() - 1, {node_log(data.path).record_at(last()).value()}, of);
      archived = last();
      now_ms += settings.when.every_ms;
    }
    record_proof();
  }

  archive_state state_of_new_worker() {
    // No base backup is due, and none is retained as the first of its period.
    settings.when.every_ms *= 100;
    settings.when.every_transactions = 1'000;
    driven_worker k(kept, data.path, settings, around);
    for (int step = 0; step < 3; ++step) k.work(last());
    return k.state();
  }
};

TEST_CASE_FIXTURE(daily_backups, "by default every retained backup keeps its log") {
  CHECK(kept.prune({.keep = 4}, now_ms).empty());
  CHECK(coverage_of(kept.list()).gaps.empty());
}

TEST_CASE_FIXTURE(daily_backups,
                  "backups before keep-log lose their log, stay restorable, and are not reported as gaps") {
  settings.keep_log = 2;
  CHECK(state_of_new_worker().gaps == 0);
  const auto all = kept.list();
  REQUIRE(all.bases.size() == 4);
  CHECK(all.log.size() == 4);
  CHECK(all.end_of(bases[2]) == last());
  for (const auto& base : {bases[0], bases[1]}) CHECK(verify(kept, all, base).last == base.last);
  CHECK_THROWS_AS(restore(kept, all, bases[1], {.zxid = bases[1].last + 1}), archive_gap);

  kept.remove({bases[2].last + 1, bases[2].last + 2});
  CHECK(state_of_new_worker().gaps == 1);
}

TEST_CASE_FIXTURE(daily_backups, "a corrupted backup does not drive out the log of an intact one") {
  test_environment env(kept, now_ms);
  const retention rule{.keep = 4, .keep_log = 1};
  cut_off(bases[3].file_name());
  CHECK_THROWS_WITH(prune_repository(env, rule, false), doctest::Contains("Nothing was removed"));
  kept.mark_corrupted(bases[3].file_name(), true);
  prune_repository(env, rule, false);
  CHECK(kept.list().end_of(bases[2]) == last());
}

TEST_CASE_FIXTURE(daily_backups, "a pin keeps its backup, but neither the log nor the backups after it") {
  test_environment env(kept, now_ms);
  CHECK_THROWS_WITH(pin_backup(env, "../other"), doctest::Contains("there is no backup"));
  CHECK_THROWS_WITH(unpin_backup(kept, bases[0].name), doctest::Contains("is not pinned"));
  pin_backup(env, bases[0].name);
  settings.keep = 1;
  CHECK(state_of_new_worker().gaps == 0);
  const auto all = kept.list();
  CHECK(all.bases.size() == 2);
  CHECK(all.log.size() == 2);
  CHECK(verify(kept, all, bases[0]).last == bases[0].last);

  unpin_backup(kept, bases[0].name);
  CHECK(kept.prune({.keep = 1}, now_ms).at(0).name == bases[0].name);
  CHECK(pin_backup(env, "") == bases[3].name);
}

}  // namespace
}  // namespace troupe::backup
