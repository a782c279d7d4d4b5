// What goes on at a node and in its store while backups are taken and tried.

#include "persistence/backup/worker/worker.hpp"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <climits>
#include <cstdio>
#include <fstream>
#include <set>

#include "persistence/backup/repository/corrupted_files.hpp"
#include "persistence/backup/repository/pacing.hpp"
#include "persistence/backup/repository/restoring.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/directory/storage.hpp"
#include "schema/flat_message.hpp"
#include "tests/persistence/backup/kept_node.hpp"

namespace troupe::backup {
namespace {

TEST_CASE_FIXTURE(kept_node, "a base backup is whole though the node trims its log meanwhile") {
  const auto begun_at = last();
  const auto taken = kept.take(data.path, begun_at, now_ms, [&](std::uint64_t, std::uint64_t) {
    create();
    node.log->trim(last());
    node.log->write({});
  });
  CHECK(verify(kept, kept.list(), taken).last == begun_at);
}

TEST_CASE_FIXTURE(kept_node,
                  "the log is kept during a base backup, which takes its time until the ensemble is far ahead") {
  kept.take(data.path, last(), now_ms, no_progress);
  create();
  settings.hurry_after = 2;
  now_ms += settings.when.every_ms;
  record_proof();
  driven_worker k(kept, data.path, settings, around);
  std::set<pace> paces;
  around.report = [&](const archive_state&) { paces.insert(k.machine.background_pace()); };
  keep_writing();
  k.work(last());
  const auto all = kept.list();
  REQUIRE(all.bases.size() == 2);
  CHECK(all.bases.back().last < last());
  for (const auto& base : all.bases) CHECK(verify(kept, all, base).last == last());
  CHECK(paces == std::set{pace::slow, pace::hurried});
}

TEST_CASE_FIXTURE(kept_node, "a base backup is taken though the checkpoint is ahead of what the node has told") {
  create();
  const auto told = last();
  create();  // both are still in the journal
  node.state->write(node.database->take_delta());
  CHECK(kept.take(data.path, told, now_ms).last == last());
}

TEST_CASE_FIXTURE(kept_node, "files with foreign names in the backup repository are neither read nor removed") {
  kept.take(data.path, last(), now_ms);
  const std::vector<std::string> foreign{"*.backup", "$(touch x).backup", "00000000-$(touch${IFS}xy).json"};
  const std::string interrupted = "00000000-0000000000000001.backup";
  for (const auto& name : foreign) std::ofstream(backups.path / name) << "foreign";
  std::ofstream(backups.path / interrupted) << "incomplete";
  CHECK(kept.list().problems.empty());
  kept.prune({.keep = 1}, now_ms);
  for (const auto& name : foreign) CHECK(std::filesystem::exists(backups.path / name));
  CHECK_FALSE(std::filesystem::exists(backups.path / interrupted));
}

TEST_CASE_FIXTURE(kept_node, "a base backup tells the level of its rows") {
  CHECK(kept.take(data.path, last(), now_ms).level == first_level);

  capnp::MallocMessageBuilder message;
  auto transaction = message.initRoot<wire::Transaction>();
  transaction.initChanges(1)[0].setRaiseLevel(known_level);
  ++counter;
  commit(message);
  create();
  node.state->write(node.database->take_delta());
  kept.take(data.path, last(), now_ms);
  const auto all = kept.list();
  REQUIRE(all.bases.size() == 2);
  CHECK(all.bases.back().level == known_level);
  CHECK(verify(kept, all, all.bases.back()).last == last());
}

TEST_CASE_FIXTURE(kept_node, "the log is kept during the first base backup") {
  keep_writing(5);
  driven_worker(kept, data.path, settings, around).work(last());
  const auto all = kept.list();
  REQUIRE(all.bases.size() == 1);
  CHECK(all.bases[0].last < last());
  CHECK(verify(kept, all, all.bases[0]).last == last());
}

TEST_CASE_FIXTURE(kept_node,
                  "how far the log is kept is told during long work, and by whoever goes on with the store") {
  std::vector<zxid_t> told;
  around.report = [&](const archive_state& state) {
    if (state.log_end != 0) told.push_back(state.log_end);
    if (kept.list().bases.empty()) CHECK_FALSE(state.restorable());
  };
  const auto end_of_base = last();
  keep_writing(2);
  driven_worker(kept, data.path, settings, around).work(last());
  REQUIRE(told.size() > 2);
  CHECK(told.front() == end_of_base);
  CHECK(told.back() == last());

  told.clear();
  driven_worker(kept, data.path, settings, around).work(last());
  CHECK(std::set(told.begin(), told.end()) == std::set{last()});
}

TEST_CASE_FIXTURE(kept_node,
                  "the catalog lists base backups, restore tests, and a gap with the time at which it began") {
  driven_worker k(kept, data.path, settings, around);
  const auto work = [&] {
    now_ms += settings.when.log_every_ms;
    for (int step = 0; step < 4; ++step) k.work(last());
  };
  work();
  create();
  const auto end = last();
  const auto end_ms = now_ms;
  work();
  lose_log();
  work();
  const auto listed = k.state().catalog;
  REQUIRE(listed.bases.size() == 2);
  CHECK(listed.bases.back().last == last());
  REQUIRE(listed.ranges.size() == 2);
  CHECK(listed.ranges[0].last == end);
  CHECK(listed.ranges[0].last_ms == end_ms);
  CHECK(listed.ranges[0].followed_by == catalog::ending::gap);
  CHECK(listed.ranges[1].followed_by == catalog::ending::none);
  REQUIRE_FALSE(listed.tests.empty());
  CHECK(listed.tests.back() == catalog::restore_test{k.state().verified_ms, catalog::outcome::passed});
}

TEST_CASE("an archive state with a full catalog and the longest texts fits into one write to a pipe") {
  archive_state state;
  state.base_name = std::string(5'000, 'n');
  state.problem = std::string(5'000, 'p');
  for (std::int64_t i = 1; i <= 100; ++i) {
    state.catalog.bases.push_back({i, i + 1, 7});
    state.catalog.ranges.push_back({i, i + 1, i + 2, i + 3, catalog::ending::gap});
    state.catalog.add_test(i, catalog::outcome::failed);
  }
  CHECK(state.catalog.bases.size() == catalog::max_bases);
  CHECK(state.catalog.tests.back().at_ms == 100);
  const auto message = encode(work_order{1, 1, state});
  CHECK(message.size() + 4 <= PIPE_BUF);
  CHECK(decode_work_order(message).known.catalog == state.catalog);
}

TEST_CASE_FIXTURE(kept_node, "a base backup goes on when the log cannot be kept meanwhile") {
  auto picky = by_commands("case %f in *.log) exit 1;; esac; ", "");
  std::uint64_t failures = 0;
  around.report = [&](const archive_state& state) { failures = state.failures; };
  keep_writing(5);
  driven_worker(picky, data.path, settings, around).work(last());
  CHECK(failures > 0);
  CHECK(kept.list().bases.size() == 1);
}

TEST_CASE_FIXTURE(kept_node, "a gap that the base backup under way closes is warned of, and brings no other") {
  fill_store();
  const auto kept_before = last();
  create();
  now_ms += settings.when.every_ms;
  record_proof();
  std::string told;
  around.log = [&](const notice& line) { told += line.text + "\n"; };
  around.pause = [this, base_end = last()](workload load) {
    if (load != workload::paced) return;
    node.log->trim(base_end);
    node.log->write({});
  };
  keep_writing(1);
  driven_worker worker(kept, data.path, settings, around);
  worker.work(last());
  CHECK(persistence::has(told, "gap in the log archive: transactions after " + persistence::zxid_text(kept_before)));
  CHECK_FALSE(worker.now().base_wanted);
  CHECK(worker.now().archived == last());
}

struct node_with_gap_warnings : kept_node {
  int gap_warnings = 0;

  node_with_gap_warnings() {
    around.log = [this](const notice& line) { gap_warnings += line.text.starts_with("gap in the log") ? 1 : 0; };
  }

  void catch_up(driven_worker& worker) {
    for (int round = 0; round < 5; ++round) {
      now_ms += settings.when.check_every_ms();
      worker.work(last());
    }
    CHECK(worker.state().archived == last());
  }
};

TEST_CASE_FIXTURE(node_with_gap_warnings, "the backlog is archived although base backups have overtaken it") {
  fill_store();
  driven_worker first(kept, data.path, settings, around);
  first.work(last());
  for (int i = 0; i < 2; ++i) {
    create();
    create();
    node.state->write(node.database->take_delta());
    kept.take(data.path, last(), now_ms);
  }
  create();
  driven_worker next(kept, data.path, settings, around, first.state());
  int gaps = 0;
  SUBCASE("by the same worker") { catch_up(first); }
  SUBCASE("by the next worker") { catch_up(next); }
  SUBCASE("after a stopping node has archived only its last transactions") {
    auto unchecked = first.state();
    unchecked.checked_ms = 0;  // Only a listing shows the node those backups.
    driven_worker stopping(kept, data.path, settings, around, unchecked);
    stopping.order.node_stopped = true;
    stopping.work(last());
    REQUIRE(stopping.state().archived == last());
    REQUIRE(coverage_of(kept.list()).gaps.size() == 2);
    catch_up(next);
  }
  SUBCASE("as far as the node still has it") {
    node.log->trim(kept.list().bases.at(1).last);
    while (node.log->trim_pending()) node.log->write({});
    gaps = 1;
    catch_up(next);
  }
  const auto all = kept.list();
  REQUIRE(all.bases.size() == 3);
  CHECK(gap_warnings == gaps);
  CHECK(std::ssize(coverage_of(all).gaps) == gaps);
  CHECK(verify(kept, all, all.bases[gaps == 0 ? 0 : 1]).last == last());
}

TEST_CASE_FIXTURE(node_with_gap_warnings, "a log that is trimmed before the first base backup leaves no gap") {
  const auto ordered_at = last();
  lose_log();
  SUBCASE("if the worker notices during the backup") { keep_writing(1); }
  SUBCASE("if the worker notices afterwards") {}
  driven_worker worker(kept, data.path, settings, around);
  worker.work(ordered_at);
  worker.work(last());
  catch_up(worker);
  CHECK(gap_warnings == 0);
  CHECK(kept.list().bases.size() == 1);
}

TEST_CASE_FIXTURE(node_with_gap_warnings,
                  "a log that is trimmed beyond the first base backup in progress leaves a gap") {
  around.committed = [this, base_end = last()] {
    if (last() == base_end) lose_log();
    return last();
  };
  driven_worker worker(kept, data.path, settings, around);
  catch_up(worker);
  CHECK(gap_warnings == 1);
  CHECK(worker.state().gaps == 1);
}

TEST_CASE_FIXTURE(kept_node, "a trial rests behind each part of a backup, however small its file is") {
  driven_worker(kept, data.path, settings, around).work(last());
  int rests = 0;
  around.pause = [&](workload load) { rests += load == workload::builds_tree ? 1 : 0; };
  driven_worker(kept, data.path, settings, around).work(last());
  REQUIRE(kept.last_test_record().has_value());
  CHECK(rests >= 10);
}

TEST_CASE_FIXTURE(kept_node, "the log is read and written in steps, and the node goes first between them") {
  fill_store();
  constexpr int records = 5;  // each is more than a step
  for (int i = 0; i < records; ++i) create();
  int given_way = 0;
  around.pause = [&](workload) { ++given_way; };
  driven_worker(kept, data.path, settings, around).work(last());
  const auto all = kept.list();
  CHECK(verify(kept, all, all.bases.back()).last == last());
  CHECK(given_way >= 2 * records);
}

TEST_CASE_FIXTURE(kept_node, "a backup that fails its trial is followed by a new one, which is tried") {
  const auto spoilt = kept.take(data.path, last(), now_ms);
  cut_off(spoilt.name + ".backup");
  driven_worker k(kept, data.path, settings, around);
  now_ms += 1;
  CHECK_THROWS_AS(k.work(last()), persistence::storage_error);
  create();
  node.state->write(node.database->take_delta());
  for (int i = 0; i < 3; ++i) {
    now_ms += 1;
    k.work(last());
  }
  REQUIRE(kept.last_test_record().has_value());
  CHECK(kept.last_test_record()->name != spoilt.name);
}

TEST_CASE_FIXTURE(kept_node, "base backups that close gaps in the log do not drive out those of the periods before") {
  settings.keep = 3;
  settings.when.verify_every_ms = std::numeric_limits<std::int64_t>::max();
  std::vector<std::string> said;
  around.log = [&](const notice& line) { said.push_back(line.text); };
  driven_worker k(kept, data.path, settings, around);
  std::vector<zxid_t> taken;
  for (int period = 0; period < 4; ++period) {
    now_ms += settings.when.every_ms;
    create();
    k.work(last());
    taken.push_back(last());
  }
  REQUIRE(kept.list().bases.size() == 3);
  for (int gap = 0; gap < 5; ++gap) {
    now_ms += settings.when.log_every_ms;
    lose_log();
    k.work(last());  // finds the gap
    k.work(last());
    taken.push_back(last());
  }
  std::vector<zxid_t> left;
  for (const auto& m : kept.list().bases) left.push_back(m.last);
  CHECK(left == std::vector{taken[1], taken[2], taken[3], taken[6], taken[7], taken[8]});
  CHECK(std::ranges::count_if(said, [](const auto& line) { return line.starts_with("gap in the log archive"); }) == 5);
}

TEST_CASE_FIXTURE(kept_node, "a piece of the log that cannot be fetched now stays in the store") {
  fill_store();
  auto shaky = by_commands("", "case %f in *.log) exit 1;; esac; ");
  CHECK_THROWS_AS(driven_worker(shaky, data.path, settings, around).work(last()), persistence::storage_error);
  CHECK(kept.list().log.size() == 2);
}

TEST_CASE_FIXTURE(kept_node, "a merged piece that was cut off is removed, though the log has gone on behind it") {
  fill_store();
  const auto parts = kept.list().log;
  const log_piece merged{parts.front().after, parts.back().last};
  create();
  driven_worker(kept, data.path, settings, around).work(last());
  std::ofstream(backups.path / merged.name()) << "half";
  driven_worker(kept, data.path, settings, around).work(last());
  const auto all = kept.list();
  CHECK(verify(kept, all, all.bases[0]).last == last());
}

TEST_CASE_FIXTURE(kept_node, "an ensemble does not go on in the backups of another one of its name, also without ids") {
  std::filesystem::remove(data.path / persistence::history_file);
  fill_store();
  const auto end = last();
  kept_node other;
  driven_worker k(kept, other.data.path, settings, around);
  k.work(other.last());  // it may only lag
  now_ms += 60'000;
  k.work(other.last());
  CHECK(persistence::has(k.state().problem, "is a clone or was rolled back"));
  while (other.last() <= end) other.create();
  k.work(other.last());
  CHECK(k.state().other_head == "original");
  CHECK(kept.list(0).last_listed() == end);
}

TEST_CASE_FIXTURE(kept_node, "a gap that stays open for lack of disk space is not a failed restore test") {
  fill_store();
  driven_worker k(kept, data.path, settings, around);
  k.work(last());
  lose_log();
  now_ms += settings.when.log_every_ms;
  k.work(last());  // finds the gap
  // The archive goes on after the gap, while the base backup that would close it fails.
  const auto after_gap = last();
  create();
  std::vector<log_record> records;
  node_log(data.path).read(after_gap, last(), [&](const log_record& record) {
    records.push_back(record);
    return true;
  });
  kept.add_log(after_gap, records, node_log(data.path).lineage_at(last()), 0, kept.list().series);
  const auto spare_bytes = std::exchange(around.spare_disk_bytes, 0);
  for (int attempt = 0; attempt < 2; ++attempt)
    CHECK_THROWS_WITH(k.work(last()), doctest::Contains("not enough disk space"));
  CHECK(k.state().gaps == 1);
  CHECK(k.state().failed_verifications == 0);
  CHECK(k.state().cause == problem_kind::disk_space);
  around.spare_disk_bytes = spare_bytes;
  k.work(last());
  CHECK(k.state().archived == last());
}

TEST_CASE_FIXTURE(kept_node, "a lost log file is reported at the next listing, and a base backup closes the gap") {
  fill_store();
  std::string failure;
  around.report = [&](const archive_state& state) { failure = state.problem; };
  driven_worker k(kept, data.path, settings, around);
  k.work(last());
  const auto lost = kept.list().log.front();
  kept.remove(lost);
  now_ms += settings.when.check_every_ms();
  k.work(last());
  CHECK(persistence::has(failure, persistence::zxid_text(lost.after) + " up to " + persistence::zxid_text(lost.last)));
  CHECK(k.state().failed_verifications == 1);
  CHECK(k.state().archived == last());
  k.work(last());
  CHECK(k.state().failed_verifications == 0);
}

TEST_CASE_FIXTURE(kept_node, "a worker that takes over reports a gap after a corrupted base backup") {
  fill_store();
  const auto earlier = kept.list();
  cut_off(earlier.bases.at(0).file_name());
  kept.mark_corrupted(earlier.bases.at(0).file_name(), true);
  kept.remove(earlier.log.at(0));
  std::optional<archive_state> first_listed;
  around.report = [&](const archive_state& state) {
    if (!first_listed && state.restorable()) first_listed = state;
  };
  driven_worker k(kept, data.path, settings, around);
  k.work(last());
  REQUIRE(first_listed);
  CHECK(first_listed->base_name == earlier.bases.at(0).name);
  CHECK(first_listed->failed_verifications == 1);
  CHECK(k.state().archived == last());
}

TEST_CASE_FIXTURE(kept_node, "merging does not hide a lost log file") {
  fill_store();
  settings.pieces_to_merge = 3;
  driven_worker k(kept, data.path, settings, around);
  log_piece lost;
  for (int i = 0; i < 3; ++i) {
    now_ms += settings.when.log_every_ms;
    create();
    k.work(last());
    if (i == 1) kept.remove(lost = {last() - 1, last()});
  }
  const auto all = kept.list();
  CHECK(all.end_of(all.bases.back()) == lost.after);
}

TEST_CASE_FIXTURE(kept_node, "a corrupted base backup is replaced although nobody has written since") {
  const auto spoilt = kept.take(data.path, last(), now_ms);
  cut_off(spoilt.name + ".backup");
  driven_worker k(kept, data.path, settings, around);
  CHECK_THROWS_AS(k.work(last()), persistence::storage_error);
  CHECK_FALSE(k.state().restorable());
  k.work(last());
  k.work(last());
  CHECK(k.state().restorable());
  CHECK(k.state().verified_ms == now_ms);
}

// Seed 7101860 of release fd93213.
TEST_CASE_FIXTURE(kept_node, "a corrupted base backup is replaced although a faster clock has dated it") {
  settings.when.verify_every_ms = settings.when.every_ms / 4;
  cut_off(kept.take(data.path, last(), now_ms + 100 * settings.when.every_ms).name + ".backup");
  archive_state known;
  known.failed_verifications = 1;  // The immediate replacement has been lost.
  driven_worker k(kept, data.path, settings, around, known);
  for (int test = 0; test < 4; ++test) {
    CHECK_THROWS_WITH(k.work(last()), doctest::Contains("has failed its restore test"));
    now_ms += settings.when.verify_every_ms;
  }
  k.work(last());
  k.work(last());
  CHECK(k.state().verified_ms == now_ms);
}

TEST_CASE_FIXTURE(kept_node, "an empty directory in the place of the known repository is refused") {
  driven_worker first(kept, data.path, settings, around);
  first.work(last());
  persistence::scratch mount_point;
  store empty{directory_of(mount_point.path), {}};
  const auto take_over = [&](store& repository) {
    driven_worker next(repository, data.path, settings, around, first.state());
    next.work(last());
    return next.state();
  };
  CHECK_THROWS_WITH(take_over(empty), doctest::Contains("is missing"));
  CHECK(std::filesystem::is_empty(mount_point.path));

  SUBCASE("unless the operator has started a new one there") {
    write_repository_id(empty, 7);
    CHECK(take_over(empty).repository_id == 7);
  }
  SUBCASE("also if the configuration names another location") {
    ++settings.location;
    CHECK_THROWS_WITH(take_over(empty), doctest::Contains("troupe backup init"));
    CHECK(std::filesystem::is_empty(mount_point.path));
  }
  SUBCASE("while a repository that has lost only its id gets it back") {
    remove_repository_id();
    take_over(kept);
    CHECK(read_repository_id(kept) == first.state().repository_id);
  }
}

TEST_CASE_FIXTURE(kept_node,
                  "a worker goes on without a failure when a second worker has given the repository another id") {
  kept.take(data.path, last(), now_ms);
  record_proof();
  settings.renews_lease = true;
  driven_worker first(kept, data.path, settings, around);
  first.work(last());
  write_repository_id(kept, 7);
  create();
  now_ms += lease_renewal_interval_ms(settings.when.log_every_ms);
  first.work(last());
  CHECK(kept.list().log.empty());  // Nothing is written before the new admission.
  first.work(last());
  CHECK(first.state().repository_id == 7);
  CHECK(first.state().archived == last());
  CHECK(first.state().failures == 0);
}

TEST_CASE_FIXTURE(kept_node, "a restore test that runs out of memory is given up, and only checks the files") {
  const auto base = kept.take(data.path, last(), now_ms);
  around.pause = [](workload load) {
    if (load == workload::builds_tree) throw memory_shortage("no memory");
  };
  driven_worker k(kept, data.path, settings, around);
  SUBCASE("which are intact") {
    k.work(last());
    CHECK(k.state().verify_skipped);
    CHECK(k.state().verified_ms == 0);
    CHECK(k.state().restorable());
    CHECK(next_step(settings.when, k.now()) == step::nothing);
  }
  SUBCASE("which are corrupted") {
    std::fstream(backups.path / (base.name + ".backup"), std::ios::in | std::ios::out).seekp(30) << "corrupted";
    CHECK_THROWS_WITH(k.work(last()), doctest::Contains("checksum"));
  }
}

TEST_CASE_FIXTURE(kept_node, "a restore test that has killed its worker is not repeated at once by the next") {
  kept.take(data.path, last(), now_ms);
  archive_state at_death;
  around.report = [&](const archive_state& state) {
    if (state.busy) at_death = state;
  };
  driven_worker(kept, data.path, settings, around).work(last());
  std::filesystem::remove(backups.path / "proof.json");
  driven_worker(kept, data.path, settings, around, at_death).work(last());
  CHECK_FALSE(kept.last_test_record().has_value());
}

TEST_CASE_FIXTURE(kept_node,
                  "a restored ensemble starts a timeline, and the one before it becomes a head again if it grows") {
  fill_store();
  kept_node restored;
  while (restored.last() <= last()) restored.create();
  persistence::write_mark(restored.data.path, "1a2b3c4d");
  persistence::write_history_file(restored.data.path, kept.list().bases.back().history.child(7, last()));

  now_ms += 1;
  driven_worker k(kept, restored.data.path, settings, around);
  k.work(restored.last());
  CHECK(k.state().archived == restored.last());
  CHECK(k.state().verified_ms == 0);
  CHECK(kept.list().bases.back().timeline == "1a2b3c4d");
  CHECK(k.state().other_head.empty());

  create();
  driven_worker replaced(kept, data.path, settings, around);
  replaced.work(last());
  CHECK(replaced.state().other_head.starts_with("t8001"));
  CHECK(heads_of(kept.list().timelines).size() == 2);
}

TEST_CASE_FIXTURE(kept_node, "a backup that is killed as it reads does not keep the node from using its pages again") {
  const pid_t reader = ::fork();
  if (reader == 0) kept.take(data.path, last(), now_ms, [](std::uint64_t, std::uint64_t) { ::_exit(0); });
  REQUIRE(::waitpid(reader, nullptr, 0) == reader);
  const auto write_checkpoints = [&] {
    for (int i = 0; i < 20; ++i) {
      auto nothing_new = node.database->take_delta();
      nothing_new.zxid = make_zxid(1, ++counter);
      node.state->write(nothing_new);
    }
    return node.state->size_bytes();
  };
  const auto settled = write_checkpoints();
  CHECK(write_checkpoints() == settled);
}

TEST_CASE_FIXTURE(kept_node, "a restore test compares with the digest of the running ensemble") {
  kept.take(data.path, last(), now_ms);
  create();
  driven_worker k(kept, data.path, settings, around);
  k.order.digest = {last(), node.database->sum()};
  create();
  SUBCASE("which is equal") {
    k.work(last());
    k.work(last());
    CHECK(k.state().verified_ms == now_ms);
  }
  SUBCASE("which differs") {
    ++k.order.digest.sum;
    k.work(last());
    CHECK_THROWS_WITH(k.work(last()), doctest::Contains("differs from the running ensemble's digest"));
    CHECK_FALSE(k.state().restorable());
  }
}

TEST_CASE_FIXTURE(kept_node,
                  "the moments that need a corrupted file are no longer listed, and its mark is pruned with it") {
  fill_store();
  const auto file = kept.list().log.front();
  cut_off(file.name());
  node.state->write(node.database->take_delta());
  now_ms += settings.when.verify_every_ms;
  driven_worker k(kept, data.path, settings, around);
  CHECK_THROWS(k.work(last()));
  k.work(last());
  CHECK(k.state().gaps == 1);
  CHECK(k.state().catalog.ranges.at(0).last == file.after);
  CHECK(intact_coverage_of(kept.list()).ranges.at(0).last == file.after);
  kept.prune({.keep = 1}, now_ms);
  CHECK(kept.list().corrupted.empty());
}

TEST_CASE_FIXTURE(kept_node, "a restore test removes the marks of intact files before the newest base backup") {
  fill_store();
  const auto earlier = kept.list();
  for (int i = 0; i < 2; ++i) {
    create();
    node.state->write(node.database->take_delta());
    kept.take(data.path, last(), now_ms);
  }
  kept.mark_corrupted(earlier.bases.at(0).file_name(), true);
  for (const auto& file : earlier.log) kept.mark_corrupted(file.name(), true);
  cut_off(earlier.log.at(0).name());
  now_ms += settings.when.verify_every_ms;
  driven_worker k(kept, data.path, settings, around);
  k.work(last());
  REQUIRE(k.state().verified_ms == now_ms);
  CHECK(kept.list().corrupted == std::set{earlier.log.at(0).name()});
}

TEST_CASE_FIXTURE(kept_node, "a corrupted base backup does not count for retention") {
  fill_store();
  kept.mark_corrupted(kept.take(data.path, last(), now_ms).file_name(), true);
  CHECK(kept.prune({.keep = 1}, now_ms).empty());
  CHECK(kept.list().log.size() == 2);
  create();
  kept.take(data.path, last(), now_ms);
  CHECK(kept.prune({.keep = 1}, now_ms).size() == 2);
}

TEST_CASE_FIXTURE(kept_node, "the reported problem has neither the login nor the path of a URL") {
  auto failing = by_commands("echo 'GET http://user:secret@localhost:1/secret?secret: refused' >&2; exit 1; ", "");
  driven_worker k(failing, data.path, settings, around);
  CHECK_THROWS(k.work(last()));
  CHECK(k.state().problem.ends_with("GET http://localhost:1: refused"));
}

TEST_CASE_FIXTURE(kept_node, "without spare disk space the log is archived but not merged, and the disk is blamed") {
  fill_store();
  settings.pieces_to_merge = 2;
  around.spare_disk_bytes = 0;
  driven_worker k(kept, data.path, settings, around);
  for (int i = 0; i < 2; ++i) {
    now_ms += settings.when.log_every_ms;
    create();
    k.work(last());
  }
  CHECK(kept.list().log.size() == 4);
  now_ms += settings.when.every_ms;
  record_proof();
  CHECK_THROWS(k.work(last()));
  CHECK(k.state().cause == problem_kind::disk_space);
  CHECK(k.state().restorable());
}

TEST_CASE_FIXTURE(kept_node, "a merged log file has a limited size") {
  fill_store();
  settings.merged_bytes = 150'000;
  driven_worker k(kept, data.path, settings, around);
  for (int i = 0; i < 6; ++i) {
    now_ms += settings.when.log_every_ms;
    create();
    k.work(last());
  }
  CHECK(kept.list().log.size() == 2 + 3);
}

struct observed_target : target {
  std::unique_ptr<target> below;
  std::function<void()> before_request;

  observed_target(std::unique_ptr<target> observed, std::function<void()> observer)
      : below(std::move(observed)), before_request(std::move(observer)) {}
  target& request() const {
    before_request();
    return *below;
  }
  const std::filesystem::path& scratch() const override { return below->scratch(); }
  std::string place(const std::string& name) const override { return name; }
  void put(const std::filesystem::path& made, const std::string& name) override { request().put(made, name); }
  fetched get(const std::string& name) const override { return request().get(name); }
  std::vector<std::string> list() const override { return request().list(); }
  void remove(const std::string& name) override { request().remove(name); }
};

/// Reports success for each upload, but stores only a half of the files whose names end in `suffix`.
struct truncating_target : observed_target {
  const std::string& suffix;

  truncating_target(std::unique_ptr<target> observed, const std::string& truncated)
      : observed_target(std::move(observed), [] {}), suffix(truncated) {}
  void put(const std::filesystem::path& made, const std::string& name) override {
    if (name.ends_with(suffix)) std::filesystem::resize_file(made, std::filesystem::file_size(made) / 2);
    below->put(made, name);
  }
};

TEST_CASE_FIXTURE(kept_node, "an upload counts only if it can be read back") {
  std::string suffix = ".backup";
  store repository{std::make_unique<truncating_target>(directory_of(backups.path), suffix), {}};
  const doctest::Contains refusal("`put` has reported success");
  CHECK_THROWS_WITH(repository.take(data.path, last(), now_ms), refusal);
  CHECK(kept.list().bases.empty());

  suffix = "nothing";
  const auto base = repository.take(data.path, last(), now_ms);
  record_proof();
  driven_worker k(repository, data.path, settings, around);
  const auto archive_next = [&] {
    create();
    now_ms += settings.when.log_every_ms;
    k.work(last());
  };
  archive_next();
  archive_next();
  const auto archived = last();
  REQUIRE(k.state().archived == archived);
  suffix = ".log";
  SUBCASE("a new log file") { CHECK_THROWS_WITH(archive_next(), refusal); }
  SUBCASE("a merged log file") {
    const auto files = pieces_after(base.last, kept.list().log);
    REQUIRE(files.size() == 2);
    CHECK_THROWS_WITH(repository.merge(files), refusal);
  }
  CHECK(k.state().archived == archived);
  CHECK(verify(kept, kept.list(), base).last == archived);
}

/// Swaps the repository with an empty directory, as a mount or an unmount does.
struct mounted_repository : kept_node {
  persistence::scratch hidden;
  archive_state known;

  mounted_repository() {
    driven_worker first(kept, data.path, settings, around);
    first.work(last());
    known = first.state();
  }
  void toggle_mount() {
    REQUIRE(renameat2(AT_FDCWD, backups.path.c_str(), AT_FDCWD, hidden.path.c_str(), RENAME_EXCHANGE) == 0);
  }
  store toggled_before_request(int number) {
    const auto count_down = [this, number]() mutable {
      if (--number == 0) toggle_mount();
    };
    return {std::make_unique<observed_target>(directory_of(backups.path), count_down), {}};
  }
};

TEST_CASE_FIXTURE(mounted_repository,
                  "nothing is written to a mount point that loses its mount during a listing check") {
  // The requests are the listing, the manifest, the search for the id, and the id.
  for (const int request : {1, 2, 3, 4}) {
    CAPTURE(request);
    auto repository = toggled_before_request(request);
    driven_worker next(repository, data.path, settings, around, known);
    CHECK_THROWS_AS(next.work(last()), persistence::storage_error);
    REQUIRE(std::filesystem::is_empty(backups.path));
    toggle_mount();
  }
}

TEST_CASE_FIXTURE(mounted_repository, "a repository that is mounted during a listing check has not lost its files") {
  toggle_mount();
  auto repository = toggled_before_request(2);
  driven_worker next(repository, data.path, settings, around, known);
  next.work(last());
  CHECK(next.state().failures == 0);
  CHECK(next.state().base_name == known.base_name);
}

TEST_CASE_FIXTURE(kept_node, "an idle ensemble keeps its lease with fewer than 2,300 requests a day") {
  constexpr std::int64_t day_ms = 86'400'000;
  int requests = 0;
  store counted{std::make_unique<observed_target>(directory_of(backups.path), [&] { ++requests; }), {}};
  settings = {.when = {.every_ms = day_ms, .log_every_ms = 5000, .verify_every_ms = day_ms}};
  driven_worker k(counted, data.path, settings, around);
  for (const auto end_ms = now_ms + 2 * settings.idle_after_ms; now_ms < end_ms; now_ms += 5000) k.work(last());
  requests = 0;
  for (const auto end_ms = now_ms + day_ms; now_ms < end_ms; now_ms += 10'000) {
    REQUIRE(read_lease_term(kept, {}).expires_ms > now_ms);
    k.work(last());
  }
  MESSAGE(requests, " requests");
  CHECK(requests < 2300);
}

}  // namespace
}  // namespace troupe::backup
