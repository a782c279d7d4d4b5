#include "persistence/backup/worker/archive_ledger.hpp"

#include <algorithm>
#include <utility>

#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/backup/repository/corrupted_files.hpp"

namespace troupe::backup {

namespace {

/// The first zxid from `earliest` on at which the log of a base backup of this history ends; at most the recovery point.
zxid_t first_archive_end(const contents& all, zxid_t earliest) {
  const auto& newest = all.bases.back();
  auto first = all.end_of(newest);
  for (const auto& base : all.bases) {
    if (relate(lineage_of(base), lineage_of(newest)) != relation::same) continue;
    const auto end = all.end_of(base);
    if (end >= earliest) first = std::min(first, end);
  }
  return first;
}

/// Where archiving continues. Base backups may have overtaken it, and the moments before them need the backlog.
/// `retained_after`: the nodes retain their logs after this zxid; 0 if that is unknown.
zxid_t archive_resume_point(const contents& all, zxid_t retained_after) {
  const auto& newest = all.bases.back();
  const auto end = all.end_of(newest);
  // The log within the newest backup is archived too, so that the previous backup can stand in for it.
  const auto earliest = end == newest.last ? newest.checkpoint : end;
  return first_archive_end(all, retained_after != 0 ? std::min(earliest, retained_after) : earliest);
}

}  // namespace

archive_ledger::archive_ledger(const policy& when, const retention& retained, archive_state known)
    : when_(when), retained_(retained), state_(std::move(known)) {
  now_.base_ms = state_.base_ms;
  now_.archived = state_.log_end;
  now_.verified_ms = state_.verified_ms;
  now_.failed_tests = state_.failed_verifications;
  now_.failed_ms = state_.verification_failed_ms;
  now_.corrupted = state_.corrupted;
  now_.verify_after_ms = state_.verify_after_ms;
}

archive_state archive_ledger::state() const {
  auto state = state_;
  state.base_ms = state.base_name.empty() ? 0 : now_.base_ms;
  state.log_end = now_.archived;
  state.verified_ms = now_.verified_ms;
  state.failed_verifications = now_.failed_tests;
  state.verification_failed_ms = now_.failed_ms;
  state.corrupted = now_.corrupted;
  state.verify_after_ms = now_.verify_after_ms;
  return state;
}

void archive_ledger::set_time(std::int64_t now_ms) {
  now_.now_ms = now_ms;
  // A clock that was set back, or the faster clock of an earlier worker, must not postpone the work.
  for (auto* time_ms : {&now_.base_ms, &now_.log_ms, &now_.verified_ms, &now_.failed_ms, &state_.checked_ms})
    *time_ms = std::min(*time_ms, now_.now_ms);
  if (now_.verify_after_ms - now_.now_ms > when_.verify_every_ms)
    now_.verify_after_ms = now_.now_ms + when_.verify_every_ms;
}

void archive_ledger::on_order(const work_order& order) {
  constexpr std::size_t max_digests = 256;
  now_.committed = order.committed;
  if (state_.lease_token == 0) state_.lease_token = order.known.lease_token;
  while (digests_.size() > 1 && digests_[1].zxid <= state_.archived) digests_.pop_front();
  if (order.digest.zxid == 0) return;
  while (!digests_.empty() && (digests_.back().zxid >= order.digest.zxid || digests_.size() == max_digests))
    digests_.pop_back();
  digests_.push_back(order.digest);
}

std::optional<tree::tree_sum> archive_ledger::digest_to_compare() const {
  for (auto one = digests_.rbegin(); one != digests_.rend(); ++one)
    if (state_.restorable_from <= one->zxid && one->zxid <= state_.archived) return *one;
  return digests_.empty() ? std::optional(tree::tree_sum{}) : std::nullopt;
}

// ---- listings

std::vector<std::string> archive_ledger::on_listed(const listing_check::result& check, std::uint32_t location,
                                                   bool may_write) {
  const bool unchanged = check.found == listing_check::finding::unchanged;
  if (!unchanged && state_.repository_id != 0 && check.repository_id != 0 &&
      check.repository_id != state_.repository_id) {
    state_ = {};
    now_ = {.now_ms = now_.now_ms, .committed = now_.committed};
  }
  state_.unavailable = false;
  state_.checked_ms = now_.now_ms;
  if (unchanged) {
    set_listing(check.listing);
    adopt_test(check.last_test);
    return {};
  }
  state_.repository_id = check.repository_id;
  state_.location = location;
  if (may_write) state_.lease_token = check.admitted.token;
  const auto archived_before = check.listing.series != series_of(state_.base_name) ? 0 : state_.archived;
  plan_from_listing(check, may_write);
  adopt_test(check.last_test);
  if (!may_write) return {};

  std::vector<std::string> losses;
  if (state_.archived < archived_before)
    losses.push_back("the repository has lost files: it could be restored up to " +
                     persistence::zxid_text(archived_before) + ", and now up to " +
                     persistence::zxid_text(state_.archived));
  if (const auto hole = newest_base() != nullptr ? open_gap_in(listing_) : std::nullopt) {
    now_.base_wanted = true;
    // A node with a low disk trims transactions that are not archived yet. Such a gap is not a fault of the backup.
    // The status reports it in `state_.gaps`. That count ignores corrupted base backups, and so misses a gap that follows one.
    // A gap that the count misses is reported as a failed restore test.
    if (losses.empty() && now_.failed_tests == 0 && state_.gaps != 0) return {};
    if (now_.failed_tests == 0) note_failed_test(false);
    losses.push_back("the backup " + state_.base_name + " has failed its restore test: " + hole->text() +
                     "; taking a new base backup");
  }
  return losses;
}

void archive_ledger::plan_from_listing(const listing_check::result& check, bool may_write) {
  admitted_ = check.admitted;
  const auto base_before = state_.base_name;
  set_listing(check.listing);
  if (state_.base_name != base_before || now_.base_ms == 0) now_.base_ms = now_.now_ms;
  const auto& end = check.admitted.end;
  if (end && end->zxid == state_.archived) state_.archived_ms = end->time_ms;
  now_.behind_base = 0;
  now_.log_ms = 0;
  const auto* base = newest_base();
  // A backup that a faster clock has dated ages from when it was first seen. Otherwise each listing would postpone its replacement.
  now_.base_ms = base != nullptr ? std::min(base->taken_ms, now_.base_ms) : 0;
  now_.base_wanted = base != nullptr && !check.can_read_newest;
  const auto id = admitted_.writer.origin.history.id;
  now_.base_outdated = base != nullptr && (base->key != check.key_id || (id != 0 && base->history.id != id));
  // A stopping node has only seconds for its last transactions, so it leaves the backlog to the next worker.
  now_.archived = base != nullptr ? archive_resume_point(listing_, may_write ? now_.archived : 0) : admitted_.archived;
  if (base == nullptr) now_.verified_ms = 0;
}

/// A listing overrules what the worker has concluded from its uploads.
void archive_ledger::set_listing(contents all) {
  listing_ = std::move(all);
  const auto covered = intact_coverage_of(listing_);
  state_.catalog = catalog_of(listing_, covered, state_);
  // Retention itself leaves gaps between the backups that do not keep their log.
  const auto horizon = plan_retention(listing_, retained_, now_.now_ms).log_horizon(listing_).value_or(0);
  auto gaps = covered.gaps;
  std::erase_if(gaps, [&](const gap& one) { return one.after < horizon; });
  state_.gaps = static_cast<std::uint32_t>(
      std::count_if(gaps.begin(), gaps.end(), [](const gap& one) { return !one.new_timeline; }));
  const manifest none;
  const auto* newest = newest_base();
  const auto& base = newest != nullptr ? *newest : none;
  const auto end = newest != nullptr ? listing_.end_of(base) : 0;
  if (base.name != state_.base_name) now_.corrupted = false;
  if (end != state_.archived)
    state_.archived_ms = end == now_.archived && end != base.last ? log_end_ms_ : base.last_ms;
  state_.other_head = other_head_of(listing_);
  state_.base_name = base.name;
  state_.restorable_from = base.checkpoint;
  state_.archived = end;
}

const manifest* archive_ledger::newest_base() const {
  return listing_.bases.empty() ? nullptr : &listing_.bases.back();
}

// ---- the log archive and base backups

bool archive_ledger::is_at_end_of_range() const {
  return std::ranges::count(coverage_of(listing_).ranges, now_.archived, &restorable_range::last) != 0;
}

bool archive_ledger::on_archived(const log_archiving::result& done, zxid_t in_base) {
  if (done.trimmed && now_.archived < state_.archived && newest_base() != nullptr) {
    now_.archived = first_archive_end(listing_, now_.archived + 1);
    return true;
  }
  if (done.trimmed && now_.archived < in_base) {
    now_.archived = in_base;
    return true;
  }
  if (!done.more_waits) now_.log_ms = now_.now_ms;
  if (done.trimmed) now_.base_wanted = true;
  if (!done.file) return true;
  now_.archived = done.file->last;
  log_end_ms_ = done.last_ms;
  now_.behind_base += done.transactions;
  listing_.log.push_back(*done.file);
  if (state_.archived < done.file->after || done.file->last <= state_.archived || newest_base() == nullptr) return true;
  if (!done.is_read_back) return false;
  state_.archived = done.file->last;
  state_.archived_ms = done.last_ms;
  return true;
}

void archive_ledger::on_base_begun() {
  // Otherwise the log goes on where it was, so that the previous base backup has it too.
  if (now_.base_wanted || now_.archived == 0) now_.archived = now_.committed;
  now_.base_wanted = false;
  now_.behind_base = 0;
  files_before_base_ = listing_.log.size();
}

void archive_ledger::on_base_taken(const base_backup::result& done) {
  const auto last = done.taken->last;
  if (now_.base_wanted && now_.archived < last) {
    now_.archived = last;  // The backup closes a gap that has opened meanwhile.
    now_.base_wanted = false;
  }
  now_.base_ms = done.listing.bases.empty() ? 0 : done.begun_ms;
  now_.corrupted = false;
  now_.base_outdated = false;
  admitted_.succeeded.clear();
  if (now_.archived <= last) now_.behind_base = 0;
  // Log files may have been archived since the task's listing.
  auto all = done.listing;
  for (auto i = files_before_base_; i < listing_.log.size(); ++i)
    if (std::ranges::find(all.log, listing_.log[i]) == all.log.end()) all.log.push_back(listing_.log[i]);
  set_listing(std::move(all));
}

// ---- restore tests

void archive_ledger::on_test_begun() {
  // A restore test that never ends may have killed its node, and must not go on to the next node at once.
  constexpr std::int64_t interrupted_test_waits_ms = 600'000;
  now_.test_requested = false;
  now_.verify_after_ms = now_.now_ms + std::min(when_.verify_every_ms, interrupted_test_waits_ms);
}

void archive_ledger::on_test_ended(std::optional<catalog::outcome> outcome, std::int64_t passed_ms) {
  if (!outcome) {
    now_.test_requested = true;
    now_.verify_after_ms = now_.now_ms + std::min(when_.verify_every_ms, when_.check_every_ms());
    return;
  }
  now_.verify_after_ms = 0;
  if (outcome == catalog::outcome::failed) return note_failed_test(true);
  now_.failed_tests = 0;
  now_.corrupted = false;
  state_.verify_skipped = outcome == catalog::outcome::skipped;
  if (state_.verify_skipped)
    now_.verify_after_ms = now_.now_ms + when_.verify_every_ms;
  else
    now_.verified_ms = passed_ms;
  state_.catalog.add_test(state_.verify_skipped ? now_.now_ms : passed_ms, *outcome);
}

/// `troupe backup verify` records its result in the repository too.
void archive_ledger::adopt_test(const std::optional<test_record>& found) {
  const auto* newest = newest_base();
  if (!found || newest == nullptr) return;
  // A test by hand may have failed for a reason of its own, such as a wrong key, so only the ensemble's test counts.
  if (found->failed_ms > std::max({requested_ms_, now_.verified_ms, now_.failed_ms}) &&
      found->failed_ms <= now_.now_ms) {
    requested_ms_ = found->failed_ms;
    now_.test_requested = true;
    if (state_.verify_skipped) now_.verify_after_ms = 0;  // The checksums are still checked.
  }
  if (found->verified_ms <= now_.verified_ms || found->verified_ms > now_.now_ms) return;
  const auto is_tested = [&](const manifest& base) {
    return base.name == found->name && base.timeline == newest->timeline;
  };
  if (std::none_of(listing_.bases.begin(), listing_.bases.end(), is_tested)) return;
  now_.verified_ms = found->verified_ms;
  state_.catalog.add_test(found->verified_ms, catalog::outcome::passed);
  if (found->name != newest->name || found->verified_ms <= now_.failed_ms) return;
  now_.failed_tests = 0;
  now_.corrupted = false;
}

void archive_ledger::note_failed_test(bool corrupted) {
  ++now_.failed_tests;
  now_.failed_ms = now_.now_ms;
  now_.corrupted = corrupted;
  state_.catalog.add_test(now_.failed_ms, catalog::outcome::failed);
}

}  // namespace troupe::backup
