#include "persistence/backup/ownership/own_history.hpp"

#include <algorithm>
#include <iterator>
#include <limits>

#include "persistence/backup/operations/undelete_errors.hpp"
#include "persistence/backup/ownership/comparison.hpp"
#include "persistence/backup/repository/restoring.hpp"
#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"
#include "schema/zookeeper.hpp"

namespace troupe::backup {

namespace {

zxid_t last_inherited(const contents& all, const manifest& base) {
  const auto& newest = all.bases.back();
  if (!conflicts(relate(lineage_of(base), lineage_of(newest)))) return std::numeric_limits<zxid_t>::max();
  // The log of a base backup may continue under a new id, so the latest ancestor on its timeline counts.
  for (const auto& ancestor : newest.history.ancestors) {
    const auto is_of_ancestor = [&](const manifest& other) {
      return other.history.id == ancestor.id && relate(lineage_of(base), lineage_of(other)) == relation::same;
    };
    if (std::ranges::any_of(all.bases, is_of_ancestor)) return ancestor.branch_zxid;
  }
  return 0;
}

/// The log does not name a local session. The form must then suffice: applications have no use for a multi with nothing but a check.
bool is_own_transaction(const log_record& record, session_id session) {
  wire::flat_message message(record.payload);
  const auto transaction = message.get<wire::Transaction>();
  if (transaction.getSession() != 0) return transaction.getSession() == session;
  const auto changes = transaction.getChanges();
  return changes.size() == 1 && changes[0].getOp() == static_cast<std::int32_t>(zk::op::check);
}

/// For the records after `own.after`, oldest first.
auto owner_search(const own_transaction& own, log_owner& found) {
  return [&own, &found](const log_record& record) {
    if (is_own_transaction(record, own.session))
      found = log_owner::this_ensemble;
    else if (record.zxid == own.last)
      found = log_owner::another_ensemble;
    return found == log_owner::unknown && record.zxid < own.last;
  };
}

}  // namespace

inherited_log::inherited_log(const contents& all) {
  for (const auto& base : all.bases) ends_[base.checkpoint] = last_inherited(all, base);
}

bool inherited_log::contains(zxid_t zxid) const {
  const auto later = ends_.lower_bound(zxid);
  return later != ends_.begin() && zxid <= std::prev(later)->second;
}

log_owner owner_of(const store& repository, const contents& all, const own_transaction& own) {
  auto found = log_owner::unknown;
  if (repository.can_read(all.bases.back())) for_each_record(repository, all, own.after + 1, owner_search(own, found));
  return found;
}

log_owner owner_of(const node_files& node, const own_transaction& own) {
  auto found = log_owner::unknown;
  node_log log(node);
  if (!log.is_replaced()) log.read(own.after, own.last, owner_search(own, found));
  return found;
}

void require_backups_of(const node_files& node, zxid_t committed, const store& repository, const contents& all) {
  const auto& newest = all.bases.back();
  const auto refuse = [&](const std::string& why) {
    throw foreign_backups("the backup " + newest.name + " is of another ensemble or timeline than " +
                          node.data.string() + ": " + why +
                          ". Name the repository and a data-dir of the same ensemble");
  };
  if (node_log(node).is_replaced()) return;
  const auto own = node_log(node).lineage_at(committed);
  if (conflicts(relate(lineage_of(newest), own)) && !own.history.descends_from(newest.history.id))
    refuse("their ensemble ids are " + history_id_text(newest.history) + " and " + history_id_text(own.history));
  const auto history = read_history(node, node_log(node).last_committed(committed));
  if (relate(lineage_of(newest), own) != relation::same) {
    if (descends_from_other_fork(history, repository, all)) refuse("the node was recovered from another fork");
  } else {
    const auto found = compare_with_archive(history, repository, all).found;
    if (conflicts(found)) refuse("their transaction logs differ");
    if (found != zab::relation::unknown) return;
  }
  const auto end = all.end_of(newest);
  const auto logged = node_log(node).record_at(end);
  if (!logged || !repository.can_read(newest)) return;
  for_each_record(repository, all, end, [&](const log_record& archived) {
    if (archived.zxid == end && time_of(archived) != time_of(*logged))
      refuse("their transaction logs differ at " + persistence::zxid_text(end));
    return false;
  });
}

void require_related_to_newest(const contents& all, const manifest& base) {
  const auto& newest = all.bases.back();
  if (relate(lineage_of(base), lineage_of(newest)) != relation::foreign) return;
  throw persistence::storage_error("the backup " + base.name + " is of another ensemble (history " +
                                   history_id_text(base.history) +
                                   "), which used the repository earlier; `troupe undelete --copy` can copy from it");
}

}  // namespace troupe::backup
