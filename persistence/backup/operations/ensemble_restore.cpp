#include "persistence/backup/operations/ensemble_restore.hpp"

#include <algorithm>
#include "base/hex.hpp"
#include "cluster/members/members_record.hpp"
#include "cluster/tree/hold.hpp"
#include "persistence/backup/operations/unarchived_log.hpp"
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/new_history.hpp"

namespace troupe::backup {

namespace {

epoch_t last_epoch_of(const contents& all, const manifest& base) {
  // Clients have also seen the transactions after a gap.
  return std::max(base.epoch, epoch_of(base.name == all.bases.back().name ? all.last_listed() : all.end_of(base)));
}

bool names_series(const restore_request& request) {
  return !request.base_name.empty() || !request.timeline.empty() || request.mark.series;
}

series_id requested_series(const contents& all, const restore_request& request) {
  const auto& id = request.mark;
  if (!id.series)
    return request.base_name.empty() ? series_of_timeline(all, request.timeline)
                                     : all.seen_from(request.base_name).series;
  // Earlier releases name only the counter.
  for (const auto& base : all.every_base())
    if (const auto series = series_of(base.name); series == id.series || series >> 32 == id.series) return series;
  throw invalid_request("the repository no longer has the timeline of the restore id " + id.text() +
                        "; start this node on an empty data-dir");
}

void require_older_than_id(const contents& all, const manifest& base, const restore_id& id) {
  if (id.epoch && *id.epoch <= last_epoch_of(all, base))
    throw invalid_request("the backup " + base.name + " is younger than the restore id " + id.text() +
                          ": that ensemble runs already; start this node on an empty data-dir");
}

[[noreturn]] void refuse_reused_mark(const restore_id& mark, const std::string& why) {
  throw invalid_request(
      "the restore id " + mark.text() + " " + why +
      "; leave --restore-id out to restore anew, or start this node on an empty data-dir to join that restore");
}

/// For a restore that has used up the archive of its base backup and the nodes' logs before the moment.
void require_end_of_history(const contents& all, const manifest& base, const moment& when, zxid_t reached) {
  const auto covered = coverage_of(all, when.known_archived);
  if (const auto* next = covered.gap_after(all.end_of(base))) throw archive_gap(next->refusal());
  if (const auto better = choose(all, when); better && all.end_of(*better) > reached)
    throw archive_gap("the log of the backup " + base.name + " ends before that moment; use the backup " +
                      better->name);
  if (when.zxid)
    throw unreachable_moment("no backup reaches that moment: the repository and the replaced data end at " +
                             to_hex(reached) + other_series_hint(all, when));
}

epoch_t epoch_of_served_restore(environment& env, const std::filesystem::path& directory) try {
  const auto files = persistence::read_directory(directory, env.medium_of(directory));
  return *files.ensemble_id != 0 ? files.mark->epoch.value_or(0) : 0;
} catch (const persistence::storage_error&) {
  return 0;  // The survey has warned of these files.
}

/// Nothing if the directory has no data of a node.
std::optional<replaced_data> inspect_replaced(environment& env, const std::filesystem::path& directory) try {
  auto& files = env.medium_of(directory);
  if (!persistence::read_directory(directory, files).has_data()) return std::nullopt;
  return replaced_data{directory, node_log(env.open_node(directory)).last()};
} catch (const std::runtime_error& e) {
  return replaced_data{.directory = directory, .problem = e.what()};
}

}  // namespace

ensemble_restore::ensemble_restore(environment& env, restore_request request)
    : env_(env), request_(std::move(request)), requested_(request_.when) {
  if (request_.mark.has_malformed_epoch())
    throw invalid_request("the restore id " + request_.mark.text() +
                          " has no valid epoch; copy it from the first command's output");
  if (!names_series(request_)) await_only_head(env);
  request_.when.known_archived = known_archived_zxid(env, request_.configured_data);
  all_ = list_known_repository(env, request_.configured_data,
                               request_.when.allow_gap || !request_.base_name.empty() || !request_.timeline.empty());
  if (!names_series(request_)) require_one_head(all_);
  if (request_.drill && !request_.mark.empty() && !request_.mark.drill)
    throw invalid_request("the restore id " + request_.mark.text() +
                          " is not that of a drill; use the id that the first `restore --drill` printed");
  const auto series = requested_series(all_, request_);
  if (series != all_.series) {
    all_ = all_.of_series(series);
    std::erase_if(all_.unreadable, [&](const auto& problem) { return series_of(problem.first) != series; });
    request_.when.known_archived = 0;
  }
  const auto marked = request_.mark.zxid;
  if (!request_.timeline.empty()) {
    const auto when = marked ? moment{.zxid = marked, .allow_gap = !request_.logs.empty()} : archived_moment();
    request_.base_name = base_on_timeline(all_, request_.timeline, when).name;
  }
  if (marked) follow_mark(*marked);
  base_ = choose_base(all_, request_.base_name, archived_moment());
  if (!request_.timeline.empty() && !request_.when.allow_gap) stop_before_unreadable_timeline();
  if (const auto& time_ms = request_.when.time_ms;
      time_ms && request_.base_name.empty() && *time_ms < all_.bases.front().taken_ms) {
    const auto hint = other_series_hint(all_, request_.when);
    if (!hint.empty())
      env.warn(
          "that time is before the first backup of the newest timeline, so writes that a rollback has undone are left "
          "out" +
          hint);
  }
  if (request_.into.empty()) return;
  const bool asks_for_everything = !request_.when.zxid && !request_.when.time_ms && request_.base_name.empty();
  if (asks_for_everything && !request_.when.allow_gap &&
      (all_.last_of_unfinished_successor() != 0 || all_.timelines.at(all_.series).is_retired()))
    throw archive_gap("the newest timeline has no base backup yet or any more, so its writes cannot be restored");
  require_older_than_id(all_, base_, request_.mark);
  for (const auto& directory : request_.into) {
    if (!request_.node_runs) env.require_usable(directory, request_.replace);
    const auto files = persistence::read_directory(directory, env.medium_of(directory));
    if (request_.mark.empty() || *files.mark != request_.mark) continue;
    if (request_.time_is_relative || (request_.replace && !files.is_unassigned()))
      refuse_reused_mark(request_.mark, "was already used for " + directory.string());
  }
  planned_ms_ = env.now_ms();
  accepted_epoch_ = choose_epoch();
  epoch_ = accepted_epoch_;
  if (!request_.repeatable) return;
  // An earlier restore may have served without a backup. With its id, a node that misses this restore would undo it.
  epoch_ = std::max(known_epoch_of(env.repository(), all_).epoch, epoch_of_served_restore(env, request_.into.front())) +
           persistence::epochs_between_histories;
}

restore_id ensemble_restore::earlier_restore() const {
  std::optional<zxid_t> reached;
  for (const auto& base : all_.every_base()) {
    restore_id id(base.timeline);
    if (!id.zxid) continue;
    if (!reached) reached = plan().point.zxid;
    if (id.zxid == reached) return id;
  }
  return {};
}

void ensemble_restore::follow_mark(zxid_t marked) {
  auto& when = request_.when;
  if (when.zxid && *when.zxid < marked)
    throw invalid_request("the restore id " + request_.mark.text() + " belongs to a restore up to " + to_hex(marked) +
                          "; leave --to-zxid out");
  // Without a moment the newest backup is meant, which may be one of the restored ensemble itself.
  if (!when.zxid && !when.time_ms)
    require_older_than_id(all_, choose_base(all_, request_.base_name, {}), request_.mark);
  when = {.zxid = marked};
}

bool ensemble_restore::is_requested_moment(const restore_point& point) const {
  if (requested_.zxid ? *requested_.zxid == point.zxid : !requested_.time_ms) return true;
  if (requested_.time_ms && point.time_ms > *requested_.time_ms) return false;
  const auto end = all_.end_of(base_);
  if (point.zxid >= end) return true;
  bool omits_transaction = false;
  for_each_record(env_.repository(), all_, point.zxid + 1, [&](const log_record& next) {
    if (next.zxid > end) return false;
    if (members::read_members(next)) return true;  // See time_limit.
    omits_transaction = requested_.zxid ? next.zxid <= *requested_.zxid : time_of(next) <= *requested_.time_ms;
    return false;
  });
  return !omits_transaction;
}

void ensemble_restore::require_fitting_mark(const restore_point& point) const {
  const auto& mark = request_.mark;
  if (mark.empty()) return;
  if (request_.mark.zxid) {
    if (is_requested_moment(point)) return;
    const auto why = "stands for the state after " + to_hex(point.zxid) + ", which is not the requested moment";
    if (!request_.time_is_relative || std::ranges::count(all_.bases, mark.text(), &manifest::timeline) != 0)
      refuse_reused_mark(mark, why);
    return env_.warn("the relative time is ignored: the restore id " + why);
  }
  const auto branches_here = [&](const auto& ancestor) { return ancestor.branch_zxid == point.zxid; };
  for (const auto& base : all_.bases)
    if (base.timeline == mark && !base.history.ancestors.empty() &&
        std::ranges::none_of(base.history.ancestors, branches_here))
      refuse_reused_mark(mark, "names a timeline of the repository that began at another moment");
}

/// The log of a node may fill a gap, so complete() judges the gap only after it has tried that.
moment ensemble_restore::archived_moment() const {
  auto when = request_.when;
  if ((when.zxid || when.time_ms) && !request_.logs.empty()) when.allow_gap = true;
  return when;
}

/// Without its manifest, a later timeline looks like a gap. Only its epoch shows that it does not continue the requested timeline.
void ensemble_restore::stop_before_unreadable_timeline() {
  if (all_.unreadable.empty()) return;
  auto& when = request_.when;
  const auto covered = coverage_of(all_, when.known_archived);
  const auto* next = covered.gap_after(all_.end_of(base_));
  if (next == nullptr || epoch_of(next->until) - epoch_of(next->after) < persistence::epochs_between_histories)
    return all_.require_newest();
  if (!when.zxid && !when.time_ms) when.zxid = next->after;
}

epoch_t ensemble_restore::choose_epoch() const {
  // Each machine must get the same epoch, so its clock and its old data do not count.
  if (!request_.mark.empty())
    return request_.mark.epoch.value_or(first_epoch({{last_epoch_of(all_, base_)}}, planned_ms_));
  std::vector<known_epoch> sources{
      known_epoch_of(env_.repository(), all_), {epoch_of(request_.when.known_archived)}, {request_.epoch_of_peers}};
  sources.reserve(sources.size() + request_.into.size());
  for (const auto& directory : request_.into) sources.push_back({last_recorded_epoch(env_, directory)});
  return first_epoch(sources, planned_ms_);
}

restore_point ensemble_restore::point_of(const restored_tree& restored) const {
  const auto& when = request_.when;
  restore_point point{.zxid = restored.tree().zxid(),
                      .time_ms = restored.time_ms() != 0 ? restored.time_ms() : base_.checkpoint_ms,
                      .znodes = restored.tree().node_count(),
                      .held_since = tree::find_hold(restored.tree()).value_or(tree::hold{}).began};
  const auto archived = std::max(all_.last_listed(), when.known_archived);
  if (archived > point.zxid) point.left_out_until = archived;
  if (point.zxid != all_.end_of(base_) || when.zxid == point.zxid) return point;
  const auto covered = coverage_of(all_, when.known_archived);
  const auto* missing = covered.gap_after(point.zxid);
  if (missing != nullptr && when.allow_gap) point.stopped_by = *missing;
  point.archive_ends_early =
      missing == nullptr && (when.zxid || when.time_ms) && point.zxid == covered.ranges.back().last;
  return point;
}

restore_point ensemble_restore::complete(restored_tree& restored,
                                         const std::vector<std::filesystem::path>& logs) const {
  const auto& when = request_.when;
  auto point = point_of(restored);
  if (!logs.empty() && (when.zxid || when.time_ms) && point.zxid == all_.end_of(base_) && when.zxid != point.zxid) {
    const auto continued = continue_from_logs(env_, logs, base_, when, restored);
    point = point_of(restored);
    point.continued_from = continued.source;
    const bool is_complete = continued.passes_moment || when.zxid == point.zxid;
    if (is_complete || !continued.source.empty()) point.archive_ends_early = !is_complete;
    if (!is_complete && !when.allow_gap) require_end_of_history(all_, base_, when, point.zxid);
  }
  require_fitting_mark(point);
  return point;
}

restore_plan ensemble_restore::plan(const progress& told) const {
  restore_plan made{restore(env_.repository(), all_, base_, archived_moment(), told)};
  made.point = complete(*made.restored, request_.logs);
  made.point.znodes -= persistence::ephemeral_paths(made.restored->tree()).size();
  for (const auto& directory : request_.into)
    if (auto found = inspect_replaced(env_, directory)) made.replaced.push_back(std::move(*found));
  return made;
}

restore_result ensemble_restore::execute(const progress& told, const listener& on_written) const {
  return fill(request_.into, request_.replace, told, on_written);
}

restore_result ensemble_restore::execute_in(const std::filesystem::path& staged, const progress& told) const {
  return fill({staged}, false, told, {});
}

restore_result ensemble_restore::fill(const std::vector<std::filesystem::path>& directories, bool replace,
                                      const progress& told, const listener& on_written) const {
  restore_result result{.point = {}, .mark = {}, .epoch = epoch_};
  auto id = request_.mark;
  const auto parent = parent_in_repository(env_, base_);
  auto logs = request_.logs;
  const auto write = [&](persistence::state_store& to) {
    const auto restored = restore_into(to, env_.repository(), all_, base_, archived_moment(), told,
                                       [&](restored_tree& archived) { result.point = complete(archived, logs); });
    persistence::begin_new_history(restored->tree(), epoch_, to);
    result.point.znodes = restored->tree().node_count();
    told(1, 1);  // the last moment at which the restore can be interrupted
    if (id.empty()) {
      const auto name = request_.repeatable ? restored->tree().sum() & 0xffffffffU : env_.random();
      id.name = to_hex_digits(name, 8);
      id.drill = request_.drill;
      id.zxid = result.point.zxid;
      id.epoch = epoch_;
      if (!all_.other_bases.empty()) id.series = all_.series;
    }
    auto founded = branch_from(parent, result.point.zxid, id, epoch_);
    result.mark = founded.mark;
    result.history = founded.history;
    return founded;
  };
  const auto inherited = inherit_repository(env_, request_.into, true);
  for (const auto& directory : directories) {
    const auto set_aside = env_.create({{.directory = directory}, epoch_, false, accepted_epoch_, replace}, write);
    if (!set_aside.empty()) std::ranges::replace(logs, directory, set_aside);
    inherited.record_in(env_, directory);
    if (on_written) on_written({directory, set_aside}, result.point);
  }
  wait_for_next_epoch(env_, planned_ms_);
  return result;
}

}  // namespace troupe::backup
