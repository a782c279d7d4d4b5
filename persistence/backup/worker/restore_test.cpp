#include "persistence/backup/worker/restore_test.hpp"

#include <algorithm>

#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/repository/corrupted_files.hpp"

namespace troupe::backup {

namespace {

bool was_pruned(const store& repository, const contents& listed) try {
  const auto names = repository.file_names();
  return std::ranges::any_of(listed.bases,
                             [&](const manifest& base) { return std::ranges::count(names, base.name + ".json") == 0; });
} catch (const unreadable_file&) {
  return false;
}

}  // namespace

bool restore_test::step(task_host& host) {
  require_repository_id(host.repository(), request_.repository_id);
  if (phase_ == phase::restore) {
    restore_newest(host);
    return !outcome_ && reason_.empty();
  }
  if (phase_ == phase::check_files)
    check_files(host.repository());
  else
    record(host);
  return true;
}

void restore_test::restore_newest(task_host& host) {
  if (request_.downloads) require_disk_space(host, newest().bytes, "a restore test");
  phase_ = phase::check_files;
  try {
    // The listing may have a cached manifest, and a restore would need the stored one.
    parse_manifest(host.repository().get_text(newest().name + ".json"));
    host.require_memory_for_tree();
    restored_ = verify(host.repository(), request_.listing, newest(), no_progress, request_.digest);
    passed_ms_ = host.now_ms();
    outcome_ = catalog::outcome::passed;
    phase_ = phase::record;
  } catch (const memory_shortage& e) {
    reason_ = e.what();
  } catch (const unreadable_file& e) {
    // After a `prune` the worker lists the repository again, and repeats the test.
    if (was_pruned(host.repository(), request_.listing)) return;
    throw unreadable_file(std::string(e.what()) + "; the restore test will be repeated", e.kind());
  } catch (const std::exception& e) {  // Cap'n Proto has its own exceptions for corrupted data.
    reason_ = e.what();
    outcome_ = catalog::outcome::failed;
  }
}

void restore_test::check_files(store& repository) {
  const auto problem = mark_corrupted_files(repository, request_.listing, newest());
  if (!outcome_ && problem.empty()) {
    outcome_ = catalog::outcome::skipped;
    log(severity::warning,
        "restore test skipped: " + reason_ + ". The checksums of the backup " + newest().name +
            " and its log are correct. Raise `memory`, or run `troupe backup verify` on another machine");
    return;
  }
  if (!outcome_) reason_ = problem;
  outcome_ = catalog::outcome::failed;
  throw corrupted_file("the backup " + newest().name + " has failed its restore test: " + reason_);
}

void restore_test::record(task_host& host) {
  auto& repository = host.repository();
  const auto& all = request_.listing;
  clear_corruption_marks(repository, all, newest());
  repository.store_test_record({passed_ms_, newest().name, restored_.last});
  auto text = "the backup " + newest().name + " has passed its restore test: " + std::to_string(restored_.znodes) +
              (restored_.znodes == 1 ? " znode" : " znodes") + " as of " + persistence::zxid_text(restored_.last);
  if (request_.digest.zxid != 0)
    text += "; it matches the ensemble's digest at " + persistence::zxid_text(request_.digest.zxid);
  log(severity::info, text);
  if (!restored_.problem.empty()) log(severity::warning, restored_.problem);
  try {
    if (!restored_.problem.empty()) {
      for (const auto& base : all.bases)
        if (base.name != newest().name) mark_corrupted_files(repository, all, base);
    } else if (!all.corrupted.empty()) {
      // A failed test is followed by a new base backup, so no later test would read the files that it has marked.
      repository.forget_manifests();
      recheck_marked_files(repository, repository.list(all.series));
    }
  } catch (const unreadable_file& e) {
    log(severity::warning, std::string("earlier backups were not checked for corruption: ") + e.what());
  }
}

}  // namespace troupe::backup
