#include "persistence/backup/ownership/earlier_releases.hpp"

#include <algorithm>

#include "persistence/backup/repository/restoring.hpp"
#include "persistence/backup/repository/taking.hpp"
#include "persistence/directory/directory_state.hpp"

namespace troupe::backup {

namespace {

bool has_id_of(const zab::history_identity& writer, const manifest& base) {
  return base.history.id != 0 && (writer.id == base.history.id || writer.descends_from(base.history.id));
}

std::optional<std::int64_t> archived_time_ms(const store& repository, contents all, zxid_t zxid) {
  std::optional<std::int64_t> time_ms;
  std::erase_if(all.bases, [&](const manifest& base) { return !repository.can_read(base); });
  for_each_record(repository, all, zxid, [&](const log_record& record) {
    if (record.zxid == zxid) time_ms = time_of(record);
    return false;
  });
  return time_ms;
}

}  // namespace

epoch_chain epochs_without_ids(zxid_t last) {
  epoch_chain chain;
  if (last != 0) chain.append({0, 1, last});
  return chain;
}

epoch_chain comparable_epochs(const manifest& base, const epoch_chain& ours) {
  // An earlier release may have backed up an uncommitted tail, so a zxid that we lack proves nothing. But feature levels only grow:
  // if we had epoch ids by then, the backup is of another history.
  return base.epochs.empty() && ours.up_to(base.last).last_id() != 0 ? epochs_without_ids(base.last) : base.epochs;
}

bool earlier_backups::are_writers() const {
  const auto& newest = all.bases.back();
  return has_id_of(writer, newest) || are_remembered() ||
         (newest.instance != 0 &&
          newest.instance == *persistence::read_directory(request.node.data, *request.node.on).instance);
}

bool earlier_backups::are_remembered() const {
  if (repository_id) return *repository_id == request.recorded.repository_id;
  return std::ranges::any_of(request.recorded.catalog.bases, [&](const auto& base) {
    return base.last == all.bases.back().last && base.taken_ms == all.bases.back().taken_ms;
  });
}

bool earlier_backups::are_writers_parent() const {
  const auto is_parent = [&](const manifest& base) { return writer.descends_from(derived_id(base.sha256)); };
  return std::ranges::any_of(all.bases, is_parent) ||
         (repository_id && writer.descends_from(repository_ancestor(*repository_id).id));
}

bool earlier_backups::may_be_writers() const {
  // During a rolling upgrade or after a rollback of the release, backups without an id follow those that have one.
  const auto may_be_own = [&](const manifest& base) { return base.history.id == 0 || has_id_of(writer, base); };
  return request.by_hand && !repository_id && all.log.empty() && std::ranges::all_of(all.bases, may_be_own);
}

void earlier_backups::require_no_contradiction() const {
  const auto& newest = all.bases.back();
  if (!has_id_of(writer, newest) && !newest.ensemble.empty() && newest.ensemble != ensemble_name_of(request.node))
    refuse_writer("its name is '" + newest.ensemble + "'");
  if (!request.by_hand || request.committed >= newest.last) return;
  const auto own = node_log(request.node).record_at(request.committed);
  if (!own || time_of(*own) <= newest.taken_ms) return;
  const auto archived_ms = archived_time_ms(repository, all, own->zxid);
  if (archived_ms == time_of(*own)) return;
  const auto zxid = persistence::zxid_text(own->zxid);
  if (archived_ms) refuse_writer("this node's transaction log differs from them at " + zxid);
  refuse_writer("this node's transaction " + zxid + " is younger than the more complete backup " + newest.name +
                " (if a clock was set back, back up a node that serves)");
}

}  // namespace troupe::backup
