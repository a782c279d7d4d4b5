#include "persistence/backup/keeper.hpp"

#include <algorithm>
#include <utility>

#include "persistence/backup/restoring.hpp"
#include "persistence/backup/taking.hpp"

namespace troupe::backup {

keeper::keeper(store& s, node_files node, keeper_settings settings, keeper_surroundings around)
    : store_(s), node_(std::move(node)), settings_(settings), surroundings_(std::move(around)) {
  node_.gently = true;
  store_.set_interludes({[this] { between_steps(); }, [this] { keep_log_meanwhile(); }, surroundings_.give_way});
}

keeper::~keeper() { store_.set_interludes({}); }

void keeper::work(zxid_t committed) {
  const bool known = std::exchange(begun_, false);  // a failure leaves it so
  long_work_ = step::nothing;
  base_ends_at_ = 0;
  if (!known) begin();
  now_.now_ms = surroundings_.now_ms();
  now_.committed = committed;
  begun_at_ = committed;
  const auto next = has_reached_store() ? next_step(settings_.when, now_) : step::nothing;
  if (next == step::nothing || next == step::prove || !node_log(node_).is_replaced()) do_step(next);
  begun_ = true;
}

/// What the store has, whoever wrote it.
void keeper::begin() {
  const auto all = store_.list();  // first: a store that is gone leaves what is known of it
  now_ = {.failed_trials = now_.failed_trials, .failed_ms = now_.failed_ms};
  unmerged_.clear();
  newest_in_store_.reset();
  for (const auto& problem : all.problems) surroundings_.tell("warn " + problem);
  try {
    if (const auto proof = store_.last_proof()) now_.proven_ms = proof->proven_ms;
  } catch (const persistence::storage_error& e) {
    surroundings_.tell(std::string("warn ") + e.what());  // the next trial writes it anew
  }
  if (now_.proven_ms > now_.failed_ms) now_.failed_trials = 0;
  if (all.bases.empty()) return;
  const auto& newest = all.bases.back();
  require_same_ensemble(node_, newest);
  now_.base_ms = newest.taken_ms;
  now_.base_wanted = newest.key != store_.key_id();
  if (newest.records != 0) newest_in_store_ = {newest.last, newest.last_ms};
  note_kept(end_of_log(all, newest));
}

/// From where on the log is still to be kept. Not simply from the newest base backup: the log of the one before it goes on.
zxid_t keeper::end_of_log(const contents& all, const manifest& newest) {
  const auto pieces = pieces_after(newest.last, all.log);
  if (pieces.empty()) {
    const auto before = all.bases.size() < 2 ? 0 : all.end_of(all.bases[all.bases.size() - 2]);
    return before >= newest.checkpoint ? std::min(before, newest.last) : newest.last;
  }
  if (newest.key != store_.key_id()) return pieces.back().last;  // they cannot be read, and a new base backup follows
  // A command may have been cut off in its `put`: of the last piece, or of a merged one whose parts are still there.
  for (const auto& piece : pieces) {
    const auto is_part = [&](const log_piece& other) { return other.after == piece.after && other.last < piece.last; };
    if (piece != pieces.back() && std::none_of(all.log.begin(), all.log.end(), is_part)) continue;
    if (const auto end = end_of_piece(piece)) {
      newest_in_store_ = end;
      continue;
    }
    store_.remove(piece);
    auto rest = all;
    std::erase(rest.log, piece);
    return end_of_log(rest, newest);
  }
  return pieces.back().last;
}

/// Nothing: it is damaged. That it cannot be fetched or read now says nothing of it, and is thrown.
std::optional<keeper::landmark> keeper::end_of_piece(const log_piece& piece) {
  std::optional<log_record> last;
  const auto read_through = [&](container_reader& parts) {
    while (const auto next = parts.next()) for_each_record(next->second, [&](log_record r) { last = std::move(r); });
  };
  try {
    store_.open(piece).read(read_through, no_progress);
  } catch (const damaged_file& e) {
    surroundings_.tell(std::string("warn ") + e.what() + "; it is written again");
    return {};
  }
  if (!last) return {};
  return landmark{last->zxid, time_of(*last), true};
}

/// Most ensembles have the same name, and all begin with the same zxids: the log of one must not go on in that of another.
bool keeper::has_reached_store() {
  if (!newest_in_store_) return true;
  const auto newest = *newest_in_store_;
  const auto refuse = [&] {
    throw persistence::storage_error("the store has backups of another ensemble of this name, up to " +
                                     persistence::zxid_text(newest.zxid) + ": give each a directory of its own");
  };
  if (now_.committed < newest.zxid) {
    if (!lags_since_ms_ || now_.committed == 0) lags_since_ms_ = now_.now_ms;
    if (now_.now_ms - *lags_since_ms_ > settings_.lag_patience_ms) refuse();
    return false;
  }
  node_log log(node_);
  if (log.is_replaced()) return false;
  const auto ours = log.record_at(newest.zxid);
  if (ours && time_of(*ours) != newest.time_ms) refuse();
  if (!ours && newest.surely_committed && log.spans(newest.zxid)) refuse();
  newest_in_store_.reset();
  lags_since_ms_.reset();
  return true;
}

void keeper::do_step(step what) {
  if (what == step::log) keep_log();
  long_work_ = what;
  closes_gap_ = now_.base_wanted;
  switch (what) {
    case step::nothing:
      return;
    case step::base:
      return take_base();
    case step::log:
      return merge_log();
    case step::prove:
      return prove();
  }
}

void keeper::take_base() {
  const auto begun = surroundings_.now_ms();
  now_.behind_base = 0;
  const auto step_done = [this](std::uint64_t, std::uint64_t) {
    between_steps();
    surroundings_.leave_room();
  };
  const auto ends_at = [this](zxid_t last) {
    base_ends_at_ = last;
    // Else the log goes on where it was, so that the base backup before this one has it, too.
    if (now_.base_wanted || now_.base_ms == 0) note_kept(last);
    now_.base_wanted = false;
  };
  const auto m = store_.take(node_, begun_at_, begun, step_done, ends_at);
  now_.base_ms = begun;  // it may be the last one again, if nobody has written since
  if (now_.kept <= m.last) now_.behind_base = 0;
  const auto now = surroundings_.now_ms();
  surroundings_.tell("info base backup " + m.name + ", " + std::to_string(m.bytes) + " bytes in " +
                     std::to_string(now - begun) + " ms");
  for (const auto& old : store_.prune(settings_.keep, settings_.keep_for_ms, now, settings_.when.period_ms()))
    surroundings_.tell("info removed the backup " + old.name);
}

void keeper::between_steps() {
  surroundings_.go_on();
  const bool hurried = surroundings_.committed() - begun_at_ >= settings_.hurry_after;
  // Merging has to keep up with the log.
  const bool paced = long_work_ == step::base || long_work_ == step::prove;
  // Behind a gap nothing is safe until the next base backup is.
  const bool at_risk = hurried && (closes_gap_ || now_.base_wanted);
  if (paced && !at_risk) surroundings_.rest(hurried);
  keep_log_meanwhile();
}

/// Work with a large tree or a slow store takes minutes, and no more than seconds of the log may be lost.
void keeper::keep_log_meanwhile() {
  const bool log_leads_on = now_.kept != 0 && !now_.base_wanted;
  if (long_work_ == step::nothing || !log_leads_on) return;
  const auto committed = surroundings_.committed();
  const auto now = surroundings_.now_ms();
  if (committed <= now_.kept || now - now_.log_ms < settings_.when.log_every_ms || now < log_again_ms_) return;
  // Its own waits for the store do not come here again.
  const auto work = std::exchange(long_work_, step::nothing);
  try {
    now_.committed = committed;
    keep_log();
    log_failures_ = 0;
  } catch (const persistence::storage_error& e) {
    surroundings_.go_on();
    log_again_ms_ = surroundings_.now_ms() + pause_after(++log_failures_);
    surroundings_.log_failed(e.what());
  }
  long_work_ = work;
}

void keeper::keep_log() {
  surroundings_.leave_room();
  while (now_.kept < now_.committed) {
    surroundings_.go_on();
    log_records records;
    std::size_t bytes = 0;
    node_log log(node_);
    if (log.is_replaced()) return;
    const bool there = log.read(now_.kept, now_.committed, [&](const log_record& r) {
      records.push_back(r);
      const auto steps = bytes / gentle_step_bytes;
      bytes += r.payload.size();
      if (bytes / gentle_step_bytes != steps) surroundings_.give_way();
      return bytes < settings_.piece_bytes;
    });
    if (!there) {
      warn_of_gap();
      if (now_.kept >= base_ends_at_) {
        now_.base_wanted = true;
        return;
      }
      note_kept(base_ends_at_);  // the base backup that is being taken closes the gap
      continue;
    }
    if (records.empty()) break;  // not on our disk yet
    const auto piece = store_.add_log(now_.kept, records);
    note_kept(piece.last);
    now_.behind_base += records.size();
    // Behind a base backup that was wanted the log begins anew.
    if (!unmerged_.empty() && unmerged_.back().last != piece.after) unmerged_.clear();
    unmerged_.push_back(piece);
  }
  now_.log_ms = surroundings_.now_ms();
}

void keeper::warn_of_gap() const {
  surroundings_.tell(
      "warn the node has no log behind " + persistence::zxid_text(now_.kept) +
      " any more, which the store lacks: a base backup is taken. If that repeats, raise log-retain-bytes");
}

void keeper::note_kept(zxid_t last) {
  now_.kept = last;
  surroundings_.log_kept(last);
}

void keeper::merge_log() {
  if (unmerged_.size() < settings_.pieces_to_merge) return;
  // The oldest may have been removed since, with the base backup that needed them.
  const auto there = store_.list().log;
  std::erase_if(unmerged_, [&](const log_piece& p) { return std::find(there.begin(), there.end(), p) == there.end(); });
  const auto pieces = std::exchange(unmerged_, {});  // others are added meanwhile
  if (pieces.size() > 1) store_.merge(pieces);
}

void keeper::prove() {
  const auto all = store_.list();
  if (all.bases.empty()) throw persistence::storage_error("the backups have gone from the store; a new one is taken");
  const auto& newest = all.bases.back();
  verdict found;
  try {
    found = verify(store_, all, newest);
  } catch (const persistence::storage_error& e) {
    surroundings_.go_on();  // a trial that was broken off says nothing
    ++now_.failed_trials;
    now_.failed_ms = surroundings_.now_ms();
    throw persistence::storage_error("the backup " + newest.name + " has failed its trial: " + e.what());
  }
  if (!found.problem.empty()) surroundings_.tell("warn " + found.problem);
  now_.failed_trials = 0;
  now_.proven_ms = surroundings_.now_ms();
  store_.keep_proof({now_.proven_ms, newest.name, found.last});
  surroundings_.tell("info the backup " + newest.name + " was restored for a trial: " + std::to_string(found.znodes) +
                     (found.znodes == 1 ? " znode" : " znodes") + " as of " + persistence::zxid_text(found.last));
}

}  // namespace troupe::backup
