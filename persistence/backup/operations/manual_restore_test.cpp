#include "persistence/backup/operations/manual_restore_test.hpp"

#include <algorithm>

#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/backup/repository/corrupted_files.hpp"
#include "persistence/backup/repository/test_findings.hpp"

namespace troupe::backup {

namespace {

/// Otherwise the ensemble would report healthy backups until its next scheduled restore test.
void request_restore_test(environment& env) {
  try {
    auto last_test = env.repository().last_test_record();
    if (!last_test) return;  // a test is due anyway
    last_test->failed_ms = env.now_ms();
    env.repository().store_test_record(*last_test);
  } catch (const persistence::storage_error& e) {
    env.warn(std::string("the failure is not recorded in the repository: ") + e.what());
  }
}

void record_corruption(environment& env, const manifest& base, test_findings& findings) {
  try {
    // The worker may have merged log files while the tests were running.
    const auto all = env.repository().list_readable().seen_from(base.name);
    mark_corrupted_files(env.repository(), all, base, findings);
  } catch (const persistence::storage_error& e) {
    env.warn(std::string("the corrupted files are not marked in the repository: ") + e.what());
  }
}

/// Unlike a restore, a test must not pass over a backup that is marked as corrupted.
manifest base_to_test(contents all, const std::string& name) {
  all.corrupted.clear();
  return choose_base(all, name, {});
}

/// Throws archive_gap if files are missing from the log of `base`, and warns of other gaps.
void judge_gaps(environment& env, const contents& all, const manifest& base, zxid_t known_archived,
                test_findings& findings) {
  const auto end = all.end_of(base);
  for (const auto& gap : coverage_of(all, known_archived).gaps) {
    if (!gap.cuts_off_log() && (gap.new_timeline || all.log.empty())) continue;
    // If the repository once reached further than its last range, a base backup is lost and not merely still to come.
    const bool awaits_base = gap.resumes == 0 && gap.skips_to_later_timeline() && known_archived <= gap.after;
    if (gap.new_timeline || awaits_base) {
      if (gap.after == end)
        env.warn("the log files after " + persistence::zxid_text(gap.until) +
                 " are of a restored or recovered ensemble, and no base backup leads to them" +
                 (awaits_base ? "; until it has one, a restore needs --allow-gap. Run `troupe backup now`" : ""));
      continue;
    }
    if (gap.after == end && gap.cuts_off_log()) {
      record_corruption(env, base, findings);  // The moments before the gap stay listed.
      throw archive_gap(gap.text() + "; put the missing files back, or take a new base backup");
    }
    env.warn(gap.text());
  }
}

/// Without the log files beyond the end of `base`, which judge_gaps has dealt with.
contents up_to_end_of(const manifest& base, contents all) {
  const auto end = all.end_of(base);
  std::erase_if(all.log, [&](const log_piece& file) { return file.after > end; });
  return all;
}

tested_backup test_backup(environment& env, const contents& current, zxid_t known_archived, const std::string& name,
                          test_findings& findings, const progress& told, const std::function<bool()>& was_cancelled) {
  const auto all = name.empty() ? current : current.seen_from(name);
  const bool is_current = all.series == current.series;
  const auto base = base_to_test(all, name);
  judge_gaps(env, all, base, is_current ? known_archived : 0, findings);
  const bool is_newest = is_current && base.name == all.bases.back().name;
  verdict found;
  try {
    found = verify(env.repository(), up_to_end_of(base, all), base, findings, told);
  } catch (const std::exception& e) {
    if (dynamic_cast<const corrupted_file*>(&e) != nullptr && !was_cancelled()) record_corruption(env, base, findings);
    if (is_newest && !was_cancelled()) request_restore_test(env);
    throw;
  }
  if (!found.problem.empty()) env.warn(found.problem);
  try {
    clear_corruption_marks(env.repository(), all, base);
    if (is_newest) env.repository().store_test_record({env.now_ms(), base.name, found.last});
  } catch (const persistence::storage_error& e) {
    env.warn(std::string("the restore test is not recorded in the repository: ") + e.what());
  }
  return {base.name, found};
}

bool has_base(const contents& all, const manifest& base) {
  return std::ranges::count(all.every_base(), base.name, &manifest::name) != 0;
}

/// Drops the base backups that have been pruned since the listing, and updates the marks. Returns the number of dropped backups.
/// The log stays as it was listed, because the findings of earlier tests hold only for that log.
std::size_t refresh(store& repository, contents& all) {
  all.corrupted = repository.list_readable().corrupted;
  const auto names = repository.file_names();
  const std::set<std::string> listed(names.begin(), names.end());
  const auto is_pruned = [&](const manifest& base) { return !listed.contains(base.name + ".json"); };
  return std::erase_if(all.bases, is_pruned) + std::erase_if(all.other_bases, is_pruned);
}

}  // namespace

tested_backup run_restore_test(environment& env, const std::filesystem::path& data, const std::string& name,
                               const progress& told, const std::function<bool()>& was_cancelled) {
  const auto known_archived = known_archived_zxid(env, data);
  test_findings findings;
  const auto all = list_known_repository(env, data, !name.empty());
  if (const auto other = other_head_of(all); name.empty() && !other.empty())
    env.warn("only the timeline " + timeline_name_of(all, all.series) + " is tested. The timeline " + other +
             " is current too, so a restore needs --timeline; see `troupe backup list` and `troupe backup retire`");
  return test_backup(env, all, known_archived, name, findings, told, was_cancelled);
}

repository_verdict verify_all(environment& env, const std::filesystem::path& data, const progress& told,
                              const std::function<bool()>& was_cancelled) {
  auto all = env.repository().list_readable();
  // The test of the newest backup explains why there is none.
  if (all.bases.empty() && all.problems.empty()) return {{run_restore_test(env, data, {}, told, was_cancelled)}, {}};
  const auto known_archived = known_archived_zxid(env, data);
  if (!all.bases.empty()) all = list_known_repository(env, data, true);
  repository_verdict result;
  test_findings findings;
  const auto bases = all.every_base();
  for (auto base = bases.rbegin(); base != bases.rend();) {
    try {
      if (!all.corrupted.empty()) refresh(env.repository(), all);  // The test before this one may have removed marks.
      result.intact.push_back(test_backup(env, all, known_archived, base->name, findings, told, was_cancelled));
    } catch (const std::runtime_error& e) {
      if (was_cancelled()) throw;
      // The test also reads the previous backup, which may be the one that was pruned.
      if (refresh(env.repository(), all) != 0 && has_base(all, *base)) continue;
      if (!has_base(all, *base) && base != bases.rbegin())
        env.warn("the backup " + base->name + " was pruned during the test");
      else
        result.failures.push_back(base->name + ": " + e.what());
    }
    ++base;
  }
  std::ranges::reverse(result.intact);
  std::ranges::reverse(result.failures);
  result.failures.insert(result.failures.begin(), all.problems.begin(), all.problems.end());
  return result;
}

}  // namespace troupe::backup
