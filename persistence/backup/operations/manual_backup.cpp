#include "persistence/backup/operations/manual_backup.hpp"

#include <algorithm>
#include <set>
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/repository/base_names.hpp"
#include "persistence/backup/repository/fresh_checkpoint.hpp"
#include "persistence/backup/repository/operation_test.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/log/commit_point.hpp"

namespace troupe::backup {

using persistence::storage_error;

namespace {

/// A running node records its commit point with a delay.
constexpr int commit_point_attempts = 150;
constexpr std::int64_t commit_point_pause_ms = 20;
constexpr int listing_attempts = 10;

zxid_t recorded_commit_point(const node_files& node) {
  const auto point = persistence::read_commit_point(node.data, *node.on);
  // Only the record itself proves that the log before it is the committed history.
  const bool is_logged = point != 0 && node_log(node).record_at(point);
  const persistence::lmdb_state checkpoint(node.data / "state", persistence::storage_settings{}.map_size_bytes,
                                           *node.on);
  // A checkpoint that was copied from the leader is in place a moment before the log continues it.
  if (node_log(node).is_replaced()) return 0;
  return std::max(checkpoint.zxid(), is_logged ? point : 0);
}

/// Backups are ordered by the node's accepted epoch first, which a node learns before it has caught up.
void require_no_step_back(const contents& all, const node_files& node, zxid_t committed) {
  if (all.bases.empty()) return;
  const auto& newest = all.bases.back();
  if (committed >= newest.last || node_log(node).epoch() <= newest.epoch) return;
  throw node_lags(node.data.string() + ": is known to be committed only up to " + persistence::zxid_text(committed) +
                  ", and its backup would supersede the more complete backup " + newest.name +
                  "; back up a node that serves. If the ensemble was rolled back, add --take-over");
}

/// If nothing was written since a backup, that backup stands in for the new one.
void check_repeated_backup(store& repository, const contents& all, const std::string& name, const progress& told) {
  const auto* same = find_same_moment(all, name);
  if (same == nullptr || same->key != repository.key_id()) return;
  try {
    repository.open(*same).check_sum(*same, told);
  } catch (const corrupted_file&) {
    repository.mark_corrupted(same->file_name(), true);
  } catch (const unreadable_file&) {
    if (repository.has(same->file_name())) throw;  // Otherwise it was pruned since the listing.
  }
}

/// The node was admitted to the repository before this wait, so it must still have the same history afterwards.
void shorten_log(const node_files& node, zxid_t committed, const progress& told) {
  std::optional<lineage> before;
  await_fresh_checkpoint(node, [&] {
    if (!before) before = node_log(node).lineage_at(committed);
    told(0, 1);
  });
  if (!before) return;
  const node_log log(node);
  const auto after = log.lineage_at(committed);
  if (log.is_replaced() || after.mark != before->mark || after.history.id != before->history.id)
    throw node_lags(node.data.string() + ": the data was replaced during the backup; run the command again");
}

void require_working_operations(environment& env) {
  const auto verdict = test_operations(env.repository(), operation_test_file(env.now_ms(), env.random()), env.now_ms());
  const auto text = verdict.text() + (verdict.error.empty() ? "" : " (" + verdict.error + ")");
  if (verdict.prevents_backups()) throw unreadable_file(text, problem_kind::faulty_operation);
  if (verdict.faulty != operation::none) env.warn(text);
}

[[noreturn]] void refuse_leased(const foreign_lease& lease) {
  throw lease_held("another ensemble holds the lease on the repository for " +
                   std::to_string(lease.remaining_ms / 1000 + 1) +
                   " s more. Name another repository, or stop that ensemble and retry when its lease (lease.json) "
                   "has expired. If that ensemble is stopped and the wait does not shrink, remove lease.json");
}

}  // namespace

manual_backup::manual_backup(environment& env, const manual_backup_request& request)
    : env_(env),
      request_{.node = env.open_node(request.data),
               .by_hand = true,
               .take_over = request.take_over,
               .new_key = request.new_key},
      store_(env.repository()) {
  require_known_repository(env, request.data);
  // The lease may pass from the stopped owner to this ensemble's worker, whose token the node records a moment later.
  constexpr std::size_t max_holders = 2;
  for (std::set<std::uint64_t> holders;;) {
    survey();
    const auto lease = check_owner();
    ends_foreign_lease_ = request.take_over && lease.exists;
    if (lease.remaining_ms == 0) break;
    const bool may_wait = (request.take_over || plan_.admitted.is_fork || lease.rival.token == 0 || !holders.empty()) &&
                          holders.size() < max_holders;
    if (!may_wait || !holders.insert(lease.rival.token).second) refuse_leased(lease);
    wait_for_change(lease);
  }
  listing_ = listing_.of_series(plan_.admitted.series);
  plan_.owner_unknown = !plan_.admitted.confirmed && !request.take_over;
  require_no_step_back(listing_, request_.node, plan_.committed);
}

void manual_backup::survey() {
  request_.recorded = recorded_backups(env_, request_.node.data);
  for (int attempt = 1;; ++attempt) {
    listing_ = store_.list();
    find_commit_point();
    request_.committed = plan_.committed;
    try {
      plan_.admitted = admit(store_, listing_, read_repository_id(store_), request_);
      break;
    } catch (const unreadable_file&) {
      // The worker may have merged or pruned the file since the listing.
      if (attempt == listing_attempts || store_.list().log == listing_.log) throw;
    }
  }
}

void manual_backup::find_commit_point() {
  const auto& node = request_.node;
  if (node_log(node).is_replaced())
    throw node_lags(node.data.string() + ": the node has not finished copying the leader's data; back up another node");
  plan_.logged = node_log(node).last();
  if (node_log(node).decides_alone()) {
    env_.sync_journal(node.data);
    plan_.committed = plan_.logged;
    return;
  }
  plan_.committed = recorded_commit_point(node);
  // A new ensemble serves a moment before it logs its first transaction.
  const auto awaited = std::max<zxid_t>(plan_.logged, 1);
  for (int attempt = 0; attempt < commit_point_attempts && plan_.committed < awaited; ++attempt) {
    env_.sleep_ms(commit_point_pause_ms);
    plan_.committed = recorded_commit_point(node);
  }
  if (plan_.committed == 0)
    throw node_lags(node.data.string() +
                    ": no transaction is known to be committed; back up a node that serves, or see `troupe recover`");
}

/// A clone or a restore drill may run the same cron job as the original ensemble.
foreign_lease manual_backup::check_owner() const {
  const auto& admitted = plan_.admitted;
  const bool replaces_owner = admitted.new_timeline || (request_.take_over && !admitted.confirmed);
  if (!request_.take_over && !needs_lease(admitted)) return {};
  if (replaces_owner && persistence::read_directory(request_.node.data, *request_.node.on).is_unassigned())
    throw storage_error("the repository has backups of another ensemble, and no node has started on " +
                        request_.node.data.string() + "; start the node first, or name another repository");
  // Without a lease, nothing shows whether the other fork still takes its backups.
  if (admitted.is_fork && !request_.take_over && !store_.has(lease_name))
    refuse_writer("this node's history has forked from theirs, by a clone or a rollback");
  const auto members = persistence::read_directory(request_.node.data, *request_.node.on).members.or_if_corrupt({});
  auto claim = claim_of(admitted, listing_, addresses_of(members.value_or(zab::membership{})));
  claim.continues = !replaces_owner;
  const auto lease = check_foreign_lease(store_, claim, request_.recorded, env_.now_ms());
  if (!request_.take_over) lease.require_no_other_owner();
  return lease;
}

void manual_backup::wait_for_change(const foreign_lease& lease) {
  constexpr std::int64_t pause_ms = 1000;
  env_.warn("waiting up to " + std::to_string(lease.remaining_ms / 1000 + 1) +
            " s to see whether the owner of the repository still runs");
  const auto before = store_.get_text(lease_name);
  for (auto left_ms = lease.remaining_ms; left_ms > 0 && store_.get_text(lease_name) == before; left_ms -= pause_ms)
    env_.sleep_ms(pause_ms);
}

manifest manual_backup::execute(const progress& told) {
  if (listing_.every_base().empty()) require_working_operations(env_);
  shorten_log(request_.node, plan_.committed, told);
  const auto name = series_prefix(listing_.series) + name_of(node_log(request_.node).epoch(), plan_.committed);
  check_repeated_backup(store_, listing_, name, told);
  auto base = store_.prepare_base(request_.node, plan_.committed, env_.now_ms(), told, listing_.series);
  const auto& writer = plan_.admitted.writer;
  store_.upload_base(base, list_as_owner(store_, listing_, writer), false);
  const auto after = list_as_owner(store_, listing_, writer);
  const auto& own = base.described;
  // Once a later backup is listed, pruning takes our file for abandoned.
  if (!after.bases.empty() && after.bases.back().last >= own.last && !store_.has(own.file_name()) &&
      !store_.can_download(own.file_name()))
    return after.bases.back();
  store_.publish_base(base);
  if (ends_foreign_lease_)
    end_foreign_lease(store_, writer.origin.mark.text(), recorded_backups(env_, request_.node.data).rival,
                      env_.now_ms());
  return base.described;
}

}  // namespace troupe::backup
