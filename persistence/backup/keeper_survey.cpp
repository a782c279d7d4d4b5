/// What the repository holds, and whether it is ours. The keeper reads all of this at its start and after each failure, and compares
/// the listing with what it expects in between.

#include <algorithm>
#include <utility>

#include "persistence/backup/admission.hpp"
#include "persistence/backup/coverage.hpp"
#include "persistence/backup/keeper.hpp"
#include "persistence/backup/lease.hpp"

namespace troupe::backup {

namespace {

/// From where on the log is still to be archived. Not simply from the newest base backup: the log of the one before it goes on.
zxid_t end_of_archived_log(const contents& all) {
  const auto& newest = all.bases.back();
  const auto end = all.end_of(newest);
  if (end != newest.last || all.bases.size() < 2) return end;
  const auto& previous = all.bases[all.bases.size() - 2];
  const auto before = all.end_of(previous);
  return before >= newest.checkpoint && same_timeline(lineage_of(previous), lineage_of(newest))
             ? std::min(before, newest.last)
             : end;
}

/// A gap in the log after the newest base backup.
std::optional<gap> open_gap_in(const contents& all) {
  contents newest;
  newest.bases = {all.bases.back()};
  newest.log = all.log;
  const auto gaps = coverage_of(newest).gaps;
  return gaps.empty() ? std::nullopt : std::optional(gaps.back());
}

/// The name of a log file has no time, so the end of a range is dated only if the earlier state knew that transaction.
std::int64_t end_time_of(const restorable_range& range, const archive_state& earlier) {
  if (range.last_ms != 0) return range.last_ms;
  if (range.last == earlier.archived) return earlier.archived_ms;
  const auto& known = earlier.catalog.ranges;
  const auto same = std::find_if(known.begin(), known.end(), [&](const auto& one) { return one.last == range.last; });
  return same != known.end() ? same->last_ms : 0;
}

catalog catalog_of(const contents& all, const coverage& covered, const archive_state& earlier) {
  catalog result;
  result.bases.reserve(all.bases.size());
  for (const auto& base : all.bases) result.bases.push_back({base.taken_ms, base.last, base.bytes});
  result.ranges.reserve(covered.ranges.size());
  for (const auto& range : covered.ranges) {
    auto ending = catalog::ending::none;
    if (const auto* next = covered.gap_after(range.last))
      ending = next->new_timeline ? catalog::ending::new_timeline : catalog::ending::gap;
    result.ranges.push_back({range.first, range.last, range.first_ms, end_time_of(range, earlier), ending});
  }
  result.tests = earlier.catalog.tests;
  result.trim();
  return result;
}

}  // namespace

/// False: the node has not yet caught up with the repository, or the lease of the previous ensemble has not yet expired.
bool keeper::survey(bool may_write) {
  try {
    if (!read_repository(may_write)) return false;
  } catch (const persistence::storage_error&) {
    state_.unavailable = true;
    throw;
  }
  state_.unavailable = false;
  state_.checked_ms = now_.now_ms;
  lags_since_ms_.reset();
  publish();
  return true;
}

/// Nothing is taken over from a repository before it has passed every check.
bool keeper::read_repository(bool may_write) {
  store_.forget_manifests();
  auto all = store_.list();
  const auto id = read_repository_id(store_);
  if (state_.repository_id != 0 && state_.location == settings_.location)
    require_presence(all, id, state_.repository_id, state_.base_name);
  if (may_write)
    for (const auto& problem : all.problems) callbacks_.log({severity::warning, problem});

  if (node_log(node_).is_replaced()) return false;
  const auto admitted = admit(store_, all, id, {node_, now_.committed, state_});
  if (admitted.new_timeline && !lease_has_expired(may_write)) return false;
  if (now_.committed < admitted.must_reach) {
    wait_for_node(admitted.must_reach);
    return false;
  }
  for (const auto& [piece, problem] : admitted.corrupted) {
    std::erase(all.log, piece);
    if (!may_write) continue;
    callbacks_.log({severity::warning, problem + "; it is written again"});
    store_.remove(piece);
  }
  for (const auto& base : all.bases)
    if (may_write && !base.key.empty() && !store_.can_read(base))
      callbacks_.log({severity::warning, "the backup " + base.name + " cannot be restored until the key " + base.key +
                                             " is added to the key file"});

  accept_repository(id, may_write);
  admitted_ = admitted.writer;
  starts_timeline_ = admitted.new_timeline;
  if (starts_timeline_ && may_write)
    callbacks_.log({severity::info, "this ensemble was restored or recovered: its backups start a new timeline after " +
                                        all.bases.back().name});
  const auto archived_before = state_.archived;
  const auto base_before = state_.base_name;
  set_listing(std::move(all));
  if (state_.base_name != base_before || now_.base_ms == 0) now_.base_ms = now_.now_ms;
  const auto& end = admitted.end;
  if (end && end->zxid == state_.archived) state_.archived_ms = end->time_ms;
  if (state_.archived < archived_before && may_write)
    callbacks_.failed("the repository has lost files: it could be restored up to " +
                      persistence::zxid_text(archived_before) + ", and now up to " +
                      persistence::zxid_text(state_.archived));
  plan_from_listing(may_write);
  return true;
}

bool keeper::lease_has_expired(bool may_write) {
  const auto lease = check_foreign_lease(store_, node_, now_.now_ms, may_write);
  lease.require_not_renewed();
  if (lease.remaining_ms != 0 && may_write && !lease.remembered)
    callbacks_.log({severity::info, "waiting " + std::to_string(lease.remaining_ms / 1000 + 1) +
                                        " s for the previous ensemble's lease on the repository to expire"});
  return lease.remaining_ms == 0;
}

void keeper::wait_for_node(zxid_t end) {
  if (!lags_since_ms_) lags_since_ms_ = now_.now_ms;
  if (now_.now_ms - *lags_since_ms_ <= settings_.lag_patience_ms) return;
  throw persistence::storage_error("the repository goes up to " + persistence::zxid_text(end) +
                                   ", and this node only to " + persistence::zxid_text(now_.committed) +
                                   ". Unless the node is catching up, the backups are of another ensemble of this "
                                   "name; give each ensemble its own repository");
}

void keeper::accept_repository(std::optional<std::uint64_t> id, bool may_write) {
  const auto known = state_.location == settings_.location ? state_.repository_id : 0;
  if (!id && may_write) {
    id = known != 0 ? known : callbacks_.new_id();
    write_repository_id(store_, *id);
  }
  if (id && state_.repository_id != 0 && *id != state_.repository_id) {
    callbacks_.log({severity::warning, "backups now go to the repository " + repository_id_text(*id) + " instead of " +
                                           repository_id_text(state_.repository_id)});
    state_ = {};
    now_ = {.now_ms = now_.now_ms, .committed = now_.committed};
  }
  state_.repository_id = id.value_or(known);
  state_.location = settings_.location;
}

void keeper::plan_from_listing(bool may_write) {
  unmerged_.clear();
  now_.behind_base = 0;
  now_.log_ms = 0;
  const auto* base = newest_base();
  // A backup that a faster clock has dated ages from when it was first seen. Otherwise each survey would postpone its replacement.
  now_.base_ms = base != nullptr ? std::min(base->taken_ms, now_.base_ms) : 0;
  now_.base_wanted = base != nullptr && !store_.can_read(*base);
  const auto id = admitted_.history.id;
  now_.base_outdated = base != nullptr && (base->key != store_.key_id() || (id != 0 && base->history.id != id));
  now_.kept = base != nullptr ? end_of_archived_log(listing_) : 0;
  if (base == nullptr) {
    now_.proven_ms = 0;
    return;
  }
  read_proof();
  const auto hole = open_gap_in(listing_);
  if (!hole || !may_write) return;
  now_.base_wanted = true;
  if (now_.failed_trials == 0) note_failed_test(false);
  callbacks_.failed("the backup " + base->name + " has failed its restore test: " + hole->text() +
                    "; taking a new base backup");
}

/// `troupe backup verify` records its result in the repository, too.
void keeper::read_proof() {
  std::optional<proof> found;
  try {
    found = store_.last_proof();
  } catch (const persistence::storage_error& e) {
    callbacks_.log({severity::warning, e.what()});  // the next restore test writes it anew
  }
  if (found) request_test(found->failed_ms);
  const auto* newest = newest_base();
  if (!found || newest == nullptr || found->proven_ms <= now_.proven_ms || found->proven_ms > now_.now_ms) return;
  const auto is_tested = [&](const manifest& base) {
    return base.name == found->name && base.timeline == newest->timeline;
  };
  if (std::none_of(listing_.bases.begin(), listing_.bases.end(), is_tested)) return;
  now_.proven_ms = found->proven_ms;
  state_.catalog.add_test(found->proven_ms, catalog::outcome::passed);
  if (found->name != newest->name || found->proven_ms <= now_.failed_ms) return;
  now_.failed_trials = 0;
  now_.damaged = false;
}

/// The test by hand may have failed for a reason of its own, such as a wrong key, so only the ensemble's test counts.
void keeper::request_test(std::int64_t failed_ms) {
  if (failed_ms <= std::max({requested_ms_, now_.proven_ms, now_.failed_ms}) || failed_ms > now_.now_ms) return;
  requested_ms_ = failed_ms;
  now_.test_requested = true;
  if (state_.verify_skipped) now_.prove_after_ms = 0;  // the checksums are still checked
}

bool keeper::listing_is_unchanged() {
  require_repository_id(store_, state_.repository_id);
  auto all = store_.list();
  if (all.bases.empty() || all.bases.back().name != state_.base_name) return false;
  if (node_log(node_).lineage_at(now_.committed).history.id != admitted_.history.id) return false;
  const auto end = all.end_of(all.bases.back());
  if (end != state_.archived || end < now_.kept || open_gap_in(all)) return false;
  set_listing(std::move(all));
  read_proof();
  state_.checked_ms = now_.now_ms;
  publish();
  return true;
}

/// The reported state is always derived from a listing, never from what the keeper meant to write.
void keeper::set_listing(contents all) {
  listing_ = std::move(all);
  const auto covered = coverage_of(listing_);
  state_.catalog = catalog_of(listing_, covered, state_);
  const auto& gaps = covered.gaps;
  state_.gaps = static_cast<std::uint32_t>(
      std::count_if(gaps.begin(), gaps.end(), [](const gap& one) { return !one.new_timeline; }));
  const manifest none;
  const auto* newest = newest_base();
  const auto& base = newest != nullptr ? *newest : none;
  const auto end = newest != nullptr ? listing_.end_of(base) : 0;
  if (base.name != state_.base_name) now_.damaged = false;
  if (end != state_.archived) state_.archived_ms = end == now_.kept && end != base.last ? kept_ms_ : base.last_ms;
  state_.base_name = base.name;
  state_.restorable_from = base.checkpoint;
  state_.archived = end;
}

/// Of this timeline; null if there is none.
const manifest* keeper::newest_base() const {
  return listing_.bases.empty() || starts_timeline_ ? nullptr : &listing_.bases.back();
}

}  // namespace troupe::backup
