#include "persistence/backup/ownership/admission.hpp"

#include <algorithm>
#include <ranges>

#include "persistence/backup/ownership/earlier_releases.hpp"

namespace troupe::backup {

namespace {

enum class standing : std::uint8_t { continues, lags, apart };

/// A timeline that has a base backup, and what the writer's history is to it.
struct compared_timeline : archive_end {
  contents files{};
  standing writer = standing::apart;
  bool is_linked = false;  ///< without epoch ids, a lagging writer may also be of another ensemble

  const manifest& newest() const { return files.bases.back(); }
  const timeline_state& state() const { return files.timelines.at(files.series); }
};

class admission_check {
 public:
  admission_check(const store& repository, contents all, std::uint64_t repository_id, const write_request& request)
      : store_(repository),
        all_(std::move(all)),
        request_(request),
        repository_id_(repository_id),
        is_remembered_(repository_id != 0
                           ? repository_id == request.recorded.repository_id
                           : std::ranges::contains(all_.every_base(), request.recorded.base_name, &manifest::name)) {
    store_.read_leases(all_.timelines);
    heads_ = heads_of(all_.timelines);
    if (is_remembered_ && !request.recorded.base_name.empty()) recorded_ = series_of(request.recorded.base_name);
    result_.writer = read_history(request.node, request.committed);
    result_.members = request.members;
    result_.token = request.recorded.lease_token != 0 ? request.recorded.lease_token : request.new_token;
  }

  admission run() {
    if (writer().mark.drill)
      throw persistence::storage_error(
          "this ensemble is a restore drill, which never writes backups; to get an ensemble that does, restore without "
          "--drill");
    auto own = own_series();
    check_key(own.value_or(recorded_.value_or(all_.series)));
    if (auto found = own ? compare(*own, true) : std::nullopt) {
      if (found->writer != standing::apart) return go_on(*found);
      own.reset();
      result_.token = request_.new_token;
    }
    compare_others(own);
    if (own) return begin(*own);
    for (const auto& other : others_) {
      if (!may_join(other)) continue;
      result_.adopts = !other.state().has_lease;
      return go_on(other);
    }
    for (const auto& other : others_) {
      if (other.writer != standing::lags || recorded_.value_or(other.files.series) != other.files.series) continue;
      result_.confirmed = false;
      return go_on(other);
    }
    result_.adopts = all_.timelines.empty() && request_.may_adopt;
    series_id latest = 0;
    for (const auto& [series, state] : all_.timelines)
      if (state.has_manifest) latest = series;
    return begin(result_.adopts ? 0 : next_series(latest, static_cast<std::uint32_t>(result_.token)));
  }

 private:
  const lineage& writer() const { return result_.writer.origin; }

  // ---- the writer's timeline

  bool has_token_of(series_id series, const timeline_state& state) const {
    const auto token = request_.recorded.lease_token;
    if (token == 0 || series < last_old_series(all_.timelines)) return false;
    if (state.lease && state.lease->token != 0) return state.lease->token == token;
    return series == recorded_ || static_cast<std::uint32_t>(series) == static_cast<std::uint32_t>(token) ||
           (series == 0 && heads_.empty());
  }

  std::optional<series_id> own_series() const {
    std::optional<series_id> own;
    for (const auto& [series, state] : all_.timelines)
      if (has_token_of(series, state) && (!own || own != recorded_)) own = series;
    return own;
  }

  void check_key(series_id series) const {
    auto bases = all_.of_series(series).bases;
    if (bases.empty()) bases = all_.bases;
    if (bases.empty() || bases.back().key.empty() || store_.can_read(bases.back())) return;
    if (request_.new_key && !store_.key_id().empty()) return;
    throw backup_error(problem_kind::key_mismatch,
                       std::string(key_problem_prefix) + "the repository is encrypted with the key " +
                           bases.back().key + ", but this backup would use " + key_text(store_.key_id()) +
                           ". Add the repository's key to the key file (key-file); if that key is lost, run `troupe "
                           "backup now --new-key` with a new one");
  }

  bool may_join(const compared_timeline& other) const {
    if (other.writer == standing::apart || !other.is_linked) return false;
    // An epoch has one leader, so its transactions belong to the timeline that has the others, whoever copies them.
    if (request_.is_last && epoch_of(request_.committed) <= epoch_of(other.archived)) return true;
    // Nobody has a token for backups that were only taken by hand.
    return request_.may_adopt && other.writer == standing::continues && !other.state().has_lease && is_head(other) &&
           shares_member(other);
  }

  admission go_on(const compared_timeline& own) {
    static_cast<archive_end&>(result_) = own;
    result_.series = own.files.series;
    inherit(own.newest().parents);
    if (own.writer == standing::lags) return result_;
    try {
      if (others_.empty()) compare_others(result_.series);
      for (const auto& other : others_)
        if (other.files.series != result_.series) retire_if_succeeded(other);
    } catch (const unreadable_file&) {
      return result_;  // The files of another ensemble must not stop these backups. That timeline stays a head.
    }
    return result_;
  }

  admission begin(series_id series) {
    result_.series = series;
    result_.new_timeline = true;
    const compared_timeline* parent = nullptr;
    for (const auto& other : others_) {
      retire_if_succeeded(other);
      if (other.files.series > series || (parent != nullptr && parent->state().last >= other.state().last)) continue;
      // The files of both are read together, so the undone end of a restored parent must lie below the new zxids.
      if (contains(other) || (is_restored_from(other) && result_.writer.checkpoint > other.state().last &&
                              !descends_from_other_fork(result_.writer, store_, other.files)))
        parent = &other;
    }
    if (parent == nullptr) return result_;
    if (contains(*parent)) result_.archived = parent->archived;
    inherit(parent->newest().parents);
    result_.parents.push_back({parent->files.series, contains(*parent) ? parent->archived : parent->state().last});
    return result_;
  }

  void inherit(const std::vector<inherited_series>& parents) {
    constexpr std::size_t max_parents = 255;  // so that the manifest stays small
    for (const auto& parent : parents | std::views::drop(parents.size() - std::min(parents.size(), max_parents)))
      if (all_.timelines.contains(parent.series)) result_.parents.push_back(parent);
  }

  // ---- the timelines that the writer succeeds

  bool is_head(const compared_timeline& other) const { return std::ranges::contains(heads_, other.files.series); }

  bool shares_member(const compared_timeline& other) const {
    return share_member(request_.members, other.state().lease ? other.state().lease->members : other.newest().members);
  }

  /// Without the key, the end of the log was not compared.
  bool contains(const compared_timeline& other) const {
    return other.writer == standing::continues &&
           (store_.can_read(other.newest()) || other.state().last == other.newest().last);
  }

  bool is_restored_from(const compared_timeline& other) const {
    const auto& [history, mark] = writer();
    const auto& newest = other.newest();
    if (mark.empty() || mark.is_lone_clone() || newest.timeline == mark.text()) return false;
    // A later restore begins in a higher epoch.
    if (newest.history.descends_from(history.id) || request_.committed <= other.state().last) return false;
    return are_related(history, newest.history) || has_parent_without_id(history, other.files, repository_id_) ||
           (is_remembered_ && (newest.history.id == 0 || history.ancestors.empty()));
  }

  /// A revert to disk snapshots looks like a clone beside a stopped original, so a fork succeeds nothing.
  void retire_if_succeeded(const compared_timeline& other) {
    if (is_head(other) && (contains(other) ? is_next_run_of(other) : has_replaced(other)))
      result_.succeeded[other.files.series] = other.state().as_of_now();
  }

  /// A timeline that has outlived one retirement, or has begun after the writer's, is of another ensemble, however idle it is.
  bool is_next_run_of(const compared_timeline& other) const {
    const auto& state = other.state();
    if (!shares_member(other)) return false;
    if (result_.new_timeline && heads_.size() == 1) return true;
    if (state.retired) return state.last > state.retired->last;
    const auto own = all_.timelines.find(result_.series);
    return other.files.series < result_.series || !state.has_lease ||
           (own != all_.timelines.end() && own->second.retired);
  }

  /// With a restore, the operator has chosen the machines. A recovery says no such thing, because it also shrinks a clone.
  bool has_replaced(const compared_timeline& other) const {
    const auto mark = writer().mark.text();
    if (!is_restored_from(other) || (mark.starts_with(recovered_prefix) && !shares_member(other))) return false;
    const auto bases = all_.every_base();
    const auto first = std::ranges::find(bases, mark, &manifest::timeline);
    if (first != bases.end() && (other.state().retired || series_of(first->name) <= other.files.series)) return false;
    return heads_.size() == 1 || !descends_from_other_fork(result_.writer, store_, other.files);
  }

  // ---- comparing

  void compare_others(std::optional<series_id> own) {
    auto wanted = heads_;
    if (recorded_ && !own && !std::ranges::contains(wanted, *recorded_)) wanted.push_back(*recorded_);
    for (const auto series : wanted)
      if (auto found = series != own ? compare(series, series == recorded_) : std::nullopt)
        others_.push_back(std::move(*found));
    std::ranges::stable_sort(others_, {}, &compared_timeline::writer);
  }

  /// Nothing if the series has no base backup.
  std::optional<compared_timeline> compare(series_id series, bool is_known) const {
    compared_timeline result;
    result.files = all_.of_series(series);
    result.files.require_newest();
    if (result.files.bases.empty()) return std::nullopt;
    if (request_.new_key) result.files.log.clear();
    const auto& newest = result.newest();
    if (newest.timeline != writer().mark.text() || conflicts(relate(lineage_of(newest), writer()))) return result;
    const auto [found, archived] = compare_with_archive(result_.writer, store_, result.files);
    if (conflicts(found)) return result;
    result.archived = archived;
    find_end(result);
    const auto holds_end = log_holds(result.end);
    if (!holds_end.value_or(true)) return result;
    result.must_reach = std::max(result.end ? result.end->zxid : newest.last, request_.is_last ? 0 : archived);
    result.is_linked = found != relation::unknown || is_known || holds_end.has_value() ||
                       has_id_of_writer(newest, writer().history, request_.node);
    if (request_.committed < result.must_reach)
      result.writer = standing::lags;
    else if (result.is_linked)
      result.writer = standing::continues;
    return result;
  }

  /// Compares the last archived transaction itself. That also exposes a leader that was resumed from a snapshot of its memory, and so
  /// has kept its epoch id. Nothing if the node's log does not cover that zxid.
  std::optional<bool> log_holds(const std::optional<archived_transaction>& end) const {
    node_log log(request_.node);
    if (log.is_replaced() || !end || request_.committed < end->zxid) return std::nullopt;
    if (const auto own = log.record_at(end->zxid)) return time_of(*own) == end->time_ms;
    return end->surely_committed && log.spans(end->zxid) ? std::optional(false) : std::nullopt;
  }

  /// A command may have been cut off in its `put`: of the last log file, or of a merged one whose parts are still there.
  void find_end(compared_timeline& of) const {
    const auto& newest = of.newest();
    of.end.reset();
    if (newest.records != 0) of.end = archived_transaction{newest.last, newest.last_ms, false};
    if (!store_.can_read(newest)) return;
    const auto read_end = [&](container_reader& parts) {
      log_record last;
      while (const auto next = parts.next())
        for_each_record(next->second, [&](log_record record) { last = std::move(record); });
      if (last.zxid == 0) throw std::runtime_error("the file has no transaction");
      require_log_of(newest, parts.label());
      of.end = archived_transaction{last.zxid, time_of(last), true};
    };
    const auto chain = pieces_after(newest.last, of.files.log);
    for (const auto& piece : chain) {
      const auto is_part = [&](const log_piece& other) {
        return other.after == piece.after && other.last < piece.last;
      };
      if (piece != chain.back() && std::ranges::none_of(of.files.log, is_part)) continue;
      try {
        store_.open(piece).read(read_end, no_progress);
      } catch (const corrupted_file& e) {
        of.corrupted.push_back({piece, e.what()});
        std::erase(of.files.log, piece);
        return find_end(of);
      }
    }
  }

  const store& store_;
  contents all_;
  const write_request& request_;
  std::uint64_t repository_id_;
  bool is_remembered_;                 ///< the node's record is of this repository
  std::optional<series_id> recorded_;  ///< of the base backup in that record
  std::vector<series_id> heads_;
  std::vector<compared_timeline> others_;  ///< those that the writer continues come first
  admission result_;
};

}  // namespace

admission admit(const store& repository, const contents& all, std::optional<std::uint64_t> repository_id,
                const write_request& request) {
  return admission_check(repository, all, repository_id.value_or(0), request).run();
}

contents list_as_owner(store& repository, const contents& admitted, const node_history& writer) {
  auto all = repository.list(admitted.series);
  for (const auto& base : all.bases) {
    if (series_of(base.name) != all.series || std::ranges::contains(admitted.bases, base.sha256, &manifest::sha256))
      continue;
    if (conflicts(relate(lineage_of(base), writer.origin)) || conflicts(relate(writer, base)))
      throw repository_changed("another ensemble has just added the backup " + base.name + "; try again");
  }
  return all;
}

contents publish(store& repository, store::prepared_base& base, const contents& admitted, const admission& writer) {
  base.described.parents = writer.parents;
  base.described.members = writer.members;
  repository.publish_base(base);
  try {
    // Of two writers that publish at once, at least one sees the other here.
    auto all = list_as_owner(repository, admitted, writer.writer);
    if (writer.succeeded.empty() || all.bases.empty()) return all;
  } catch (const repository_changed&) {
    if (!base.is_listed) repository.remove_file(base.described.name + ".json");
    throw;
  }
  for (const auto& [series, state] : writer.succeeded) repository.retire(series, state);
  return repository.list(admitted.series);
}

}  // namespace troupe::backup
