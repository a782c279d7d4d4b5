#include "persistence/backup/operations/ensemble_restore.hpp"

#include <algorithm>
#include "base/hex.hpp"
#include "cluster/tree/walk.hpp"
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/directory/new_history.hpp"

namespace troupe::backup {

namespace {

constexpr std::string_view before_zxid = "-at-";
constexpr std::string_view before_series = "-in-";

epoch_t last_epoch_of(const contents& all, const manifest& base) {
  // Clients have also seen the transactions after a gap.
  return std::max(base.epoch, epoch_of(base.name == all.bases.back().name ? all.last_listed() : all.end_of(base)));
}

std::optional<zxid_t> zxid_in_mark(std::string_view mark) {
  const auto begin = mark.find(before_zxid);
  if (begin == std::string_view::npos) return {};
  mark.remove_prefix(begin + before_zxid.size());
  return mark.starts_with("0x") ? parse_hex(mark.substr(0, mark.find('-'))) : std::nullopt;
}

/// After a fork a zxid no longer names one transaction, so the mark also has the counter of the series.
std::string series_in_mark(series_id series) { return std::string(before_series) + to_hex_digits(series >> 32); }

series_id requested_series(const contents& all, const restore_request& request) {
  auto series = request.base_name.empty() ? series_of_timeline(all, request.timeline) : series_of(request.base_name);
  if (!zxid_in_mark(request.mark) || request.mark.find(before_series) == std::string::npos) return series;
  const auto is_marked = [&](series_id one) {
    return request.mark.find(series_in_mark(one).append(before_zxid)) != std::string::npos;
  };
  for (const auto& base : all.every_base())
    if (!is_marked(series)) series = series_of(base.name);
  if (!is_marked(series))
    throw invalid_request("the repository no longer has the timeline of the mark " + request.mark +
                          "; start this node on an empty data-dir");
  return series;
}

void require_older_than_mark(const contents& all, const manifest& base, const std::string& mark) {
  const auto epoch = epoch_in_mark(mark);
  if (epoch && *epoch <= last_epoch_of(all, base))
    throw invalid_request("the backup " + base.name + " is younger than the mark " + mark +
                          ": that ensemble runs already; start this node on an empty data-dir");
}

std::size_t count_ephemerals(const tree::database& restored) {
  std::size_t count = 0;
  if (restored.ephemeral_count() == 0) return count;
  tree::walk(restored, "/", [&](const std::string&, const tree::znode& node) {
    if (restored.stat_of(node).ephemeral_owner != 0) ++count;
  });
  return count;
}

/// Nothing if the directory has no data of a node.
std::optional<replaced_data> inspect_replaced(environment& env, const std::filesystem::path& directory) try {
  const auto& files = env.medium_of(directory);
  if (!files.exists(directory / "log" / "data.mdb") && !files.exists(directory / "state" / "data.mdb"))
    return std::nullopt;
  return replaced_data{directory, node_log(env.open_node(directory)).last()};
} catch (const std::runtime_error& e) {
  return replaced_data{.directory = directory, .problem = e.what()};
}

}  // namespace

ensemble_restore::ensemble_restore(environment& env, restore_request request)
    : env_(env), request_(std::move(request)) {
  request_.when.known_archived = known_archived_zxid(env, request_.configured_data);
  all_ = list_known_repository(env, request_.configured_data,
                               request_.when.allow_gap || !request_.base_name.empty() || !request_.timeline.empty());
  if (request_.drill && !request_.mark.empty() && !is_drill(request_.mark))
    throw invalid_request("the mark " + request_.mark +
                          " is not that of a drill; use the mark that the first `restore --drill` printed");
  const auto series = requested_series(all_, request_);
  if (series != all_.series) {
    all_ = all_.of_series(series);
    std::erase_if(all_.unreadable, [&](const auto& problem) { return series_of(problem.first) != series; });
    request_.when.known_archived = 0;
  }
  const auto marked = zxid_in_mark(request_.mark);
  if (!request_.timeline.empty())
    request_.base_name =
        base_on_timeline(all_, request_.timeline, marked ? moment{.zxid = marked} : request_.when).name;
  if (marked) follow_mark(*marked);
  base_ = choose_base(all_, request_.base_name, request_.when);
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
  require_older_than_mark(all_, base_, request_.mark);
  for (const auto& directory : request_.into) env.require_usable(directory, request_.replace);
  planned_ms_ = env.now_ms();
  epoch_ = choose_epoch();
}

void ensemble_restore::follow_mark(zxid_t marked) {
  auto& when = request_.when;
  if (when.zxid && *when.zxid < marked)
    throw invalid_request("the mark " + request_.mark + " belongs to a restore up to " + to_hex(marked) +
                          "; leave --to-zxid out");
  // Without a moment the newest backup is meant, which may be one of the restored ensemble itself.
  if (!when.zxid && !when.time_ms)
    require_older_than_mark(all_, choose_base(all_, request_.base_name, {}), request_.mark);
  when = {.zxid = marked};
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
    return epoch_in_mark(request_.mark).value_or(first_epoch({{last_epoch_of(all_, base_)}}, planned_ms_));
  std::vector<known_epoch> sources{known_epoch_of(env_.repository(), all_), {epoch_of(request_.when.known_archived)}};
  sources.reserve(sources.size() + request_.into.size());
  for (const auto& directory : request_.into) sources.push_back({last_recorded_epoch(env_, directory)});
  return first_epoch(sources, planned_ms_);
}

restore_point ensemble_restore::point_of(const replay& restored) const {
  const auto& when = request_.when;
  restore_point point{.zxid = restored.tree().zxid(),
                      .time_ms = restored.time_ms() != 0 ? restored.time_ms() : base_.checkpoint_ms,
                      .znodes = restored.tree().node_count()};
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

restore_plan ensemble_restore::plan(const progress& told) const {
  restore_plan made{restore(env_.repository(), all_, base_, request_.when, nullptr, told)};
  made.point = point_of(*made.restored);
  made.point.znodes -= count_ephemerals(made.restored->tree());
  for (const auto& directory : request_.into)
    if (auto found = inspect_replaced(env_, directory)) made.replaced.push_back(std::move(*found));
  return made;
}

restore_result ensemble_restore::execute(const progress& told, const listener& on_written) const {
  restore_result result{{}, request_.mark};
  const auto parent = parent_in_repository(env_, base_);
  const auto fill = [&](persistence::state_store& to) {
    const auto restored = restore(env_.repository(), all_, base_, request_.when, &to, told);
    result.point = point_of(*restored);
    persistence::begin_new_history(restored->tree(), epoch_, to);
    result.point.znodes = restored->tree().node_count();
    told(1, 1);  // the last moment at which the restore can be interrupted
    if (result.mark.empty())
      result.mark = mark_with_epoch(to_hex_digits(env_.random(), 8) +
                                        (all_.other_bases.empty() ? "" : series_in_mark(all_.series)) +
                                        std::string(before_zxid) + to_hex(result.point.zxid),
                                    epoch_);
    if (request_.drill && !is_drill(result.mark)) result.mark.insert(0, drill_prefix);
    return branch_from(parent, result.point.zxid, result.mark, epoch_);
  };
  const auto inherited = inherit_repository(env_, request_.into, true);
  for (const auto& directory : request_.into) {
    const auto set_aside = env_.create({directory, request_.replace, epoch_}, fill);
    inherited.record_in(env_, directory);
    if (on_written) on_written({directory, set_aside}, result.point);
  }
  wait_for_next_epoch(env_, planned_ms_);
  return result;
}

}  // namespace troupe::backup
