// The plans and results of `backup now`, `restore` and `recover`.

#include <fstream>
#include "persistence/backup/ensemble_restore.hpp"
#include "persistence/backup/manual_backup.hpp"
#include "persistence/backup/private_directory.hpp"
#include "persistence/backup/recovery.hpp"
#include "persistence/directory/history_file.hpp"
#include "persistence/directory/origin.hpp"
#include "persistence/log/commit_point.hpp"
#include "persistence/store/new_file.hpp"
#include "tests/persistence/backup/kept_node.hpp"

namespace troupe::backup {

namespace {

TEST_CASE_FIXTURE(kept_node, "a backup by hand of one of several voters ends at its commit point") {
  const auto checkpoint = node.state->zxid();
  const auto committed = last();
  create();
  const auto planned = [&] { return manual_backup(kept, {data.path}, now_ms).plan().committed; };
  CHECK(planned() == last());
  persistence::establish_origin(data.path, false, 0);
  CHECK(planned() == checkpoint);
  persistence::commit_point_writer point(data.path);
  point.write(make_zxid(2, 1));  // not in this log
  CHECK(planned() == checkpoint);
  point.write(committed);
  manual_backup operation(kept, {data.path}, now_ms);
  CHECK(operation.plan().logged == last());
  CHECK(operation.execute(now_ms).last == committed);
}

TEST_CASE_FIXTURE(kept_node, "a backup by hand replaces a corrupted backup of the same transaction") {
  cut_off(kept.take(data.path, last(), now_ms).name + ".backup");
  const auto again = manual_backup(kept, {data.path}, now_ms).execute(now_ms);
  CHECK(verify(kept, kept.list(), again).last == last());
}

TEST_CASE_FIXTURE(kept_node, "a backup by hand of a lagging node in a later epoch does not become the newest") {
  kept.take(data.path, last(), now_ms);
  persistence::establish_origin(data.path, false, 0);
  persistence::establish(*node.log, 2);
  CHECK_THROWS_WITH(manual_backup(kept, {data.path}, now_ms), doctest::Contains("would supersede"));
}

TEST_CASE_FIXTURE(kept_node, "a later restore has a higher epoch and another id, unless it has the same mark") {
  fill_store();
  const auto all = kept.list();
  const persistence::scratch first;
  const persistence::scratch beside;
  const persistence::scratch second;
  const auto restore_into = [&](const std::filesystem::path& directory, const std::string& mark) {
    now_ms = next_epoch_ms(now_ms);
    return ensemble_restore(kept, all, {.base = all.bases.back(), .mark = mark}, now_ms, 1).execute(directory).mark;
  };
  restore_into(beside.path, restore_into(first.path, ""));
  restore_into(second.path, "");
  const auto history = persistence::read_history_file(first.path);
  CHECK(history == persistence::read_history_file(data.path).child(history.id, last()));
  CHECK(persistence::read_history_file(beside.path) == history);
  CHECK(persistence::read_history_file(second.path).id != history.id);
  CHECK(node_log(beside.path).epoch() == node_log(first.path).epoch());
  CHECK(node_log(second.path).epoch() > node_log(first.path).epoch());
}

TEST_CASE("the first epoch is above every source whatever the clock says, and leaves zxids positive") {
  CHECK(first_epoch({{5, 9000}, {7, 0}}, 1000) == 1007);
  CHECK(first_epoch({{0x7ff00000 - 1000, 1000}}, 1000) == 0x7ff00000);
  CHECK_THROWS_WITH(first_epoch({{0x7ff00000 - 1000, 1000}}, 2000), doctest::Contains("too high"));
}

TEST_CASE_FIXTURE(kept_node, "a recovery does without a repository that it cannot use only if the operator says so") {
  const persistence::scratch survivor;
  std::filesystem::copy(data.path, survivor.path, std::filesystem::copy_options::recursive);
  const auto survived = last();
  fill_store();
  const auto all = kept.list();
  SUBCASE("a corrupted base backup") { cut_off(all.bases.back().name + ".backup"); }
  SUBCASE("a corrupted manifest") { cut_off(all.bases.back().name + ".json"); }
  SUBCASE("a lost log file") { kept.remove(all.log.front()); }
  kept.forget_manifests();
  recovery operation;
  operation.survey_data(persistence::survivors({survivor.path}));
  operation.survey_repository(kept, 0);
  const destinations in_place{{survivor.path}, true};
  CHECK_THROWS_WITH(operation.plan(recovery_choice::undecided, in_place, now_ms),
                    doctest::Contains("accept the loss with --use=data"));
  const auto plan = operation.plan(recovery_choice::data, in_place, now_ms);
  const auto repeated = operation.plan(recovery_choice::data, in_place, next_epoch_ms(now_ms));
  CHECK(repeated.founded.mark == plan.founded.mark);
  CHECK(repeated.accepted_epoch > plan.accepted_epoch);
  recovery::execute(plan, survivor.path);
  CHECK(persistence::read_history_file(survivor.path) ==
        all.bases.back().history.child(plan.founded.history.id, survived));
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
