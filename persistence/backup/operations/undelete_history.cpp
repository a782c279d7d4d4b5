#include "persistence/backup/operations/undelete_history.hpp"

#include <algorithm>
#include <format>
#include <ranges>
#include <unordered_set>

#include "base/clock.hpp"
#include "base/hex.hpp"
#include "persistence/backup/operations/new_timeline.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/backup/repository/corrupted_files.hpp"
#include "persistence/backup/repository/time_limit.hpp"

namespace troupe::backup {

namespace {

/// A recovery keeps transactions that were never archived, and a new timeline may serve before its first base backup.
bool hides_own_transactions(const contents& all, const gap& between) {
  const auto& own = all.bases.back().history;
  const auto branches_within = [&](const zab::ancestor& one) {
    return between.after < one.branch_zxid && one.branch_zxid < between.resumes;
  };
  if (std::ranges::any_of(own.ancestors, branches_within)) return true;
  const auto& next = *std::ranges::find(all.bases, between.resumes, &manifest::checkpoint);
  const auto begins = make_zxid(restore_id(next.timeline).epoch.value_or(epoch_of(next.checkpoint)), 1);
  return next.checkpoint > begins && (next.history.id == own.id || own.descends_from(next.history.id));
}

/// `deleted`: the last deletion that the repository shows, or 0.
void require_no_hidden_deletion(environment& env, const undelete_request& request, const contents& all,
                                zxid_t deleted) {
  for (const auto& between : coverage_of(all).gaps) {
    if (!between.new_timeline || deleted > between.after || !hides_own_transactions(all, between)) continue;
    const auto what =
        between.text() + "; the repository lacks transactions in between, which may have deleted " + request.path;
    if (!request.when.allow_gap) throw archive_gap(what);
    env.warn(what);
  }
}

std::string undo_hint(std::string_view option, zxid_t first, const std::string& what, std::int64_t time_ms) {
  return std::format("\n{}={} undoes the deletion of {} at {}", option, to_hex(first), what, utc_text(time_ms));
}

/// A copy may do without the newest base backup, as a restore does.
bool older_backup_will_do(const undelete_request& request) {
  return request.copies && (request.when.allow_gap || !request.base_name.empty() || !request.timeline.empty());
}

}  // namespace

undelete_history::undelete_history(environment& env, undelete_request request)
    : env_(env),
      request_(std::move(request)),
      store_(env.repository()),
      all_(list_known_repository(env, request_.configured_data, older_backup_will_do(request_))) {
  if (request_.timeline.empty() && request_.base_name.empty() && !choose_own_head(env, own_data(), all_))
    require_one_head(all_);
  all_ = without_marked_files(std::move(all_));
  if (all_.bases.empty() && !request_.copies)
    throw invalid_request("undelete: the repository has no base backup yet, or only corrupted ones");
}

void undelete_history::examine_target(const znode_lookup& look_up, const progress& told) try {
  if (!request_.copies || !request_.when.time_ms || !may_end_before_moment()) return;
  const auto is_of_target = [&](const manifest& base) { return base.history.id == request_.target_id; };
  if (request_.target_id != 0 && std::ranges::any_of(all_.bases, is_of_target)) return;
  auto archived_state = state_in_repository(told);
  target_ = compare_znodes(archived_state.earlier->tree(), archived_state.point.time_ms, look_up);
  if (target_ == kinship::foreign) foreign_copy_ = std::move(archived_state);
} catch (const persistence::storage_error&) {
  // A node's log may fill a gap. Otherwise the plan reports the same error.
}

void undelete_history::catch_up(running_ensemble& ensemble) try {
  if (request_.copies && !may_end_before_moment()) return;
  const auto committed = ensemble.committed_zxid();
  require_not_ahead_of(committed);
  const auto& zxid = request_.when.zxid;
  if (zxid && *zxid > committed && request_.copies) return;
  if (zxid && *zxid >= committed && !request_.copies)
    throw invalid_request("undelete: --at=" + to_hex(*zxid + 1) + " is in the future: the ensemble is at " +
                          to_hex(committed));
  const auto own = ensemble.log_own_transaction();
  wait_for(zxid ? std::min(*zxid + 1, committed) : committed, own, ensemble);
  // The wait also ends if another timeline appears in the repository.
  require_not_ahead_of(ensemble.committed_zxid());
  own_ = own;
} catch (const foreign_backups&) {
  if (!request_.copies) throw;
}

undelete_plan undelete_history::plan(const progress& told) try {
  if (request_.copies && !own_) return foreign_copy_ ? std::move(*foreign_copy_) : state_in_repository(told);
  foreign_copy_.reset();  // Only one tree at a time is in memory.
  if (const auto warning = store_.omit_backups_without_key(all_); !warning.empty()) env_.warn(warning);
  require_same_ensemble(own_.value());
  const auto& when = request_.when;
  return when.zxid || when.time_ms ? state_at(when, told) : undo_last_deletion(told);
} catch (const foreign_backups&) {
  if (!request_.copies) throw;
  return state_in_repository(told);
}

/// For a copy: whether transactions from before the moment may still be waiting to be archived.
bool undelete_history::may_end_before_moment() try {
  has_unreadable_end_ = false;
  const auto& when = request_.when;
  const auto leads_to_end = [&](const manifest& base) {
    return (request_.base_name.empty() || base.name == request_.base_name) && all_.end_of(base) >= archived();
  };
  if (std::ranges::none_of(all_.bases, leads_to_end)) return false;
  const auto may_be_of_target = [&](const manifest& base) {
    return request_.target_id == 0 || request_.target_may_lack_backup || base.history.id == 0 ||
           base.history.id == request_.target_id;
  };
  if (std::ranges::none_of(all_.bases, may_be_of_target)) return false;
  if (!request_.timeline.empty() && request_.timeline != timeline_name_of(all_, all_.series)) return false;
  if (when.zxid) return *when.zxid > archived();
  return when.time_ms && end_time_ms(store_, all_, coverage_of(all_).ranges.back()) <= *when.time_ms;
} catch (const backup_error& e) {
  if (e.kind() != problem_kind::corrupted_backup && e.kind() != problem_kind::key_mismatch) throw;
  has_unreadable_end_ = e.kind() == problem_kind::corrupted_backup;
  return false;  // The restore fails at the same file, unless the moment comes first.
}

undelete_plan undelete_history::state_in_repository(const progress& told) const {
  const ensemble_restore operation(env_, {.base_name = request_.base_name,
                                          .when = request_.when,
                                          .configured_data = request_.configured_data,
                                          .timeline = request_.timeline});
  auto made = operation.plan(told);
  // The restore has listed the repository again, and the backup worker may have removed or rewritten a corrupted file
  // meanwhile. This command has then not waited for the archive to reach the moment.
  const bool has_shrunk = request_.timeline.empty() && !all_.bases.empty() && made.point.zxid < archived();
  if (made.point.archive_ends_early && (has_shrunk || has_unreadable_end_) && !request_.when.allow_gap)
    throw archive_gap("the repository has changed while this command was running, and may lack transactions after " +
                      to_hex(made.point.zxid) + "; run the command again");
  return {std::nullopt, std::move(made.point), std::move(made.restored)};
}

/// Returns once the history reaches `needed`. Waits for `own` too if it can arrive, because it identifies the ensemble.
void undelete_history::wait_for(zxid_t needed, const own_transaction& own, running_ensemble& ensemble) {
  const auto deadline_ms = ensemble.monotonic_ms() + (target_ == kinship::foreign ? 0 : request_.wait_ms);
  const auto awaited = all_.log.empty() && request_.data.empty() ? needed : own.last;
  while (!reaches(awaited) && ensemble.monotonic_ms() < deadline_ms) {
    ensemble.idle_ms(500);
    all_ = without_marked_files(list_own_head(env_, own_data()));
    if (all_.bases.empty())
      throw std::runtime_error("the repository no longer lists a base backup; check `troupe backup list`");
  }
  if (live_end_ != 0 || reaches(needed)) return;
  const auto what = "the repository ends at " + to_hex(archived()) + ", and the ensemble is at " + to_hex(needed);
  if (target_ == kinship::unknown)
    env_.warn(what +
              ". They share no znode, so the backups are taken for those of another ensemble. If they are its "
              "own, its writes after that end are missing from the copy");
  if (target_ != kinship::shared) throw foreign_backups(what);
  if (request_.copies && !request_.data.empty()) require_same_ensemble(own);
  const auto advice = request_.data.empty() ? "on the machine of a node, --data=DATA-DIR reads the rest from its log"
                                            : "the transaction log in " + request_.data.string() +
                                                  " does not have the rest, so try another node's --data";
  if (!request_.when.allow_gap) throw archive_lags(what + "; " + advice);
  env_.warn(what);
}

deletion_search undelete_history::search_deletions(const progress& told) const {
  const inherited_log inherited(all_);
  auto starts = all_.bases;
  std::ranges::sort(starts, {}, &manifest::checkpoint);
  // Most deletions are recent, so the search begins at the newest base backup, and doubles its reach.
  for (std::size_t bases = 1;; bases = std::min(2 * bases, all_.bases.size())) {
    deletion_search search(request_.path, request_.since);
    const auto add = [&](const log_record& record) {
      told(0, 0);
      if (inherited.contains(record.zxid)) search.add(record);
      return true;
    };
    for_each_record(store_, all_, starts[starts.size() - bases].checkpoint + 1, add);
    read_node_log(add);
    if (search.is_conclusive() || bases == all_.bases.size()) return search;
  }
}

undelete_plan undelete_history::undo_last_deletion(const progress& told) const {
  const auto& path = request_.path;
  const auto search = search_deletions(told);
  const auto& found = search.found();
  require_no_gap_since(found.value_or(deletion{}));
  require_no_hidden_deletion(env_, request_, all_, found ? found->last.zxid : 0);
  if (found && request_.since != 0 && found->first.zxid != request_.since)
    throw invalid_request(
        std::format("undelete: the deletion of {} at {} cannot have begun with --since={}; `troupe log --path={}` "
                    "lists the deletes",
                    path, to_hex(found->last.zxid), to_hex(request_.since), path));
  std::string choices;
  for (const auto& below : search.found_below())
    choices += undo_hint("--at", below.first.zxid, std::format("{} of the znodes below {}", below.znodes, path),
                         below.last.time_ms);
  // Only the operator knows which deletion was the accident, and which a redeployment or ordinary work.
  if (found && !choices.empty() && request_.since == 0) {
    for (const auto& first : found->choices.empty() ? std::vector{found->first} : found->choices)
      choices += undo_hint("--since", first.zxid, path + " itself, which began", first.time_ms);
    throw ambiguous_deletion(path +
                             " was created again, and has lost znodes since; nothing was changed. Choose:" + choices);
  }
  if (found && !found->choices.empty()) offer_beginnings(*found, told);
  if (found) {
    auto planned = state_before(found->first.zxid, told);
    planned.undone = found;
    return planned;
  }
  const auto begins_ms = std::ranges::min_element(all_.bases, {}, &manifest::checkpoint)->checkpoint_ms;
  throw no_deletion(path + " was not deleted since " + utc_text(begins_ms) +
                    ", where the repository begins; name the deleted znode itself, or a moment with --at" +
                    other_series_hint(all_, {}) + choices);
}

undelete_plan undelete_history::state_before(zxid_t first, const progress& told) const {
  auto when = request_.when;
  when.zxid = first - 1;
  return state_at(when, told);
}

/// Calls `visit` just before the tree loses each znode of the subtree.
void undelete_history::replay(restored_tree& restored, zxid_t last,
                              const std::function<void(const deleted_znode&)>& visit, const progress& told) const {
  const auto& tree = restored.tree();
  const inherited_log inherited(all_);
  const auto apply = [&](const log_record& record) {
    told(0, 0);
    if (record.zxid > tree.zxid() && record.zxid <= last && inherited.contains(record.zxid)) {
      for_each_deleted(tree, record, request_.path, visit);
      restored.apply(record);
    }
    return record.zxid < last;
  };
  if (tree.zxid() < archived()) for_each_record(store_, all_, tree.zxid() + 1, apply);
  if (tree.zxid() < last) read_node_log(apply);
  if (tree.zxid() != last)
    throw archive_gap(
        std::format("the transactions after {} up to {} cannot be read any more", to_hex(tree.zxid()), to_hex(last)));
}

void undelete_history::replay_deletion(undelete_plan& plan, const deletion_visitor& visit, const progress& told) const {
  const auto& found = plan.undone.value();
  undone_znodes undone(request_.path, found.author, found.first.zxid);
  const auto decide = [&](const deleted_znode& znode) { visit(plan.earlier->tree(), znode, undone.add(znode)); };
  replay(*plan.earlier, found.last.zxid, decide, told);
}

/// One replay counts the znodes of all choices.
void undelete_history::offer_beginnings(const deletion& found, const progress& told) const {
  struct choice {
    dated_zxid first;
    undone_znodes undone;
    std::unordered_set<std::size_t> path_hashes{};  ///< a name may have been deleted several times
  };
  std::vector<choice> choices;
  choices.reserve(found.choices.size());
  for (const auto& first : found.choices) choices.push_back({first, {request_.path, found.author, first.zxid}});
  const auto count = [&](const deleted_znode& znode) {
    for (auto& one : choices)
      if (one.undone.add(znode)) one.path_hashes.insert(std::hash<std::string>{}(znode.path));
  };
  const auto earliest = found.choices.front().zxid;
  replay(*state_before(earliest, told).earlier, found.last.zxid, count, told);
  auto text = std::format(
      "it is not clear where the deletion of {} began, because {}; nothing was changed. Choose:", request_.path,
      earliest < found.first.zxid ? "an earlier deletion may have stopped halfway"
                                  : "other sessions have created znodes in the subtree meanwhile");
  for (const auto& one : choices | std::views::reverse)
    text +=
        std::format("\n--since={} restores {} {}, deleted from {} on", to_hex(one.first.zxid), one.path_hashes.size(),
                    one.path_hashes.size() == 1 ? "znode" : "znodes", utc_text(one.first.time_ms));
  throw unclear_beginning(text, earliest);
}

undelete_plan undelete_history::state_at(const moment& when, const progress& told) const {
  auto in_archive = when;
  if (live_end_ != 0 && when.zxid) in_archive.zxid = std::min(*when.zxid, archived());
  const auto base = choose_base(all_, request_.base_name, in_archive);
  require_related_to_newest(all_, base);
  if (live_end_ != 0 && all_.end_of(base) == archived()) in_archive.allow_gap = true;
  auto restored = restore(store_, all_, base, in_archive, told);
  bool done = restored->tree().zxid() != archived();
  time_limit limit(when.time_ms);
  if (!done || when.time_ms)
    read_node_log([&](const log_record& record) {
      done = done || (when.zxid ? record.zxid > *when.zxid : time_of(record) > when.time_ms);
      if (done)
        limit.add_left_out(record);
      else
        restored->apply(record);
      return !done || when.time_ms;
    });
  limit.require_unambiguous(restored->tree().zxid());
  const restore_point point{.zxid = restored->tree().zxid(),
                            .time_ms = restored->time_ms() != 0 ? restored->time_ms() : base.checkpoint_ms};
  return {std::nullopt, point, std::move(restored)};
}

/// Another ensemble may have started a timeline in the repository, and its deletions and data are not ours.
/// `committed` must be more recent than the listing.
void undelete_history::require_not_ahead_of(zxid_t committed) const {
  if (archived() <= committed) return;
  throw foreign_backups("the repository ends at " + to_hex(archived()) + ", and the ensemble is only at " +
                        to_hex(committed) +
                        ": its newest backups are of another ensemble or timeline. Name this ensemble's "
                        "repository, or add --copy and --at to copy from those backups");
}

void undelete_history::require_same_ensemble(const own_transaction& own) const {
  const auto of_node = request_.data.empty() ? log_owner::unknown : owner_of(env_.open_node(request_.data), own);
  try {
    if (!request_.data.empty()) require_backups_of(env_.open_node(request_.data), own.last, store_, all_);
  } catch (const foreign_backups& e) {
    if (of_node == log_owner::this_ensemble) throw;
    // The data directory may be the stranger, so a copy must not conclude that the backups are.
    throw std::runtime_error(e.what());
  }
  const auto of_archive = owner_of(store_, all_, own);
  if (of_node == log_owner::another_ensemble || of_archive == log_owner::another_ensemble)
    throw foreign_backups((of_node == log_owner::another_ensemble ? request_.data.string() : "the repository") +
                          " is of another ensemble or timeline than " + request_.servers +
                          "; check --server. To copy between ensembles, add --copy");
  if (of_node == log_owner::unknown && of_archive == log_owner::unknown)
    env_.warn("cannot confirm that the repository belongs to the ensemble at " + request_.servers +
              "; on the machine of a running node, --data=DATA-DIR checks that");
}

zxid_t undelete_history::archived() const { return all_.end_of(all_.bases.back()); }

bool undelete_history::reaches(zxid_t zxid) { return archived() >= zxid || node_log_reaches(zxid); }

bool undelete_history::node_log_reaches(zxid_t zxid) {
  if (request_.data.empty()) return false;
  zxid_t last = 0;
  node_log log(env_.open_node(request_.data));
  if (log.is_replaced()) return false;
  log.read(archived(), zxid, [&](const log_record& record) {
    last = record.zxid;
    return true;
  });
  live_end_ = last == zxid ? zxid : 0;
  return live_end_ != 0;
}

void undelete_history::read_node_log(const std::function<bool(const log_record&)>& f) const {
  if (live_end_ != 0 && !node_log(env_.open_node(request_.data)).read(archived(), live_end_, f))
    throw node_log_trimmed(request_.data.string() + ": its transaction log was trimmed meanwhile; try again");
}

/// A gap could hide a later deletion, or the beginning of the one that was found. Only zxids show that a gap lies before a
/// deletion, because a clock may have gone back.
void undelete_history::require_no_gap_since(const deletion& found) const {
  const auto earliest_ms = found.first.time_ms - deletion_search::longest_pause_ms;
  const auto covered = coverage_of(all_);
  for (std::size_t i = 0; i < covered.ranges.size(); ++i) {
    const auto* gap = covered.gap_after(covered.ranges[i].last);
    if (gap == nullptr || gap->new_timeline) continue;
    const bool is_closed = gap->resumes != 0;
    if (is_closed ? gap->resumes < found.first.zxid && covered.ranges[i + 1].first_ms < earliest_ms : live_end_ != 0)
      continue;
    const auto what = gap->text() + "; a deletion of " + request_.path + " may lie in the gap";
    if (!request_.when.allow_gap) throw archive_gap(what);
    env_.warn(what);
  }
}

}  // namespace troupe::backup
