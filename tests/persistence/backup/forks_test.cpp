// Clones and rollbacks that have the repository of their original.

#include "persistence/backup/operations/ensemble_restore.hpp"
#include "persistence/backup/operations/manual_restore_test.hpp"
#include "persistence/backup/operations/recovery.hpp"
#include "persistence/backup/ownership/own_history.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/directory/small_files.hpp"
#include "tests/persistence/backup/kept_node.hpp"
#include "tests/persistence/backup/test_environment.hpp"

namespace troupe::backup {
namespace {

void lead_epoch(kept_node& leader, epoch_t epoch, epoch_id id, std::uint32_t transactions) {
  persistence::establish(*leader.node.log, epoch);
  leader.leading = epoch;
  for (leader.counter = 0; leader.counter < transactions;) {
    capnp::MallocMessageBuilder message;
    auto transaction = message.initRoot<wire::Transaction>();
    transaction.setEpochId(id);
    transaction.setTimeMs(1);  // The same on both branches, so that only the ids tell them apart.
    const bool raises_level = leader.node.database->level() < known_level;
    auto changes = transaction.initChanges(raises_level ? 2 : 1);
    if (raises_level) changes[1].setRaiseLevel(known_level);
    auto change = changes[0];
    change.setPath("/" + std::to_string(id) + "-" + std::to_string(++leader.counter));
    change.initCreate();
    leader.commit(message);
  }
}

/// `copy` has the same history up to the end of epoch 2, which is backed up.
struct original_and_copy : kept_node {
  kept_node copy;
  test_environment env{kept, now_ms};

  original_and_copy() {
    settings.renews_lease = true;
    persistence::write_history_file(copy.data.path, *persistence::read_directory(data.path).history);
    for (auto* one : {static_cast<kept_node*>(this), &copy}) {
      lead_epoch(*one, 2, 20, 2);
      one->node.state->write(one->node.database->take_delta());
    }
    archive(*this);
  }

  /// By a new worker.
  void archive(kept_node& of) {
    auto& known = env.records[of.data.path];
    around.report = [&known](const archive_state& state) { known = state; };
    driven_worker worker(kept, of.data.path, settings, around, known);
    for (int step = 0; step < 4; ++step) {
      now_ms += settings.when.log_every_ms;
      worker.work(of.last());
    }
  }
  void let_lease_expire() { now_ms += 60'000; }
  bool restores(const kept_node& expected, const std::string& timeline = "") {
    return ensemble_restore(env, {.timeline = timeline}).plan().restored->tree().sum() == expected.node.database->sum();
  }
};

TEST_CASE_FIXTURE(original_and_copy,
                  "a rollback starts a timeline whatever its zxids, and both branches can be restored") {
  lead_epoch(*this, 3, 30, 3);
  lead_epoch(*this, 4, 40, 3);
  archive(*this);
  SUBCASE("lower") { lead_epoch(copy, 3, 31, 2); }
  SUBCASE("equal") { lead_epoch(copy, 4, 31, 3); }
  SUBCASE("higher") { lead_epoch(copy, 5, 31, 1); }
  CHECK_THROWS_WITH(require_backups_of(copy.data.path, copy.last(), kept, kept.list()),
                    doctest::Contains("logs differ"));
  env.records[copy.data.path].lease_token = env.records[data.path].lease_token;
  archive(copy);
  CHECK(restores(*this));
  let_lease_expire();
  archive(copy);
  lead_epoch(copy, 6, 61, 1);
  archive(copy);
  CHECK(restores(copy));
  CHECK(restores(*this, "original"));
  CHECK(timelines_of(kept.list()).size() == 2);
  CHECK(verify_all(env, {}, no_progress, [] { return false; }).intact.size() == 2);

  kept.prune({.keep = 2}, now_ms);
  CHECK(restores(*this, "original"));
  kept.prune({.keep = 1}, now_ms);
  CHECK(kept.list().other_log.empty());
  CHECK(restores(copy));
}

TEST_CASE_FIXTURE(original_and_copy, "a clone of an idle ensemble gets the repository only from the operator") {
  lead_epoch(copy, 3, 31, 1);
  archive(copy);
  env.while_sleeping = [&] { archive(*this); };
  CHECK_THROWS_WITH(manual_backup(env, {.data = copy.data.path, .take_over = true}),
                    doctest::Contains("holds the lease"));
  for (int i = 0; i < 3; ++i) archive(*this);
  let_lease_expire();
  CHECK_THROWS_WITH(archive(copy), doctest::Contains("still running"));
  CHECK_THROWS_WITH(manual_backup(env, {copy.data.path}), doctest::Contains("still running"));
  CHECK(restores(*this));

  manual_backup(env, {.data = copy.data.path, .take_over = true}).execute();
  lead_epoch(copy, 4, 41, 1);
  archive(copy);
  CHECK(restores(copy));
}

TEST_CASE_FIXTURE(original_and_copy,
                  "a clone respects the lease of an earlier release, and a take-over by another ensemble") {
  kept.put_text(lease_name, R"({"timeline": "", "written": 1, "expires": )" + std::to_string(now_ms + 30'000) + "}");
  lead_epoch(copy, 3, 31, 1);
  archive(copy);
  CHECK(restores(*this));
  env.records[data.path].lease_token = 0;
  manual_backup(env, {.data = data.path, .take_over = true}).execute();
  CHECK_THROWS_WITH(archive(copy), doctest::Contains("still running"));
  CHECK_NOTHROW(archive(*this));
}

TEST_CASE_FIXTURE(kept_node, "at other addresses, only a restored ensemble takes an expired lease by itself") {
  kept.put_text(lease_name,
                R"({"timeline": "", "written": 1, "expires": 2, "token": "7", "members": ["1=a:1", "2=b:1"]})");
  const auto claim = [&](const char* timeline, const char* address) {
    check_foreign_lease(kept, {.timeline = timeline, .addresses = {address}}, {}, now_ms).require_no_other_owner();
  };
  CHECK_THROWS_WITH(claim("recovered-0x5", "1=c:1"), doctest::Contains("other addresses (1=a:1, 2=b:1)"));
  CHECK_NOTHROW(claim("recovered-0x5", "2=b:1"));
  CHECK_NOTHROW(claim("62403f3d-at-0x5", "1=c:1"));
}

TEST_CASE("the lease names the machine of a standalone node, which has no peer address") {
  const auto addresses = addresses_of({{{.id = 1}}});
  REQUIRE(addresses.size() == 1);
  CHECK(addresses.front().starts_with("standalone on "));
}

TEST_CASE_FIXTURE(original_and_copy, "a restore of the undone branch stays apart from the other branch") {
  lead_epoch(*this, 3, 30, 3);
  archive(*this);
  lead_epoch(copy, 3, 31, 3);
  let_lease_expire();
  archive(copy);
  ensemble_restore(env, {.when = {.time_ms = now_ms - 30'000}}).plan();
  CHECK(persistence::has(env.warnings, "--timeline=original"));
  persistence::scratch fresh;
  const auto mark = ensemble_restore(env, {.into = {fresh.path}, .timeline = "original"}).execute().mark;
  CHECK(ensemble_restore(env, {.mark = mark}).plan().restored->tree().sum() == node.database->sum());
  CHECK(admit(kept, kept.list(), {}, {fresh.path, node_log(fresh.path).last()}).series > kept.list().series);
}

TEST_CASE_FIXTURE(original_and_copy,
                  "a recovery from a fork that never archived does not inherit the other fork's log") {
  lead_epoch(*this, 3, 30, 3);
  archive(*this);
  bool is_fork = true;
  SUBCASE("with lower zxids") { lead_epoch(copy, 3, 31, 2); }
  SUBCASE("with higher zxids") { lead_epoch(copy, 4, 41, 1); }
  SUBCASE("a node that only lags does inherit it") {
    lead_epoch(copy, 3, 30, 2);
    is_fork = false;
  }
  const persistence::scratch stopped;
  const persistence::scratch fresh;
  std::filesystem::copy(copy.data.path, stopped.path, std::filesystem::copy_options::recursive);
  recovery operation(env, {.data = {stopped.path}, .into = {fresh.path}, .choice = recovery_choice::data});
  operation.survey();
  operation.execute(operation.plan());
  const auto first = node_log(fresh.path).last();
  if (is_fork)
    CHECK_THROWS_WITH(require_backups_of(fresh.path, first, kept, kept.list()), doctest::Contains("another fork"));
  else
    CHECK_NOTHROW(require_backups_of(fresh.path, first, kept, kept.list()));

  const auto series = admit(kept, kept.list(), {}, {fresh.path, first}).series;
  auto base = kept.prepare_base(fresh.path, first, now_ms, no_progress, series);
  kept.upload_base(base, kept.list(), false);
  kept.publish_base(base);
  CHECK(inherited_log(kept.list()).contains(make_zxid(3, 1)) == !is_fork);
  CHECK(choose(kept.list(), {.zxid = make_zxid(3, 1)}).has_value() == !is_fork);
  CHECK(restores(*this, "original"));
}

TEST_CASE_FIXTURE(original_and_copy, "a recovery leaves out a fork in the folder `damaged`") {
  lead_epoch(*this, 3, 30, 2);
  lead_epoch(copy, 3, 31, 3);
  node.state->write(node.database->take_delta());
  copy.node.state->write(copy.node.database->take_delta());
  const persistence::scratch stopped;
  std::filesystem::copy(data.path, stopped.path, std::filesystem::copy_options::recursive);
  std::filesystem::copy(copy.data.path, stopped.path / "damaged", std::filesystem::copy_options::recursive);
  SUBCASE("of an intact data directory") {}
  SUBCASE("of a data directory whose ensemble id is unknown") { std::filesystem::remove_all(stopped.path / "log"); }
  recovery operation(env, {.data = {stopped.path}, .choice = recovery_choice::data});
  operation.survey();
  CHECK(operation.data().sum == node.database->sum());
  CHECK(persistence::has(env.warnings, "damaged is not used"));
}

TEST_CASE_FIXTURE(original_and_copy, "a moved ensemble continues the timeline when the lease has expired") {
  lead_epoch(copy, 3, 31, 1);
  archive(copy);
  CHECK(restores(*this));
  let_lease_expire();
  archive(copy);
  CHECK(restores(copy));
  CHECK(kept.list().every_base().size() == 1);
}

TEST_CASE_FIXTURE(original_and_copy, "an uncommitted tail is not a fork") {
  const auto committed = copy.last();
  lead_epoch(copy, 3, 31, 2);
  lead_epoch(*this, 4, 40, 1);
  archive(*this);
  const auto relation_at = [&](zxid_t zxid) {
    return compare_with_archive(read_history(copy.data.path, zxid), kept, kept.list()).found;
  };
  CHECK(relation_at(committed) == zab::relation::ancestor);
  CHECK(relation_at(copy.last()) == zab::relation::fork);
}

TEST_CASE_FIXTURE(original_and_copy,
                  "without a lease, or without a write since a rollback, only --take-over starts a timeline") {
  lead_epoch(*this, 3, 30, 3);
  archive(*this);
  std::filesystem::remove(backups.path / lease_name);
  SUBCASE("without a write") {}
  SUBCASE("without a lease") {
    lead_epoch(copy, 3, 31, 1);
    CHECK_THROWS_WITH(manual_backup(env, {copy.data.path}), doctest::Contains("--take-over"));
  }
  manual_backup(env, {.data = copy.data.path, .take_over = true}).execute();
  CHECK(restores(copy));
}

TEST_CASE_FIXTURE(original_and_copy, "a restore does not join a base backup with the log of another fork") {
  lead_epoch(*this, 3, 30, 3);
  archive(*this);
  lead_epoch(*this, 4, 40, 3);
  archive(*this);
  SUBCASE("within a file") { lead_epoch(copy, 3, 31, 2); }
  SUBCASE("between two files and epochs") { lead_epoch(copy, 3, 31, 3); }
  SUBCASE("at a zxid that the log lacks") { lead_epoch(copy, 3, 31, 4); }
  const auto base = kept.take(copy.data.path, copy.last(), now_ms);
  CHECK_THROWS_WITH(verify(kept, kept.list(), base), doctest::Contains("another fork"));
}

}  // namespace
}  // namespace troupe::backup
