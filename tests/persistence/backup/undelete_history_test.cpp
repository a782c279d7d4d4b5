#include "persistence/backup/operations/undelete_history.hpp"

#include <doctest/doctest.h>

#include "tests/persistence/backup/kept_node.hpp"
#include "tests/persistence/backup/test_environment.hpp"

namespace troupe::backup {
namespace {

/// The deletion of /1 is in the node's log, but not yet in the repository.
struct node_after_deletion : kept_node, running_ensemble {
  test_environment env{kept, now_ms};
  undelete_request request;

  node_after_deletion() {
    fill_store();
    request.path = "/1";
    request.wait_ms = 5'000;
    capnp::MallocMessageBuilder message;
    auto transaction = message.initRoot<wire::Transaction>();
    transaction.setTimeMs(now_ms);
    transaction.setSession(7);
    auto change = transaction.initChanges(1)[0];
    change.setPath("/1");
    change.setDelete();
    ++counter;
    commit(message);
  }
  zxid_t committed_zxid() override { return last(); }
  own_transaction log_own_transaction() override { return {7, last(), last()}; }
  void idle_ms(std::int64_t duration) override { env.sleep_ms(duration); }
  std::int64_t monotonic_ms() override { return now_ms; }

  void archive() { driven_worker(kept, data.path, settings, around).work(last()); }
  undelete_plan plan() {
    undelete_history history(env, request);
    history.catch_up(*this);
    return history.plan();
  }
};

TEST_CASE_FIXTURE(node_after_deletion, "undelete needs a node's log for a deletion that is not archived") {
  CHECK_THROWS_AS(plan(), archive_gap);
  request.data = data.path;
  const auto found = plan();
  CHECK(found.undone.value().first.zxid == last());
  CHECK(found.earlier->tree().zxid() == last() - 1);
}

TEST_CASE_FIXTURE(node_after_deletion, "undelete waits for the archive, and reports an owner that it cannot confirm") {
  env.while_sleeping = [&] { archive(); };
  CHECK(plan().undone.value().first.zxid == last());
  CHECK(env.warnings.find("cannot confirm") != std::string::npos);
}

TEST_CASE_FIXTURE(node_after_deletion, "undelete refuses a gap that may hide a later deletion") {
  archive();
  const auto deleted = last();
  SUBCASE("a minute later") { now_ms += 60'000; }
  SUBCASE("after the clock was set back") { now_ms -= 3'600'000; }
  lose_log();
  kept.take(data.path, last(), now_ms);
  CHECK_THROWS_AS(plan(), archive_gap);
  request.when.allow_gap = true;
  CHECK(plan().undone.value().first.zxid == deleted);
  CHECK(env.warnings.find("may lie in the gap") != std::string::npos);
}

TEST_CASE_FIXTURE(node_after_deletion,
                  "undelete refuses if a recovery has kept transactions that were never archived") {
  archive();
  const auto deleted = last();
  lose_log();
  auto recovered = kept.take(data.path, last(), now_ms);
  recovered.timeline = "recovered";
  recovered.history = recovered.history.child(9, deleted + 1);
  kept.put_text(recovered.name + ".json", to_json(recovered));
  kept.forget_manifests();
  CHECK_THROWS_WITH(plan(), doctest::Contains("lacks transactions in between"));
  request.when.allow_gap = true;
  CHECK(plan().undone.value().first.zxid == deleted);
}

TEST_CASE_FIXTURE(node_after_deletion, "undelete does without a corrupted log file that a base backup has replaced") {
  const auto corrupted = kept.list().log.front().name();
  archive();
  kept.take(data.path, last(), now_ms);
  cut_off(corrupted);
  kept.mark_corrupted(corrupted, true);
  CHECK(plan().undone.value().first.zxid == last());
}

TEST_CASE_FIXTURE(node_after_deletion, "a copy does not end early because a corrupted log file was written again") {
  request.copies = true;
  request.when.time_ms = now_ms;
  const auto name = kept.list().log.back().name();
  const persistence::scratch intact;
  std::filesystem::copy_file(backups.path / name, intact.path / name);
  cut_off(name);
  undelete_history history(env, request);
  history.catch_up(*this);
  std::filesystem::copy_file(intact.path / name, backups.path / name,
                             std::filesystem::copy_options::overwrite_existing);
  CHECK_THROWS_WITH(history.plan(), doctest::Contains("run the command again"));

  request.data = data.path;
  CHECK(plan().point.zxid == last());
}

TEST_CASE_FIXTURE(node_after_deletion, "undelete reads a later backup of a node with an earlier checkpoint") {
  const auto deleted = last();
  const auto earlier = kept.list();
  std::filesystem::remove(backups.path / (earlier.bases.front().name + ".json"));
  for (const auto& file : earlier.log) kept.remove(file);
  kept.forget_manifests();
  const persistence::scratch other_node;
  std::filesystem::copy(data.path / "state", other_node.path / "state");
  node.state->write(node.database->take_delta());
  kept.take(data.path, last(), now_ms);
  record_proof();
  now_ms += settings.when.log_every_ms;
  create();
  archive();
  for (const auto& entry : std::filesystem::directory_iterator(data.path))
    if (entry.path().filename() != "state")
      std::filesystem::copy(entry, other_node.path / entry.path().filename(), std::filesystem::copy_options::recursive);
  REQUIRE(kept.take(other_node.path, last(), now_ms).checkpoint < deleted);
  CHECK(plan().undone.value().first.zxid == deleted);
}

TEST_CASE_FIXTURE(node_after_deletion, "undelete refuses a repository that is ahead of the ensemble") {
  counter = 1;
  CHECK_THROWS_WITH(plan(), doctest::Contains("another ensemble or timeline"));
}

}  // namespace
}  // namespace troupe::backup
