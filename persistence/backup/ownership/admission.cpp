#include "persistence/backup/ownership/admission.hpp"

#include <algorithm>
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/backup/repository/restoring.hpp"
#include "persistence/backup/repository/taking.hpp"
#include "persistence/directory/instance_file.hpp"

namespace troupe::backup {

using persistence::storage_error;

namespace {

[[noreturn]] void refuse_writer(const std::string& why) {
  throw backup_error(problem_kind::foreign_repository, "the repository has backups of another ensemble: " + why +
                                                           "; give each ensemble its own repository");
}

[[noreturn]] void refuse_foreign(const std::string& file, const lineage& owner, const lineage& writer) {
  refuse_writer(file + " is of another ensemble (history " + history_id_text(owner.history) +
                ") than this node (history " + history_id_text(writer.history) + ")");
}

class admission_check {
 public:
  admission_check(const store& repository, contents all, std::optional<std::uint64_t> id, const write_request& request)
      : store_(repository), all_(std::move(all)), id_(id), request_(request) {
    result_.writer = node_log(request.node).lineage_at(request.committed);
  }

  admission run() {
    if (is_drill(writer().mark))
      throw storage_error(
          "this ensemble is a restore drill, which never writes backups; to get an ensemble that does, restore without "
          "--drill");
    all_.require_newest();
    if (all_.bases.empty()) {
      check_log_without_base();
      return result_;
    }
    check_key();
    const bool has_backups = std::ranges::find(all_.bases, writer().mark, &manifest::timeline) != all_.bases.end();
    if (!writer().mark.empty() && !has_backups)
      check_restored_writer();
    else if (request_.take_over && diverge(lineage_of(newest()), writer()))
      start_timeline(false);
    else
      check_continuation();
    return result_;
  }

 private:
  const manifest& newest() const { return all_.bases.back(); }
  const lineage& writer() const { return result_.writer; }

  /// True if the writer's ensemble was restored from a backup in this repository that had no history id.
  bool descends_from_repository() const { return id_ && writer().history.descends_from(repository_ancestor(*id_).id); }

  /// The first base backup may be in progress, or the manifests may be lost.
  void check_log_without_base() const {
    if (all_.log.empty() || request_.take_over || descends_from_repository()) return;
    const auto last = std::ranges::max(all_.log, {}, &log_piece::last);
    lineage owner;
    const auto read_label = [&](container_reader& parts) {
      while (parts.next()) {
      }
      owner = parse_label(parts.label());
    };
    try {
      store_.open(last).read(read_label, no_progress);
    } catch (const damaged_file&) {
      return;  // Nothing here can be restored, and nothing names an owner.
    }
    if (diverge(owner, writer()) && !are_related(owner.history, writer().history))
      refuse_foreign(last.name(), owner, writer());
  }

  void check_key() const {
    if (newest().key.empty() || store_.can_read(newest())) return;
    if (request_.new_key && !store_.key_id().empty()) return;
    throw backup_error(problem_kind::key_mismatch,
                       std::string(key_problem_prefix) + "the repository is encrypted with the key " + newest().key +
                           ", but this backup would use " + key_text(store_.key_id()) +
                           ". Add the repository's key to the key file (key-file); if that key is lost, run `troupe "
                           "backup now --new-key` with a new one");
  }

  bool is_recorded_repository() const {
    const auto& recorded = request_.recorded;
    if (id_) return *id_ == recorded.repository_id;
    return std::ranges::any_of(recorded.catalog.bases, [&](const auto& base) {
      return base.last == newest().last && base.taken_ms == newest().taken_ms;
    });
  }

  bool has_taken_newest() const {
    const auto& node = request_.node;
    return newest().instance != 0 && newest().instance == persistence::read_instance(node.data, *node.on);
  }

  void check_restored_writer() {
    // An ensemble that has backups elsewhere was not restored just now: it has been given the wrong repository.
    const bool uses_another = !request_.by_hand && !request_.recorded.base_name.empty() && !is_recorded_repository();
    const bool proven = !uses_another && is_successor();
    if (!proven && !request_.take_over) refuse_unproven();
    start_timeline(proven);
  }

  bool is_successor() {
    const auto& history = writer().history;
    if (newest().history.descends_from(history.id)) return false;
    const auto is_parent = [&](const manifest& base) { return history.descends_from(derived_id(base.sha256)); };
    if (are_related(history, newest().history) || std::ranges::any_of(all_.bases, is_parent)) return true;
    if (descends_from_repository()) return true;
    if (newest().history.id != 0 && !history.ancestors.empty()) return false;
    if (is_recorded_repository()) return true;
    // Release 0.2 records no timeline, so these may be the writer's own backups.
    find_end();
    return log_holds_end();
  }

  void start_timeline(bool proven) {
    result_.new_timeline = true;
    result_.proven = proven;
    result_.end.reset();
    result_.corrupted.clear();
    // File names order the repository, and the log of the earlier timeline must not seem to continue the new base backup.
    result_.must_reach = all_.end_of(newest()) + 1;
  }

  void check_continuation() {
    const auto& base = newest();
    const auto& history = writer().history;
    if (!base.timeline.empty() && base.timeline != writer().mark)
      throw backup_error(problem_kind::foreign_repository,
                         "the repository is used by another ensemble, which was restored or recovered (timeline " +
                             base.timeline + "); give each ensemble its own repository");
    const bool is_owner =
        base.history.id != 0 && (history.id == base.history.id || history.descends_from(base.history.id));
    if (diverge(lineage_of(base), writer()) || base.history.descends_from(history.id))
      refuse_foreign(base.name, lineage_of(base), writer());
    if (!is_owner && !base.ensemble.empty() && base.ensemble != ensemble_name_of(request_.node))
      refuse_writer("its name is '" + base.ensemble + "'");
    find_end();
    result_.must_reach = result_.end ? result_.end->zxid : base.last;
    const bool holds_end = log_holds_end();
    result_.proven = is_owner || holds_end || is_recorded_repository() || has_taken_newest();
    if (result_.proven || request_.take_over) return;
    const bool may_catch_up = !request_.by_hand && request_.committed < result_.must_reach;
    // A cron job of an earlier release has recorded nothing that could serve as proof, and must keep working.
    // During a rolling upgrade or after a rollback, its backups follow those that have an id.
    const auto may_be_ours = [&](const manifest& one) {
      return one.history.id == 0 || one.history.id == history.id || history.descends_from(one.history.id);
    };
    const bool only_by_hand =
        request_.by_hand && !id_ && all_.log.empty() && std::ranges::all_of(all_.bases, may_be_ours);
    if (!may_catch_up && !only_by_hand) refuse_unproven();
  }

  [[noreturn]] void refuse_unproven() const {
    // A node that has yet to catch up may not know its ensemble's id, and --take-over would not help it.
    const bool may_lag = request_.by_hand && writer().history.id == 0 && request_.committed < result_.must_reach;
    throw backup_error(
        problem_kind::foreign_repository,
        "the repository has backups of another ensemble, as far as this node can tell: nothing links the backup " +
            newest().name + " (history " + history_id_text(newest().history) + ") to this node (history " +
            history_id_text(writer().history) +
            "). Give each ensemble its own repository; if the repository is meant for this ensemble, run `troupe "
            "backup "
            "now --take-over --config-file=FILE`" +
            (may_lag ? ". If this node only lags, back up a node that serves" : ""));
  }

  /// Throws if the log contradicts the repository. Equal ids do not rule that out, because a copied data directory keeps its id.
  bool log_holds_end() const {
    if (request_.by_hand && request_.committed < newest().last) check_lagging_log();
    node_log log(request_.node);
    if (log.is_replaced()) return false;
    const auto& end = result_.end;
    if (!end || request_.committed < end->zxid) return false;
    const auto own = log.record_at(end->zxid);
    if (own ? time_of(*own) != end->time_ms : end->surely_committed && log.spans(end->zxid))
      refuse_different(end->zxid);
    return own.has_value();
  }

  /// A transaction that is younger than a backup with later zxids is suspect, but a clock may have been set back in between.
  void check_lagging_log() const {
    if (node_log(request_.node).is_replaced()) return;
    const auto own = node_log(request_.node).record_at(request_.committed);
    if (!own || time_of(*own) <= newest().taken_ms) return;
    std::optional<std::int64_t> archived_ms;
    auto readable = all_;
    std::erase_if(readable.bases, [&](const manifest& base) { return !store_.can_read(base); });
    for_each_record(store_, readable, own->zxid, [&](const log_record& record) {
      if (record.zxid == own->zxid) archived_ms = time_of(record);
      return false;
    });
    if (archived_ms == time_of(*own)) return;
    if (archived_ms) refuse_different(own->zxid);
    throw backup_error(
        problem_kind::foreign_repository,
        "the repository has backups of another ensemble, or a clock was set back: this node's transaction " +
            persistence::zxid_text(own->zxid) + " is younger than the more complete backup " + newest().name +
            ". Give each ensemble its own repository, or back up a node that serves");
  }

  [[noreturn]] static void refuse_different(zxid_t zxid) {
    refuse_writer("this node's transaction log differs from them at " + persistence::zxid_text(zxid));
  }

  /// A command may have been cut off in its `put`: of the last log file, or of a merged one whose parts are still there.
  void find_end() {
    result_.end.reset();
    if (newest().records != 0) result_.end = archived_transaction{newest().last, newest().last_ms, false};
    if (!store_.can_read(newest()) || request_.new_key) return;
    const auto chain = pieces_after(newest().last, all_.log);
    for (const auto& piece : chain) {
      const auto is_part = [&](const log_piece& other) {
        return other.after == piece.after && other.last < piece.last;
      };
      if (piece != chain.back() && std::ranges::none_of(all_.log, is_part)) continue;
      try {
        store_.open(piece).read([this](container_reader& parts) { read_end(parts); }, no_progress);
      } catch (const damaged_file& e) {
        result_.corrupted.push_back({piece, e.what()});
        std::erase(all_.log, piece);
        return find_end();
      }
    }
  }

  void read_end(container_reader& parts) {
    log_record last;
    while (const auto next = parts.next())
      for_each_record(next->second, [&](log_record record) { last = std::move(record); });
    if (last.zxid == 0) throw std::runtime_error("the file has no transaction");
    require_log_of(newest(), parts.label());
    result_.end = archived_transaction{last.zxid, time_of(last), true};
  }

  const store& store_;
  contents all_;
  std::optional<std::uint64_t> id_;
  const write_request& request_;
  admission result_;
};

}  // namespace

admission admit(const store& repository, const contents& all, std::optional<std::uint64_t> repository_id,
                const write_request& request) {
  return admission_check(repository, all, repository_id, request).run();
}

void require_no_new_owner(const contents& admitted, const contents& now, const lineage& writer) {
  if (now.bases.empty()) return;
  const auto& newest = now.bases.back();
  if (std::ranges::find(admitted.bases, newest.sha256, &manifest::sha256) != admitted.bases.end()) return;
  if (diverge(lineage_of(newest), writer)) refuse_foreign(newest.name, lineage_of(newest), writer);
}

}  // namespace troupe::backup
