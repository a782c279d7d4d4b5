// The plans and results of `backup now`, `restore` and `recover`.

#include <fstream>
#include <random>
#include "cluster/members/members_record.hpp"
#include "persistence/backup/operations/ensemble_restore.hpp"
#include "persistence/backup/operations/manual_backup.hpp"
#include "persistence/backup/operations/manual_restore_test.hpp"
#include "persistence/backup/operations/recovery.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/repository/corrupted_files.hpp"
#include "persistence/backup/repository/private_directory.hpp"
#include "persistence/directory/opening_plan.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/log/commit_point.hpp"
#include "persistence/repair/directory_check.hpp"
#include "persistence/store/new_file.hpp"
#include "simulator/disk/disk.hpp"
#include "simulator/disk/memory_store.hpp"
#include "tests/persistence/backup/kept_node.hpp"
#include "tests/persistence/backup/test_environment.hpp"

namespace troupe::backup {

namespace {

using doctest::Contains;

struct operated_node : kept_node {
  test_environment env{kept, now_ms};
  persistence::scratch survivor;
  persistence::scratch fresh;

  void copy_to_survivor() const {
    std::filesystem::copy(data.path, survivor.path, std::filesystem::copy_options::recursive);
  }
  recovery surveyed(recovery_choice choice) {
    recovery operation(env, {.data = {survivor.path}, .in_place = true, .choice = choice});
    operation.survey();
    return operation;
  }
  restore_point point_for(const restore_request& request) { return ensemble_restore(env, request).plan().point; }
};

TEST_CASE_FIXTURE(operated_node, "a backup by hand of one of several voters ends at its commit point") {
  const auto checkpoint = node.state->zxid();
  const auto committed = last();
  create();
  const auto planned = [&] { return manual_backup(env, {data.path}).plan().committed; };
  CHECK(planned() == last());
  persistence::write_origin(data.path, {}, persistence::system_medium());
  CHECK(planned() == checkpoint);
  persistence::commit_point_writer point(data.path);
  point.write(make_zxid(2, 1));  // not in this log
  CHECK(planned() == checkpoint);
  point.write(committed);
  manual_backup operation(env, {data.path});
  CHECK(operation.plan().logged == last());
  CHECK(operation.execute().last == committed);
}

TEST_CASE_FIXTURE(operated_node, "a backup by hand of a voter that has received nothing yet advises another node") {
  persistence::establish(*persistence::open_storage({.directory = fresh.path, .ballast = false}).log, 1);
  persistence::write_origin(fresh.path, {}, persistence::system_medium());
  CHECK_THROWS_WITH_AS(manual_backup(env, {fresh.path}).execute(), Contains("back up a node that serves"), node_lags);
}

TEST_CASE_FIXTURE(operated_node, "a backup by hand waits until the log continues a checkpoint from the leader") {
  persistence::write_origin(data.path, {}, persistence::system_medium());
  const auto copied = make_zxid(leading, counter + 10);
  int pauses = 0;
  env.while_sleeping = [&] {
    if (++pauses == 1) {
      persistence::write(*node.log, {zab::begin_install{copied}});
      auto checkpoint = node.database->take_delta();
      checkpoint.zxid = copied;
      node.state->write(checkpoint);
    }
    if (pauses == 3) persistence::write(*node.log, {zab::reset_log{copied}});
  };
  manual_backup operation(env, {data.path});
  CHECK(pauses == 3);
  CHECK(operation.execute().last == copied);
}

TEST_CASE_FIXTURE(operated_node, "a backup by hand replaces a corrupted backup of the same transaction") {
  cut_off(kept.take(data.path, last(), now_ms).name + ".backup");
  const auto again = manual_backup(env, {data.path}).execute();
  CHECK(verify(kept, kept.list(), again).last == last());
}

TEST_CASE_FIXTURE(operated_node, "a backup by hand of a lagging node in a later epoch does not become the newest") {
  kept.take(data.path, last(), now_ms);
  persistence::write_origin(data.path, {}, persistence::system_medium());
  persistence::establish(*node.log, 2);
  CHECK_THROWS_WITH(manual_backup(env, {data.path}), doctest::Contains("would supersede"));
}

TEST_CASE_FIXTURE(operated_node, "a later restore has a higher epoch and another id, unless it has the same mark") {
  fill_store();
  const persistence::scratch first;
  const persistence::scratch beside;
  const persistence::scratch second;
  const auto restore_into = [&](const std::filesystem::path& directory, const std::string& mark) {
    return ensemble_restore(env, {.into = {directory}, .mark = mark}).execute().mark.text();
  };
  restore_into(beside.path, restore_into(first.path, ""));
  restore_into(second.path, "");
  const auto history = *persistence::read_directory(first.path).history;
  CHECK(history == persistence::read_directory(data.path).history->child(history.id, last()));
  CHECK(*persistence::read_directory(beside.path).history == history);
  CHECK(persistence::read_directory(second.path).history->id != history.id);
  CHECK(node_log(beside.path).epoch() == node_log(first.path).epoch());
  CHECK(node_log(second.path).epoch() > node_log(first.path).epoch());
}

TEST_CASE_FIXTURE(operated_node, "a recovery uses the intact parts of what a node has set aside") {
  copy_to_survivor();
  const auto damaged = survivor.path / "damaged";
  const char* intact = "log";
  create();
  SUBCASE("its log") {}
  SUBCASE("its checkpoint") {
    node.state->write(node.database->take_delta());
    intact = "state";
  }
  std::filesystem::create_directory(damaged);
  std::filesystem::copy(data.path / intact, damaged / intact, std::filesystem::copy_options::recursive);
  CHECK(surveyed(recovery_choice::data).data().zxid == last());
}

TEST_CASE_FIXTURE(operated_node, "a restore to a time that the clock has passed twice names both transactions") {
  const auto time_ms = now_ms + 1000;
  now_ms += 7'200'000;
  create();
  now_ms = time_ms;
  create();
  kept.take(data.path, last(), now_ms);
  const auto option = "--to-zxid=" + persistence::zxid_text(last());
  CHECK_THROWS_WITH(point_for({.when = {.time_ms = time_ms}}), Contains(option.c_str()));
  CHECK(point_for({.when = {.time_ms = time_ms - 1}}).zxid == last() - 2);
}

TEST_CASE_FIXTURE(operated_node, "a restore goes on when log files are merged after its listing") {
  fill_store();
  const ensemble_restore operation(env, {});
  const auto files = kept.list().log;
  kept.merge(files);
  for (const auto& file : files) std::filesystem::remove(backups.path / file.name());
  CHECK(operation.plan().point.zxid == last());
}

TEST_CASE_FIXTURE(operated_node, "a search of the log ends with its listing, although a merged file goes further") {
  fill_store();
  auto listed = kept.list();
  kept.merge(listed.log);
  for (const auto& file : listed.log) std::filesystem::remove(backups.path / file.name());
  listed.log.pop_back();
  zxid_t found = 0;
  for_each_record(kept, listed, 1, [&](const log_record& record) {
    found = record.zxid;
    return true;
  });
  CHECK(found == listed.last_listed());
}

TEST_CASE_FIXTURE(operated_node, "the end of a membership change does not make the time of a restore ambiguous") {
  const auto began_ms = now_ms;
  const auto before = last();
  now_ms += 1000;
  create();
  capnp::MallocMessageBuilder message;
  auto transaction = message.initRoot<wire::Transaction>();
  transaction.setTimeMs(began_ms);
  auto change = transaction.initChanges(1)[0];
  change.setOp(static_cast<std::int32_t>(zk::op::reconfig));
  change.setPath("/zookeeper/config");
  change.initSetData().setData(wire::as_data("server.1=a:1:1:participant\nversion=100000001"));
  ++counter;
  REQUIRE(members::read_members({last(), wire::flatten(message)}));
  commit(message);
  kept.take(data.path, last(), now_ms);
  CHECK(point_for({.when = {.time_ms = began_ms}}).zxid == before);
}

TEST_CASE_FIXTURE(operated_node, "the time of a restore is ambiguous if the clock went back in a later base backup") {
  const restore_request request{.when = {.time_ms = now_ms}};
  const auto before = last();
  now_ms += 1000;
  create();
  kept.take(data.path, last(), now_ms);
  node.state->write(node.database->take_delta());
  create();
  kept.take(data.path, last(), now_ms);
  CHECK(point_for(request).zxid == before);
  now_ms -= 1000;
  create();
  const auto newest = kept.take(data.path, last(), now_ms + 2000);
  CHECK_THROWS_WITH(point_for(request), Contains("is ambiguous"));
  cut_off(newest.file_name());
  CHECK(point_for(request).zxid == before);
}

TEST_CASE_FIXTURE(operated_node, "check finds a corrupt file that would stop the start of a node") {
  copy_to_survivor();
  persistence::directory_check check(survivor.path, persistence::read_only_medium());
  check.check_log();
  check.check_other_files();
  SUBCASE("members") { std::ofstream(survivor.path / "members") << "server.x"; }
  SUBCASE("history") { std::ofstream(survivor.path / persistence::history_file) << "x"; }
  CHECK_THROWS_AS(check.check_other_files(), persistence::storage_error);
}

TEST_CASE("the first epoch is above every source whatever the clock says, and leaves zxids positive") {
  CHECK(first_epoch({{5, 9000}, {7, 0}}, 1000) == 1007);
  CHECK(first_epoch({{0x7ff00000 - 1000, 1000}}, 1000) == 0x7ff00000);
  CHECK_THROWS_WITH(first_epoch({{0x7ff00000 - 1000, 1000}}, 2000), doctest::Contains("too high"));
}

TEST_CASE_FIXTURE(operated_node,
                  "a recovery does without a repository that it cannot use only if the operator says so") {
  copy_to_survivor();
  const auto survived = last();
  fill_store();
  const auto all = kept.list();
  SUBCASE("a corrupted base backup") { cut_off(all.bases.back().name + ".backup"); }
  SUBCASE("a corrupted manifest") { cut_off(all.bases.back().name + ".json"); }
  SUBCASE("a lost log file") { kept.remove(all.log.front()); }
  kept.forget_manifests();
  CHECK_THROWS_WITH(surveyed(recovery_choice::undecided).plan(), Contains("accept the loss with --use=data"));
  const auto operation = surveyed(recovery_choice::data);
  const auto plan = operation.plan();
  CHECK(plan.loss == recovery_loss::unknown);
  operation.execute(plan);
  const auto repeated = operation.plan();
  CHECK(repeated.founded.mark == plan.founded.mark);
  CHECK(repeated.accepted_epoch > plan.accepted_epoch);
  CHECK(*persistence::read_directory(survivor.path).history ==
        all.bases.back().history.child(plan.founded.history.id, survived));
}

TEST_CASE_FIXTURE(operated_node, "a backup by hand waits for the commit point, and its plan writes nothing") {
  persistence::write_origin(data.path, {}, persistence::system_medium());
  env.while_sleeping = [&] { persistence::commit_point_writer(data.path).write(last()); };
  CHECK(manual_backup(env, {data.path}).plan().committed == last());
  CHECK(std::ranges::none_of(kept.file_names(), is_repository_file));
}

TEST_CASE_FIXTURE(operated_node, "a lost end of the archive is noticed") {
  fill_store();
  SUBCASE("by the last restore test") { run_restore_test(env, {}, ""); }
  SUBCASE("by the node's record") {
    write_repository_id(kept, 7);
    env.record_repository(data.path, 7, env.repository_location());
    env.records[data.path].archived = last();
  }
  kept.remove(kept.list().log.back());
  CHECK_THROWS_AS(run_restore_test(env, data.path, ""), archive_gap);
  CHECK_THROWS_AS(ensemble_restore(env, {.into = {fresh.path}, .configured_data = data.path}).execute(), archive_gap);
  const auto point = point_for({.when = {.allow_gap = true}, .configured_data = data.path});
  CHECK(point.stopped_by.has_value());
  CHECK(point.left_out_until == last());
}

TEST_CASE_FIXTURE(operated_node, "an older backup does not stand in for a lost newest one") {
  const auto older = kept.take(data.path, last(), now_ms);
  create();
  const auto newest = kept.take(data.path, last(), now_ms).name;
  SUBCASE("its file is lost") { std::filesystem::remove(backups.path / (newest + ".backup")); }
  SUBCASE("its manifest is corrupted") { cut_off(newest + ".json"); }
  kept.forget_manifests();
  CHECK_THROWS_AS(run_restore_test(env, {}, ""), archive_gap);
  CHECK_THROWS_AS(point_for({}), archive_gap);
  CHECK(env.warnings.find(newest) != std::string::npos);
  CHECK(point_for({.when = {.allow_gap = true}}).zxid == older.last);
}

TEST_CASE_FIXTURE(operated_node, "a backup without any log can be named, but a moment after it cannot") {
  const auto first = kept.take(data.path, last(), now_ms);
  lose_log();
  kept.take(data.path, last(), now_ms);
  run_restore_test(env, {}, first.name);
  CHECK(env.warnings.empty());
  CHECK(point_for({.base_name = first.name}).zxid == first.last);
  CHECK_THROWS_AS(point_for({.when = {.zxid = first.last + 1}}), archive_gap);
}

TEST_CASE_FIXTURE(operated_node, "a mark gives another machine the same tree whatever its clock says") {
  fill_store();
  const auto first = ensemble_restore(env, {.when = {.time_ms = now_ms - 1}, .into = {fresh.path}}).execute();
  CHECK(first.point.zxid == last() - 1);
  restore_request later{.when = {.time_ms = now_ms}, .mark = first.mark};
  CHECK_THROWS_AS(point_for(later), invalid_request);
  later.time_is_relative = true;
  CHECK(point_for(later).zxid == first.point.zxid);
  CHECK_THROWS_AS(point_for({.when = {.zxid = last() - 2}, .mark = first.mark}), invalid_request);
}

TEST_CASE_FIXTURE(operated_node, "the plan of a restore tells present, absent and unreadable data apart") {
  fill_store();
  create();
  copy_to_survivor();
  const ensemble_restore operation(env, {.into = {survivor.path, fresh.path}, .replace = true});
  const auto plan = operation.plan();
  REQUIRE(plan.replaced.size() == 1);
  CHECK(plan.replaced[0].last == last());
  CHECK(plan.point.zxid == last() - 1);
  CHECK(std::filesystem::is_empty(fresh.path));
  std::filesystem::remove_all(survivor.path / "log");
  CHECK_FALSE(operation.plan().replaced.at(0).last.has_value());
}

TEST_CASE_FIXTURE(operated_node, "no operation takes an empty mount point for the repository that the node remembers") {
  remove_repository_id();
  copy_to_survivor();
  env.record_repository(survivor.path, 7, env.repository_location());
  env.records[survivor.path].base_name = "earlier";
  const Contains advice("Mount the repository");
  CHECK_THROWS_WITH(manual_backup(env, {survivor.path}), advice);
  CHECK_THROWS_WITH(point_for({.configured_data = survivor.path}), advice);
  CHECK_THROWS_WITH(surveyed(recovery_choice::undecided).plan(), advice);
  ++env.records[survivor.path].location;
  CHECK_THROWS_WITH(surveyed(recovery_choice::undecided).plan(), Contains("is not a backup repository"));
  CHECK(surveyed(recovery_choice::data).plan().repository.id == 7);
  initialize_repository(kept, 8);
  CHECK_THROWS_WITH(surveyed(recovery_choice::undecided).plan(), Contains("remembers the backup"));
}

TEST_CASE_FIXTURE(operated_node, "a recovery knows what each source loses, also after an earlier recovery") {
  copy_to_survivor();
  fill_store();
  write_repository_id(kept, 7);
  CHECK_THROWS_WITH(surveyed(recovery_choice::undecided).plan(), Contains("the repository is ahead"));
  CHECK(surveyed(recovery_choice::data).plan().loss == recovery_loss::later_transactions);
  CHECK(surveyed(recovery_choice::repository).plan().loss == recovery_loss::nothing);
  CHECK(surveyed(recovery_choice::data).plan().repository.id == 7);
  env.named = nullptr;
  const auto first = surveyed(recovery_choice::undecided);
  CHECK(first.plan().loss == recovery_loss::unknown);
  first.execute(first.plan());
  env.named = &kept;
  CHECK_THROWS_WITH(surveyed(recovery_choice::undecided).plan(), Contains("another timeline"));
  CHECK(surveyed(recovery_choice::data).plan().loss == recovery_loss::other_timeline);
  CHECK(surveyed(recovery_choice::data).plan().repository.id == 0);
}

TEST_CASE_FIXTURE(operated_node, "two writers that back up the same transaction do not spoil each other's backup") {
  auto first = kept.prepare_base(data.path, last(), now_ms, no_progress);
  node.state->write(node.database->take_delta());
  auto second = kept.prepare_base(data.path, last(), now_ms, no_progress);
  kept.upload_base(first, {}, false);
  SUBCASE("both upload at once") {
    kept.upload_base(second, {}, false);
    kept.publish_base(second);
    kept.publish_base(first);
  }
  SUBCASE("the second is killed before its manifest") {
    kept.publish_base(first);
    kept.upload_base(second, {}, false);
  }
  const auto all = kept.list();
  CHECK(all.bases.at(0).name == name_of(1, last()));
  for (const auto& base : all.bases) CHECK(verify(kept, all, base).last == last());
  create();
  kept.take(data.path, last(), now_ms);
  kept.prune({.keep = 1}, now_ms);
  CHECK(std::ranges::count_if(kept.file_names(), is_repository_file) == 2);
}

TEST_CASE_FIXTURE(operated_node, "a clock that was set back does not make a lagging node foreign") {
  copy_to_survivor();
  create();
  kept.take(data.path, last(), now_ms - 60'000);
  CHECK(manual_backup(env, {survivor.path}).plan().committed == last() - 1);
}

TEST_CASE_FIXTURE(operated_node, "a log file that overlaps a corrupted one is tested, and takes its place") {
  const auto base = kept.take(data.path, last(), now_ms);
  log_records records;
  std::vector<log_piece> files(2);
  for (auto& file : files) {
    create();
    records.push_back(node_log(data.path).record_at(last()).value());
    file = kept.add_log(base.last, records, {});
  }
  cut_off(files[1].name());
  mark_corrupted_files(kept, kept.list(), base);
  CHECK(point_for({.when = {.zxid = files[0].last}}).zxid == files[0].last);
  cut_off(files[0].name());
  mark_corrupted_files(kept, kept.list(), base);
  CHECK(intact_coverage_of(kept.list()).ranges.back().last == base.last);
}

TEST_CASE_FIXTURE(operated_node,
                  "an ensemble from data without an id keeps its repository when the old backup is gone") {
  write_repository_id(kept, 7);
  copy_to_survivor();
  std::filesystem::remove(survivor.path / persistence::history_file);
  const auto old = kept.take(survivor.path, last(), now_ms);
  create();
  kept.take(data.path, last(), now_ms);
  SUBCASE("restored") { ensemble_restore(env, {.base_name = old.name, .into = {fresh.path}}).execute(); }
  SUBCASE("recovered") {
    recovery operation(env, {.data = {survivor.path}, .into = {fresh.path}, .choice = recovery_choice::data});
    operation.survey();
    operation.execute(operation.plan());
  }
  kept.prune({.keep = 1}, now_ms);
  const write_request request{fresh.path, node_log(fresh.path).last()};
  CHECK(admit(kept, kept.list(), 7, request).succeeded.contains(0));
  CHECK(admit(kept, kept.list(), 8, request).succeeded.empty());
}

TEST_CASE_FIXTURE(operated_node, "a new ensemble begins above the epochs of the data that it replaces") {
  constexpr epoch_t reached = 5000;
  kept.take(data.path, last(), now_ms);
  persistence::establish(*node.log, reached);
  copy_to_survivor();
  SUBCASE("restored") { ensemble_restore(env, {.into = {survivor.path}, .replace = true}).execute(); }
  SUBCASE("recovered without the transaction log") {
    std::filesystem::remove(survivor.path / "log" / "data.mdb");
    const auto operation = surveyed(recovery_choice::data);
    operation.execute(operation.plan());
  }
  CHECK(epoch_of(node_log(survivor.path).last()) > reached);
}

TEST_CASE_FIXTURE(operated_node, "a single voter may use data that was recovered for its observers too") {
  const auto opens_alone = [&](bool is_shared, bool has_only_observers) {
    persistence::write_origin(fresh.path, {last(), is_shared}, persistence::system_medium());
    persistence::storage_settings alone;
    alone.decides_alone = true;
    alone.has_only_observers = has_only_observers;
    persistence::plan_opening(persistence::read_directory(fresh.path), alone);
  };
  CHECK_THROWS_AS(opens_alone(true, false), persistence::lone_voter_refusal);
  CHECK_NOTHROW(opens_alone(true, true));
  CHECK_THROWS_AS(opens_alone(false, true), persistence::lone_voter_refusal);
}

TEST_CASE_FIXTURE(operated_node, "an unreadable manifest blocks only the restore of its own timeline") {
  fill_store();
  const auto add_unreadable = [&](epoch_t epoch) {
    kept.put_text(name_of(epoch, make_zxid(epoch, 1)) + ".json", R"({"format": 99})");
  };
  SUBCASE("of a later timeline") {
    add_unreadable(2000);
    CHECK(point_for({.timeline = "original"}).zxid == last());
  }
  SUBCASE("of the same timeline") {
    add_unreadable(2);
    CHECK_THROWS_AS(point_for({.timeline = "original"}), unreadable_file);
  }
  CHECK_THROWS_AS(point_for({}), unreadable_file);
}

TEST_CASE_FIXTURE(operated_node, "the plan of a restore counts no ephemeral znode") {
  capnp::MallocMessageBuilder message;
  auto changes = message.initRoot<wire::Transaction>().initChanges(2);
  changes[0].initOpenSession().setSession(5);
  changes[1].setPath("/lock");
  changes[1].initCreate().setEphemeralOwner(5);
  ++counter;
  commit(message);
  kept.take(data.path, last(), now_ms);
  const ensemble_restore operation(env, {.into = {fresh.path}});
  const auto planned = operation.plan().point.znodes;
  CHECK(planned == operation.execute().point.znodes);
}

/// No data directory exists in the real file system.
struct simulated_directories : test_environment {
  using test_environment::test_environment;
  sim::disk disk{std::mt19937_64(1)};
  std::map<std::filesystem::path, persistence::memory_state> created;

  persistence::medium& medium_of(const std::filesystem::path&) override { return disk.medium(); }
  node_files open_node(const std::filesystem::path& data) override { return {data, disk.medium()}; }
  std::filesystem::path canonical(const std::filesystem::path& data) override { return data; }
  void sync_journal(const std::filesystem::path&) override {}
  void require_usable(const std::filesystem::path&, bool) override {}
  std::unique_ptr<persistence::survivors> open_survivors(const std::vector<std::filesystem::path>& data,
                                                         const progress& told) override {
    return std::make_unique<persistence::survivors>(data, std::bind_front(&environment::medium_of, this), told);
  }
  std::filesystem::path create(const persistence::founding& to, const checkpoint_writer& fill) override {
    fill(created[to.where.directory]);
    return {};
  }
};

TEST_CASE_FIXTURE(kept_node, "backup, restore and recovery run on a simulated disk") {
  simulated_directories env(kept, now_ms);
  {
    auto simulated = sim::open_storage(
        env.disk, {.directory = "simulated", .journal_bytes = 1 << 20, .ballast = false, .standalone = true});
    persistence::establish(*simulated.log, 1);
    persistence::write(*simulated.log, {zab::append_records{{*node_log(data.path).record_at(make_zxid(1, 1))}}});
  }
  manual_backup(env, {"simulated"}).execute();
  ensemble_restore(env, {.into = {"restored"}}).execute();
  recovery operation(env, {.data = {"simulated"}, .into = {"recovered"}});
  operation.survey();
  CHECK(operation.plan().loss == recovery_loss::nothing);
  operation.execute(operation.plan());
  for (const char* directory : {"restored", "recovered"})
    CHECK(env.created.at(directory).load()->find("/1") != nullptr);
}

TEST_CASE("only abandoned temporary directories are removed from a shared directory") {
  const persistence::scratch shared;
  const private_directory in_use(shared.path);
  const auto abandoned = shared.path / ".troupe-tmp-123456";
  const auto foreign = shared.path / "new-customers";
  for (const auto& directory : {in_use.path(), abandoned, foreign}) {
    std::filesystem::create_directory(directory);
    std::filesystem::last_write_time(directory, std::filesystem::last_write_time(directory) - std::chrono::hours(25));
  }
  CHECK(std::filesystem::status(private_directory(shared.path).path()).permissions() ==
        std::filesystem::perms::owner_all);
  CHECK(std::filesystem::exists(in_use.path()));
  CHECK(std::filesystem::exists(foreign));
  CHECK_FALSE(std::filesystem::exists(abandoned));
}

TEST_CASE("a new file is not written through a link that has its temporary name") {
  const persistence::scratch shared;
  std::ofstream(shared.path / "other") << "kept";
  std::filesystem::create_symlink("other", shared.path / "file.unfinished");
  persistence::new_file(shared.path / "file").finish();
  CHECK(std::filesystem::file_size(shared.path / "other") == 4);
}

}  // namespace

}  // namespace troupe::backup
