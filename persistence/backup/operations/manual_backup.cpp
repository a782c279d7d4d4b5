#include "persistence/backup/operations/manual_backup.hpp"

#include <algorithm>
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/repository/base_names.hpp"
#include "persistence/backup/repository/fresh_checkpoint.hpp"
#include "persistence/backup/repository/operation_test.hpp"
#include "persistence/backup/worker/lease.hpp"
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
                  "; back up a node that serves. If the ensemble was rolled back, write to it first");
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

}  // namespace

manual_backup::manual_backup(environment& env, const manual_backup_request& request)
    : env_(env),
      request_{
          .node = env.open_node(request.data), .new_token = env.random(), .is_last = true, .new_key = request.new_key},
      store_(env.repository()) {
  require_known_repository(env, request.data);
  const auto files = persistence::read_directory(request_.node.data, *request_.node.on);
  request_.members = addresses_of(files.members.or_if_corrupt({}).value_or(zab::membership{}));
  survey();
  const auto& admitted = plan_.admitted;
  if (!admitted.confirmed)
    throw node_lags(request.data.string() +
                    ": ends before the backups, and nothing shows that they are of its ensemble; "
                    "back up a node that serves, or name another repository");
  if (!admitted.succeeded.empty() && files.is_unassigned())
    throw storage_error("the repository has backups of another ensemble, and no node has started on " +
                        request.data.string() + "; start the node first, or name another repository");
  listing_ = listing_.of_series(admitted.series);
  require_no_step_back(listing_, request_.node, plan_.committed);
}

void manual_backup::survey() {
  request_.recorded = recorded_backups(env_, request_.node.data);
  for (int attempt = 1;; ++attempt) {
    listing_ = store_.list_readable();
    find_commit_point();
    request_.committed = plan_.committed;
    try {
      plan_.admitted = admit(store_, listing_, read_repository_id(store_), request_);
      break;
    } catch (const unreadable_file&) {
      // The worker may have merged or pruned the file since the listing.
      if (attempt == listing_attempts || store_.list_readable().log == listing_.log) throw;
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

manifest manual_backup::execute(const progress& told) {
  if (listing_.every_base().empty()) require_working_operations(env_);
  shorten_log(request_.node, plan_.committed, told);
  const auto name = base_prefix(listing_.series) + name_of(node_log(request_.node).epoch(), plan_.committed);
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
  publish(store_, base, listing_, plan_.admitted);
  return base.described;
}

}  // namespace troupe::backup
