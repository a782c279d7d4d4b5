#include "persistence/backup/keeper.hpp"

#include <algorithm>
#include <utility>

#include "persistence/backup/restoring.hpp"
#include "persistence/data_directory.hpp"

namespace troupe::backup {

keeper::keeper(store& s, node_files node, keeper_settings settings, keeper_surroundings around)
    : store_(s), node_(std::move(node)), settings_(settings), surroundings_(std::move(around)) {
  node_.gently = true;
}

void keeper::work(zxid_t committed) {
  const bool known = std::exchange(begun_, false);  // a failure leaves it so
  if (!known) begin();
  now_.now_ms = surroundings_.now_ms();
  now_.committed = committed;
  const auto next = next_step(settings_.when, now_);
  if (next == step::nothing || next == step::prove || !node_log(node_).is_replaced()) do_step(next);
  begun_ = true;
}

/// What the store has, whoever wrote it.
void keeper::begin() {
  now_ = {};
  unmerged_.clear();
  const auto all = store_.list();
  for (const auto& problem : all.problems) surroundings_.tell("warn " + problem);
  if (const auto proof = store_.last_proof()) now_.proven_ms = proof->proven_ms;
  if (all.bases.empty()) return;
  const auto& newest = all.bases.back();
  require_ours(newest);
  now_.base_ms = newest.taken_ms;
  now_.base_wanted = newest.key != store_.key_id();
  now_.kept = end_of_log(all, newest);
}

void keeper::require_ours(const manifest& m) const {
  const auto owner = persistence::describe_owner(node_.data, *node_.on);
  if (m.ensemble.empty() || owner.ends_with("'" + m.ensemble + "'")) return;
  throw persistence::storage_error("the store has backups of another ensemble, '" + m.ensemble +
                                   "': give each a directory of its own");
}

/// From where on the log is still to be kept. Not simply from the newest base backup: the log of the one before it goes on.
zxid_t keeper::end_of_log(const contents& all, const manifest& newest) {
  const auto pieces = pieces_after(newest.last, all.log);
  if (pieces.empty()) {
    const auto before = all.bases.size() < 2 ? 0 : all.end_of(all.bases[all.bases.size() - 2]);
    return before >= newest.checkpoint ? std::min(before, newest.last) : newest.last;
  }
  // The last piece may have been cut off, if it was put by a command that can be.
  const auto read_through = [](container_reader& parts) {
    while (parts.next()) {
    }
  };
  try {
    store_.open(pieces.back()).read(read_through, no_progress);
    return pieces.back().last;
  } catch (const persistence::storage_error& e) {
    surroundings_.go_on();  // a read that was broken off says nothing of the piece
    surroundings_.tell(std::string("warn ") + e.what() + "; it is written again");
    store_.remove(pieces.back());
    return pieces.back().after;
  }
}

void keeper::do_step(step what) {
  switch (what) {
    case step::nothing:
      return;
    case step::base:
      return take_base();
    case step::log:
      keep_log();
      return merge_log();
    case step::prove:
      return prove();
  }
}

void keeper::take_base() {
  const auto begun = surroundings_.now_ms();
  const auto begun_at = now_.committed;
  now_.behind_base = 0;
  const auto m = store_.take(node_, begun_at, begun, [&](std::uint64_t, std::uint64_t) {
    between_steps(begun_at);
    surroundings_.leave_room();
  });
  // Else the log goes on where it was, so that the base backup before this one has it, too.
  if (now_.base_wanted || now_.base_ms == 0) now_.kept = m.last;
  now_.base_ms = begun;  // it may be the last one again, if nobody has written since
  now_.base_wanted = false;
  if (now_.kept <= m.last) now_.behind_base = 0;
  const auto now = surroundings_.now_ms();
  surroundings_.tell("info base backup " + m.name + ", " + std::to_string(m.bytes) + " bytes in " +
                     std::to_string(now - begun) + " ms");
  for (const auto& old : store_.prune(settings_.keep, settings_.keep_for_ms, now))
    surroundings_.tell("info removed the backup " + old.name);
}

/// A base backup or a trial of a large tree takes minutes, and no more than seconds of the log may be lost.
void keeper::between_steps(zxid_t begun_at) {
  surroundings_.go_on();
  const auto committed = surroundings_.committed();
  const bool hurried = committed - begun_at >= settings_.hurry_after;
  // A log that has run away from one backup would run away from the next at the same pace.
  if (!hurried || !now_.base_wanted) surroundings_.rest(hurried);
  const bool log_leads_on = now_.base_ms != 0 && !now_.base_wanted;
  if (!log_leads_on || committed <= now_.kept) return;
  if (surroundings_.now_ms() - now_.log_ms < settings_.when.log_every_ms || node_log(node_).is_replaced()) return;
  now_.committed = committed;
  keep_log();
}

void keeper::keep_log() {
  surroundings_.leave_room();
  while (now_.kept < now_.committed) {
    surroundings_.go_on();
    log_records records;
    std::size_t bytes = 0;
    node_log log(node_);
    const bool there = log.read(now_.kept, now_.committed, [&](const log_record& r) {
      records.push_back(r);
      bytes += r.payload.size();
      return bytes < settings_.piece_bytes;
    });
    if (!there) {
      now_.base_wanted = true;
      return;
    }
    if (records.empty()) break;  // not on our disk yet
    const auto piece = store_.add_log(now_.kept, records);
    now_.kept = piece.last;
    now_.behind_base += records.size();
    // Behind a base backup that was wanted the log begins anew.
    if (!unmerged_.empty() && unmerged_.back().last != piece.after) unmerged_.clear();
    unmerged_.push_back(piece);
  }
  now_.log_ms = surroundings_.now_ms();
}

void keeper::merge_log() {
  if (unmerged_.size() < settings_.pieces_to_merge) return;
  // The oldest may have been removed since, with the base backup that needed them.
  const auto there = store_.list().log;
  std::erase_if(unmerged_, [&](const log_piece& p) { return std::find(there.begin(), there.end(), p) == there.end(); });
  if (unmerged_.size() > 1) store_.merge(unmerged_);
  unmerged_.clear();
}

void keeper::prove() {
  const auto all = store_.list();
  const auto& newest = all.bases.back();
  const auto begun_at = now_.committed;
  const auto found = verify(store_, all, newest, [&](std::uint64_t, std::uint64_t) { between_steps(begun_at); });
  now_.proven_ms = surroundings_.now_ms();
  store_.keep_proof({now_.proven_ms, newest.name, found.last});
  surroundings_.tell("info the backup " + newest.name + " was restored for a trial: " + std::to_string(found.znodes) +
                     (found.znodes == 1 ? " znode" : " znodes") + " as of " + persistence::zxid_text(found.last));
}

}  // namespace troupe::backup
