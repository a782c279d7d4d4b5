// Into which timeline a node writes, with which key, and what a restore may chain together.

#include "persistence/backup/ownership/admission.hpp"
#include "persistence/backup/operations/manual_backup.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/backup/repository/restoring.hpp"
#include "persistence/directory/small_files.hpp"
#include "tests/persistence/backup/kept_node.hpp"
#include "tests/persistence/backup/test_environment.hpp"

namespace troupe::backup {

namespace {

struct two_ensembles : kept_node {
  kept_node staging;

  /// No transaction is left that could be compared with the repository.
  two_ensembles() {
    for (int i = 0; i < 3; ++i) staging.lose_log();
  }
  void work_as_staging(store& repository) {
    driven_worker(repository, staging.data.path, settings, around).work(staging.last());
  }
};

TEST_CASE_FIXTURE(two_ensembles, "a foreign ensemble with later zxids and a trimmed log gets its own timeline") {
  SUBCASE("by the ids") {}
  SUBCASE("if the backups have no id") { std::filesystem::remove(data.path / persistence::history_file); }
  SUBCASE("if it has no id") { std::filesystem::remove(staging.data.path / persistence::history_file); }
  SUBCASE("if it was restored from other backups") {
    persistence::write_mark(staging.data.path, "elsewhere");
    persistence::write_history_file(staging.data.path, {7, {{8, 1}}});
  }
  fill_store();
  work_as_staging(kept);
  CHECK(series_of(back_up_by_hand(kept, {staging.data.path}, now_ms).name) != 0);
  CHECK(kept.list(0).last_listed() == last());
  CHECK(std::ranges::contains(heads_of(kept.list().timelines), 0U));
}

TEST_CASE_FIXTURE(two_ensembles, "a repository whose manifest is unreadable or corrupted is not empty") {
  fill_store();
  auto failing = by_commands("", "case %f in 0*.json) exit 1;; esac; ");
  CHECK_THROWS_WITH(work_as_staging(failing), doctest::Contains("the newest manifest cannot be read"));
  cut_off(kept.list().bases.back().name + ".json");
  work_as_staging(kept);
  CHECK(other_head_of(kept.list()) == "original");
}

TEST_CASE_FIXTURE(two_ensembles,
                  "of two ensembles that find a repository empty, the slower backup by hand has to be repeated") {
  test_environment env(kept, now_ms);
  manual_backup slower(env, {staging.data.path});
  fill_store();
  CHECK_THROWS_WITH(slower.execute(), doctest::Contains("another ensemble"));
}

TEST_CASE_FIXTURE(two_ensembles, "of two backups by hand that are published at once, at most one stays") {
  const auto empty = kept.list();
  const auto writer = admit(kept, empty, {}, {staging.data.path, staging.last()});
  auto base = kept.prepare_base(staging.data.path, staging.last(), now_ms, no_progress);
  kept.upload_base(base, empty, false);
  const auto first = kept.take(data.path, last(), now_ms);
  CHECK_THROWS_AS(publish(kept, base, empty, writer), repository_changed);
  CHECK(kept.list().bases.back().name == first.name);
}

TEST_CASE_FIXTURE(two_ensembles, "a worker that meets the claim of another one leaves the first timeline to it") {
  settings.renews_lease = true;
  kept.put_text(name_of(0, 0) + "_0000000000000002.claim", "claimed");
  work_as_staging(kept);
  CHECK(series_of(kept.list().bases.at(0).name) != 0);
  CHECK_FALSE(kept.has(lease_name(0)));
}

TEST_CASE_FIXTURE(two_ensembles, "log files without a base backup keep their timeline to themselves") {
  fill_store();
  kept.remove_file(kept.list().bases.back().name + ".json");
  CHECK(admit(kept, kept.list(), {}, {staging.data.path, staging.last()}).series != 0);
}

TEST_CASE_FIXTURE(kept_node, "a restore does not apply the log of another history, merged or not") {
  const auto base = kept.take(data.path, last(), now_ms);
  for (int i = 0; i < 2; ++i) {
    create();
    const auto record = node_log(data.path).record_at(last()).value();
    kept.add_log(last() - 1, {record}, {.history = {7}});
  }
  CHECK_THROWS_WITH(restore(kept, kept.list(), base, {}), doctest::Contains("another ensemble"));
  kept.merge(kept.list().log);
  CHECK_THROWS_WITH(restore(kept, kept.list(), base, {}), doctest::Contains("another ensemble"));
}

TEST_CASE_FIXTURE(kept_node, "backups go on without a gap when the history gets a new id") {
  SUBCASE("as its own child") {}
  SUBCASE("by an upgrade") { std::filesystem::remove(data.path / persistence::history_file); }
  fill_store();
  const auto identity = persistence::read_directory(data.path).history->child(7, last());
  persistence::write_history_file(data.path, identity);
  create();
  driven_worker k(kept, data.path, settings, around);
  for (int step = 0; step < 3; ++step) k.work(last());
  const auto all = kept.list();
  CHECK(all.bases.back().history == identity);
  CHECK(verify(kept, all, all.bases.front()).last == last());
}

TEST_CASE_FIXTURE(two_ensembles, "backups by hand go on after an earlier release has added one without an id") {
  remove_repository_id();
  const auto identity = kept.take(data.path, last(), now_ms).history;
  std::filesystem::remove(data.path / persistence::history_file);
  create();
  kept.take(data.path, last(), now_ms);
  persistence::write_history_file(data.path, identity);
  lose_log();
  CHECK(series_of(back_up_by_hand(kept, {data.path}, now_ms).name) == 0);
  CHECK(series_of(back_up_by_hand(kept, {staging.data.path}, now_ms).name) != 0);
}

TEST_CASE_FIXTURE(kept_node, "an outage during a restore test is not taken for corruption") {
  kept.take(data.path, last(), now_ms);
  auto failing = by_commands("", "case %f in *.backup) test -e $store/back || exit 1;; esac; ");
  driven_worker k(failing, data.path, settings, around);
  CHECK_THROWS(k.work(last()));
  CHECK(k.state().cause == problem_kind::repository_access);
  CHECK(k.state().failed_verifications == 0);
  CHECK(k.state().restorable());
  kept.put_text("back", "");
  now_ms += settings.when.check_every_ms();
  k.work(last());
  CHECK(k.state().verified_ms == now_ms);
}

TEST_CASE_FIXTURE(kept_node, "a writer needs the key of the repository, and a rotation keeps every backup restorable") {
  const std::string old_key(64, 'a');
  const std::string new_key(64, 'b');
  store with_old(directory_of(backups.path), secret(old_key));
  store with_new(directory_of(backups.path), secret(new_key));
  store with_both(directory_of(backups.path), secret(new_key + "\n" + old_key));
  const auto archive = [&](store& repository) {
    create();
    driven_worker k(repository, data.path, settings, around);
    for (int step = 0; step < 3; ++step) k.work(last());
  };
  archive(with_old);
  archive(with_old);
  CHECK_THROWS_WITH(archive(with_new), doctest::Contains("backup key mismatch"));
  CHECK_THROWS_WITH(back_up_by_hand(kept, {.data = data.path, .new_key = true}, now_ms),
                    doctest::Contains("would use no key"));
  SUBCASE("by a rotation") {
    archive(with_both);
    const auto all = kept.list();
    CHECK(verify(with_both, all, all.bases.front()).last == last());
    CHECK_THROWS_AS(verify(with_old, all, all.bases.front()), unreadable_file);
  }
  SUBCASE("unless that key is lost") { back_up_by_hand(with_new, {.data = data.path, .new_key = true}, now_ms); }
  archive(with_new);
  const auto all = kept.list();
  CHECK(verify(with_new, all, all.bases.back()).last == last());
}

}  // namespace

}  // namespace troupe::backup
