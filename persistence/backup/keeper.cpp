#include "persistence/backup/keeper.hpp"

#include <algorithm>
#include <utility>

#include "persistence/backup/admission.hpp"
#include "persistence/backup/restoring.hpp"

namespace troupe::backup {

namespace {

/// A restore test that never ended may have killed its node, and must not go on to the next one at once.
constexpr std::int64_t interrupted_test_waits_ms = 600'000;

}  // namespace

keeper::keeper(store& repository, node_files node, const keeper_settings& settings, keeper_callbacks callbacks,
               archive_state known)
    : store_(repository),
      node_(std::move(node)),
      settings_(settings),
      callbacks_(std::move(callbacks)),
      state_(std::move(known)) {
  now_.base_ms = state_.base_ms;
  now_.kept = state_.log_end;
  now_.proven_ms = state_.verified_ms;
  now_.failed_trials = state_.failed_verifications;
  now_.failed_ms = state_.verification_failed_ms;
  now_.damaged = state_.damaged;
  now_.prove_after_ms = state_.verify_after_ms;
  node_.gently = true;
  store_.set_interludes({[this] { between_steps(); }, [this] { keep_log_meanwhile(); }, callbacks_.give_way});
}

keeper::~keeper() { store_.set_interludes({}); }

archive_state keeper::state() const {
  auto state = state_;
  state.base_ms = state.base_name.empty() ? 0 : now_.base_ms;
  state.log_end = now_.kept;
  state.verified_ms = now_.proven_ms;
  state.failed_verifications = now_.failed_trials;
  state.verification_failed_ms = now_.failed_ms;
  state.damaged = now_.damaged;
  state.verify_after_ms = now_.prove_after_ms;
  return state;
}

void keeper::work(zxid_t committed) {
  begin_step(committed);
  if (committed == 0) return;
  bool known = std::exchange(surveyed_, false);  // a failure leaves it so
  const bool check_is_due = now_.now_ms - state_.checked_ms >= settings_.when.check_every_ms();
  const bool test_is_due = next_step(settings_.when, now_) == step::prove;
  if (test_is_due) store_.forget_manifests();
  if (known && (check_is_due || test_is_due)) known = listing_is_unchanged();
  if (!known && !survey(true)) return;
  const auto next = next_step(settings_.when, now_);
  if (next == step::nothing || next == step::prove || !node_log(node_).is_replaced()) do_step(next);
  surveyed_ = true;
}

void keeper::observe(zxid_t committed) {
  begin_step(committed);
  surveyed_ = false;
  const auto every_ms = std::min(settings_.when.log_every_ms, settings_.when.check_every_ms());
  if (committed != 0 && now_.now_ms - state_.checked_ms >= every_ms) survey(false);
}

void keeper::begin_step(zxid_t committed) {
  long_work_ = step::nothing;
  state_.busy = false;
  base_ends_at_ = 0;
  begun_at_ = committed;
  now_.committed = committed;
  now_.now_ms = callbacks_.now_ms();
  // A clock that was set back, or the faster clock of an earlier worker, must not postpone the work.
  for (auto* time_ms : {&now_.base_ms, &now_.log_ms, &now_.proven_ms, &now_.failed_ms, &state_.checked_ms})
    *time_ms = std::min(*time_ms, now_.now_ms);
  if (now_.prove_after_ms - now_.now_ms > settings_.when.prove_every_ms)
    now_.prove_after_ms = now_.now_ms + settings_.when.prove_every_ms;
}

void keeper::do_step(step what) {
  if (what == step::nothing) return;
  if (what == step::log) {
    keep_log();
    long_work_ = what;
    return merge_log();
  }
  require_repository_id(store_, state_.repository_id);
  long_work_ = what;
  closes_gap_ = now_.base_wanted;
  state_.busy = true;
  if (what == step::base)
    take_base();
  else
    prove();
  state_.busy = false;
  publish();
}

void keeper::take_base() {
  publish();
  const auto begun = callbacks_.now_ms();
  now_.behind_base = 0;
  const auto step_done = [this](std::uint64_t, std::uint64_t) {
    between_steps();
    callbacks_.check_disk_space();
  };
  const auto ends_at = [this](zxid_t last) {
    if (starts_timeline_ && last <= listing_.end_of(listing_.bases.back()))
      throw persistence::storage_error("the first transaction of the new timeline is not on this node's disk yet");
    base_ends_at_ = last;
    // Else the log goes on where it was, so that the base backup before this one has it, too.
    if (now_.base_wanted || now_.base_ms == 0) now_.kept = last;
    now_.base_wanted = false;
    publish();
  };
  const auto before_put = [this](const contents& all) { require_no_new_owner(listing_, all, admitted_); };
  const auto m = store_.take(node_, begun_at_, begun, step_done, ends_at, now_.damaged, before_put);
  require_repository_id(store_, state_.repository_id);
  now_.base_ms = begun;  // it may be the last one again, if nobody has written since
  now_.damaged = false;
  now_.base_outdated = false;
  starts_timeline_ = false;
  if (now_.kept <= m.last) now_.behind_base = 0;
  list_again();
  const auto now = callbacks_.now_ms();
  callbacks_.log({severity::info, "base backup " + m.name + ", " + std::to_string(m.bytes) + " bytes in " +
                                      std::to_string(now - begun) + " ms"});
  const auto removed = store_.prune(settings_.keep, settings_.keep_for_ms, now, settings_.when.period_ms());
  for (const auto& old : removed) callbacks_.log({severity::info, "removed the backup " + old.name});
  if (!removed.empty()) list_again();
}

void keeper::list_again() {
  const auto work = std::exchange(long_work_, step::nothing);  // a piece that was added meanwhile would be missed
  auto all = store_.list();
  require_no_new_owner(listing_, all, admitted_);
  set_listing(std::move(all));
  long_work_ = work;
  publish();
}

void keeper::between_steps() {
  callbacks_.check_cancelled();
  if (long_work_ == step::prove && memory_shortage_.empty()) {
    memory_shortage_ = callbacks_.memory_shortage(false);
    if (!memory_shortage_.empty()) throw persistence::storage_error(memory_shortage_);
  }
  const bool hurried = callbacks_.committed() - begun_at_ >= settings_.hurry_after;
  // Merging has to keep up with the log.
  const bool paced = long_work_ == step::base || long_work_ == step::prove;
  // Behind a gap nothing is safe until the next base backup is.
  const bool at_risk = hurried && (closes_gap_ || now_.base_wanted);
  if (paced && !at_risk) callbacks_.rest(hurried);
  keep_log_meanwhile();
}

/// Work with a large tree or a slow repository takes minutes, and no more than seconds of the log may be lost.
void keeper::keep_log_meanwhile() {
  const bool log_leads_on = now_.kept != 0 && !now_.base_wanted;
  if (long_work_ == step::nothing || !log_leads_on) return;
  const auto committed = callbacks_.committed();
  const auto now = callbacks_.now_ms();
  if (committed <= now_.kept || now - now_.log_ms < settings_.when.log_every_ms || now < log_again_ms_) return;
  // Its own waits for the repository do not come here again.
  const auto work = std::exchange(long_work_, step::nothing);
  try {
    now_.committed = committed;
    keep_log();
    log_failures_ = 0;
  } catch (const persistence::storage_error& e) {
    callbacks_.check_cancelled();
    log_again_ms_ = callbacks_.now_ms() + std::min(pause_after(++log_failures_), settings_.longest_retry_ms);
    callbacks_.failed(e.what());
  }
  long_work_ = work;
}

void keeper::keep_log() {
  callbacks_.check_disk_space();
  require_repository_id(store_, state_.repository_id);
  while (now_.kept < now_.committed) {
    callbacks_.check_cancelled();
    log_records records;
    std::size_t bytes = 0;
    node_log log(node_);
    if (log.is_replaced()) return;
    const bool there = log.read(now_.kept, now_.committed, [&](const log_record& r) {
      records.push_back(r);
      const auto steps = bytes / gentle_step_bytes;
      bytes += r.payload.size();
      if (bytes / gentle_step_bytes != steps) callbacks_.give_way();
      return bytes < settings_.piece_bytes;
    });
    if (!there) {
      warn_of_gap();
      if (now_.kept >= base_ends_at_) {
        now_.base_wanted = true;
        return;
      }
      now_.kept = base_ends_at_;  // the base backup that is being taken closes the gap
      continue;
    }
    if (records.empty()) break;  // not on our disk yet
    const auto piece = store_.add_log(now_.kept, records, log.lineage_at(now_.committed));
    now_.kept = piece.last;
    kept_ms_ = time_of(records.back());
    now_.behind_base += records.size();
    listing_.log.push_back(piece);
    if (piece.after <= state_.archived && state_.archived < piece.last && newest_base() != nullptr) {
      state_.archived = piece.last;
      state_.archived_ms = kept_ms_;
    }
    publish();
    // Behind a base backup that was wanted the log begins anew.
    if (!unmerged_.empty() && unmerged_.back().last != piece.after) unmerged_.clear();
    unmerged_.push_back(piece);
  }
  now_.log_ms = callbacks_.now_ms();
}

void keeper::warn_of_gap() const {
  callbacks_.log({severity::warning, "gap in the log archive: transactions after " + persistence::zxid_text(now_.kept) +
                                         " were trimmed before they were archived; taking a new base backup. If this "
                                         "recurs, raise log-retain-bytes"});
}

void keeper::merge_log() {
  if (unmerged_.size() < settings_.pieces_to_merge) return;
  auto pieces = std::exchange(unmerged_, {});  // others are added meanwhile
  // The oldest may have been removed since, with the base backup that needed them. A merged file must not hide a lost piece.
  const auto there = store_.list().log;
  const auto is_gone = [&](const log_piece& p) { return std::find(there.begin(), there.end(), p) == there.end(); };
  pieces.erase(pieces.begin(), std::find_if(pieces.rbegin(), pieces.rend(), is_gone).base());
  if (pieces.size() < 2) return;
  try {
    store_.merge(pieces);
  } catch (const damaged_file&) {
    note_failed_test(true);
    throw;
  }
}

void keeper::prove() {
  const auto all = listing_;  // the log goes on meanwhile
  if (all.bases.empty()) throw persistence::storage_error("the backups have gone from the repository");
  const auto& newest = all.bases.back();
  now_.test_requested = false;
  now_.prove_after_ms = now_.now_ms + std::min(settings_.when.prove_every_ms, interrupted_test_waits_ms);
  publish();
  std::optional<verdict> found;
  try {
    memory_shortage_ = callbacks_.memory_shortage(true);
    try {
      if (memory_shortage_.empty()) found = verify(store_, all, newest);
    } catch (const persistence::storage_error&) {
      if (memory_shortage_.empty()) throw;
    }
    if (!found) check_files(all, newest);
  } catch (const unreadable_file& e) {
    // The next survey finds out whether the file is lost.
    now_.test_requested = true;
    now_.prove_after_ms =
        callbacks_.now_ms() + std::min(settings_.when.prove_every_ms, settings_.when.check_every_ms());
    throw unreadable_file(std::string(e.what()) + "; the restore test will be repeated");
  } catch (const std::exception& e) {  // Cap'n Proto has its own exceptions for corrupted data
    callbacks_.check_cancelled();      // a test that was cancelled says nothing
    now_.prove_after_ms = 0;
    note_failed_test(true);
    throw persistence::storage_error("the backup " + newest.name + " has failed its restore test: " + e.what());
  }
  now_.failed_trials = 0;
  now_.damaged = false;
  state_.verify_skipped = !found;
  if (!found) {
    state_.catalog.add_test(callbacks_.now_ms(), catalog::outcome::skipped);
    now_.prove_after_ms = callbacks_.now_ms() + settings_.when.prove_every_ms;
    callbacks_.log({severity::warning, "restore test skipped: " + memory_shortage_ + ". The checksums of the backup " +
                                           newest.name +
                                           " and its log are correct. Raise `memory`, or run `troupe backup verify` "
                                           "on another machine"});
    return;
  }
  if (!found->problem.empty()) callbacks_.log({severity::warning, found->problem});
  now_.prove_after_ms = 0;
  now_.proven_ms = callbacks_.now_ms();
  state_.catalog.add_test(now_.proven_ms, catalog::outcome::passed);
  store_.keep_proof({now_.proven_ms, newest.name, found->last});
  callbacks_.log({severity::info,
                  "the backup " + newest.name + " has passed its restore test: " + std::to_string(found->znodes) +
                      (found->znodes == 1 ? " znode" : " znodes") + " as of " + persistence::zxid_text(found->last)});
}

/// Reads every file that a restore would need, without building the tree.
void keeper::check_files(const contents& all, const manifest& base) {
  const auto read_through = [&](container_reader& parts) {
    while (parts.next()) {
    }
    require_log_of(base, parts.label());
  };
  store_.open(base).check_sum(base, no_progress);
  for (const auto& piece : pieces_after(base.last, all.log)) store_.open(piece).read(read_through, no_progress);
}

void keeper::note_failed_test(bool damaged) {
  ++now_.failed_trials;
  now_.failed_ms = callbacks_.now_ms();
  now_.damaged = damaged;
  state_.catalog.add_test(now_.failed_ms, catalog::outcome::failed);
}

}  // namespace troupe::backup
