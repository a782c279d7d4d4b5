// Clones and rollbacks that have the repository of their original.

#include "persistence/backup/operations/ensemble_restore.hpp"
#include "persistence/backup/operations/maintenance.hpp"
#include "persistence/backup/operations/manual_restore_test.hpp"
#include "persistence/backup/operations/recovery.hpp"
#include "persistence/backup/ownership/own_history.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/backup/repository/retention.hpp"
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
  void archive(kept_node& of, int steps = 4) {
    auto& known = env.records[of.data.path];
    settings.location = env.repository_location();
    around.report = [&known](const archive_state& state) { known = state; };
    driven_worker worker(kept, of.data.path, settings, around, known);
    for (int step = 0; step < steps; ++step) {
      now_ms += settings.when.log_every_ms;
      worker.work(of.last());
    }
  }
  void reboot(const kept_node& of) { env.records[of.data.path].lease_token = 0; }
  /// A copy of a data directory has the record, but not the token.
  void clone_record() {
    env.records[copy.data.path] = env.records[data.path];
    reboot(copy);
  }
  std::string timeline_of(const kept_node& of) {
    return timeline_name_of(kept.list(), series_of(env.records[of.data.path].base_name));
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
  let_lease_expire();
  archive(copy);
  lead_epoch(copy, 6, 61, 1);
  archive(copy);
  CHECK(env.records[copy.data.path].other_head == "original");
  CHECK_THROWS_AS(restores(copy), several_heads);
  kept.prune({.keep = 1}, now_ms);
  retire_timeline(env, "original");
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

TEST_CASE_FIXTURE(original_and_copy, "a machine and its clone that boot together write two timelines") {
  clone_record();
  reboot(*this);
  settings.keep = 1;
  lead_epoch(*this, 3, 30, 2);
  lead_epoch(copy, 3, 31, 5);
  SUBCASE("the clone first") { archive(copy); }
  SUBCASE("the original first") {}
  archive(*this);
  let_lease_expire();
  archive(copy);
  archive(*this);
  CHECK(env.records[data.path].other_head == timeline_of(copy));
  CHECK(env.records[copy.data.path].other_head == timeline_of(*this));
  CHECK_THROWS_AS(restores(*this), several_heads);
  CHECK_THROWS_AS(prune_repository(env, {.keep = 1}, false), several_heads);
  CHECK(restores(*this, timeline_of(*this)));
  CHECK(restores(copy, timeline_of(copy)));

  retire_timeline(env, timeline_of(copy));
  CHECK(restores(*this));
  let_lease_expire();
  kept.prune({.keep = 1, .period_ms = settings.when.every_ms * 1000}, now_ms);
  CHECK(kept.list().other_bases.empty());
  CHECK(restores(*this));
}

TEST_CASE_FIXTURE(original_and_copy, "a clone neither displaces nor prunes the timeline of an idle original") {
  clone_record();
  settings.keep = 1;
  settings.when.every_transactions = 1;
  lead_epoch(copy, 3, 31, 1);
  archive(copy);
  env.while_sleeping = [&] { archive(*this); };
  CHECK_THROWS_AS(restores(copy), several_heads);
  // The original stops, and the clone reboots.
  let_lease_expire();
  reboot(copy);
  lead_epoch(copy, 4, 41, 1);
  archive(copy);
  archive(copy);
  CHECK_THROWS_AS(restores(copy), several_heads);
  CHECK(restores(*this, "original"));
}

TEST_CASE_FIXTURE(original_and_copy, "a clone does not prune what a running original has from before its reboot") {
  lead_epoch(*this, 3, 30, 2);
  lead_epoch(copy, 3, 30, 2);
  reboot(*this);
  let_lease_expire();
  archive(*this);
  clone_record();
  lead_epoch(copy, 4, 41, 1);
  archive(copy);
  REQUIRE(kept.list().bases.size() == 3);
  CHECK(kept.prune({.keep = 1}, now_ms).empty());
  let_lease_expire();
  CHECK(kept.prune({.keep = 1}, now_ms).size() == 2);
}

TEST_CASE_FIXTURE(original_and_copy, "an original that returns replaces the files that its clone was just pruning") {
  lead_epoch(*this, 3, 30, 2);
  lead_epoch(copy, 3, 30, 2);
  archive(*this);
  let_lease_expire();
  clone_record();
  lead_epoch(copy, 4, 41, 1);
  archive(copy);
  const auto all = kept.list();
  const auto planned = plan_retention(all, {.keep = 1}, now_ms);
  REQUIRE_FALSE(planned.unneeded_log.empty());
  driven_worker returned(kept, data.path, settings, around, env.records[data.path]);
  around.report = [](const archive_state&) {};
  returned.work(last());
  for (const auto& file : planned.unneeded_log) kept.remove(file);
  for (int step = 0; step < 3; ++step) returned.work(last());
  CHECK(returned.state().archived == last());
  CHECK(restores(*this, "original"));
}

TEST_CASE_FIXTURE(original_and_copy, "a new timeline has its lease before its first backup, so no clone adopts it") {
  reboot(*this);
  bool has_backed_up = false;
  around.log = [&](const notice& line) {
    if (!line.text.starts_with("base backup")) return;
    has_backed_up = true;
    const auto all = kept.list();
    CHECK(all.series != 0);
    CHECK(all.timelines.at(all.series).has_lease);
  };
  archive(*this);
  CHECK(has_backed_up);
}

TEST_CASE_FIXTURE(original_and_copy, "retention catches up when the lease from before a reboot has expired") {
  settings.keep = 1;
  settings.when.every_ms = now_ms + 1;  // The next backup is the first of its period.
  lead_epoch(*this, 3, 30, 2);
  reboot(*this);
  archive(*this, 60);
  CHECK(kept.list().every_base().size() == 1);
  CHECK(restores(*this));
}

TEST_CASE_FIXTURE(original_and_copy, "a clone at other addresses does not succeed a stopped original") {
  settings.addresses = {"1=a:1", "2=b:1"};
  archive(*this);
  clone_record();
  let_lease_expire();
  settings.addresses = {"1=c:1", "2=d:1"};
  settings.keep = 1;
  lead_epoch(copy, 3, 31, 1);
  archive(copy);
  CHECK_THROWS_AS(restores(copy), several_heads);
  CHECK(restores(*this, "original"));
  run_restore_test(env, {}, "");
  CHECK(persistence::has(env.warnings, "original is current too"));
}

TEST_CASE_FIXTURE(original_and_copy, "the operator can undo the succession of an identical clone") {
  clone_record();
  lead_epoch(copy, 3, 31, 1);
  archive(copy);
  CHECK(restores(copy));
  CHECK_THROWS_WITH(retire_timeline(env, timeline_of(copy)), doctest::Contains("only current timeline"));
  retire_timeline(env, timeline_of(copy), data.path);
  CHECK(restores(*this));
}

TEST_CASE_FIXTURE(original_and_copy, "reboots leave one head, and every moment before them") {
  settings.keep = 2;
  settings.when.every_ms = now_ms * 10;
  const auto first = last();
  for (epoch_t epoch = 3; epoch < 8; ++epoch) {
    lead_epoch(*this, epoch, 10 * epoch, 2);  // No worker has archived these, and the checkpoint has passed them.
    node.state->write(node.database->take_delta());
    reboot(*this);
    let_lease_expire();
    archive(*this);
    CHECK(env.records[data.path].other_head.empty());
    CHECK(env.records[data.path].gaps == 0);
  }
  const auto all = kept.list();
  CHECK(all.bases.size() == 3);  // The first of the period stays.
  REQUIRE(coverage_of(all).ranges.size() == 1);
  CHECK(restores(*this));
  CHECK(inherited_log(all).contains(make_zxid(4, 1)));
  for (const auto zxid : {first, make_zxid(4, 1), make_zxid(7, 1)})
    CHECK(ensemble_restore(env, {.when = {.zxid = zxid}}).plan().point.zxid == zxid);
  CHECK(ensemble_restore(env, {.base_name = all.bases.front().name}).plan().point.zxid == last());
}

TEST_CASE_FIXTURE(original_and_copy, "a listing that is cut short after the repository id is noticed") {
  reboot(*this);
  archive(*this);
  target_options options;
  options.scratch = data.path;
  const auto place = backups.path.string();
  options.commands = {"false", "cp " + place + "/%f %p", "LC_ALL=C ls " + place + " | sed '$d'", "false"};
  CHECK_THROWS_WITH(store(open_target(options), {}).list(), doctest::Contains("`list` does not work"));
}

TEST_CASE_FIXTURE(kept_node, "a recovery watches only the leases that have the address of a member") {
  kept.put_text(lease_name(0), R"({"timeline": "", "written": 1, "expires": 2, "members": ["1=a:1 on here"]})");
  const auto other = next_series(0, 7);
  kept.put_text(lease_name(other), to_json(lease_record{"", 1, 3, 7, {"1=b:1"}}, other));
  CHECK(read_lease_term(kept, {"1=a:1"}).expires_ms == 2);
  CHECK(read_lease_term(kept, {"1=b:1"}).expires_ms == 3);
}

TEST_CASE_FIXTURE(original_and_copy, "a restore of the undone branch stays apart from the other branch") {
  lead_epoch(*this, 3, 30, 3);
  archive(*this);
  lead_epoch(copy, 3, 31, 3);
  let_lease_expire();
  archive(copy);
  retire_timeline(env, "original");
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

  const auto writer = admit(kept, kept.list(), {}, {fresh.path, first});
  auto base = kept.prepare_base(fresh.path, first, now_ms, no_progress, writer.series);
  kept.upload_base(base, kept.list(writer.series), false);
  publish(kept, base, kept.list(writer.series), writer);
  CHECK(other_head_of(kept.list()).empty());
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

TEST_CASE_FIXTURE(original_and_copy, "backups by hand share a timeline until their histories fork") {
  kept.remove_file(lease_name(0));
  reboot(*this);
  lead_epoch(*this, 3, 30, 3);
  CHECK(series_of(manual_backup(env, {data.path}).execute().name) == 0);
  lead_epoch(copy, 3, 31, 1);
  const auto forked = series_of(manual_backup(env, {copy.data.path}).execute().name);
  lead_epoch(copy, 4, 41, 1);
  CHECK(series_of(manual_backup(env, {copy.data.path}).execute().name) == forked);
  CHECK_THROWS_AS(restores(copy), several_heads);
  CHECK(restores(*this, "original"));
  CHECK(restores(copy, timeline_name_of(kept.list(), forked)));
}

TEST_CASE_FIXTURE(original_and_copy, "a worker retires the backup by hand of a node that lacked its token") {
  const auto known = env.records[data.path];
  reboot(*this);
  lead_epoch(*this, 3, 30, 1);
  CHECK(series_of(manual_backup(env, {data.path}).execute().name) != 0);
  env.records[data.path] = known;
  archive(*this);
  CHECK(heads_of(kept.list().timelines) == std::vector<series_id>{0});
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
