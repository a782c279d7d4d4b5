#include "persistence/backup/ownership/known_repository.hpp"

#include <algorithm>
#include <format>

#include "persistence/backup/operations/new_timeline.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/backup/repository/base_names.hpp"
#include "persistence/backup/worker/lease.hpp"

namespace troupe::backup {

namespace {

/// What the node has recorded of the repository at this place; empty if it uses another one, or none.
archive_state recorded_at_location(environment& env, const std::filesystem::path& data) {
  auto state = recorded_backups(env, data);
  if (state.location != env.repository_location()) return {};
  return state;
}

/// A manifest is written last, so its name proves that the backup was complete, even if its files are now lost or corrupted.
zxid_t last_zxid_of_manifests(const std::vector<std::string>& names, series_id series) {
  zxid_t last = 0;
  for (const auto& name : names)
    if (is_backup_name(name, ".json") && series_of(name) == series) last = std::max(last, last_zxid_in_name(name));
  return last;
}

}  // namespace

archive_state recorded_backups(environment& env, const std::filesystem::path& data) {
  if (data.empty()) return {};
  try {
    return env.read_archive_state(data);
  } catch (const std::exception& e) {
    env.warn(std::string(e.what()) + "; going on without the node's record of its backups");
  }
  return {};
}

std::optional<series_id> recorded_series(environment& env, const std::filesystem::path& data) {
  const auto name = recorded_at_location(env, data).base_name;
  return name.empty() ? std::nullopt : std::optional(series_of(name));
}

bool choose_own_head(environment& env, const std::filesystem::path& data, contents& all) {
  const auto heads = heads_of(all.timelines);
  if (heads.size() < 2) return true;
  const auto own = recorded_series(env, data);
  if (!own || !std::ranges::contains(heads, *own)) return false;
  all = all.of_series(*own);
  return true;
}

contents list_own_head(environment& env, const std::filesystem::path& data) {
  auto all = env.repository().list_readable();
  if (!choose_own_head(env, data, all)) require_one_head(all);
  all.require_newest();
  return all;
}

void await_only_head(environment& env) {
  constexpr std::int64_t pause_ms = 1000;
  for (std::int64_t waited_ms = 0; waited_ms < 2 * lease_duration_ms(idle_interval_ms); waited_ms += pause_ms) {
    const auto all = env.repository().list_readable();
    require_one_head(all);
    const auto undecided = std::ranges::find_if(all.timelines, [&](const auto& one) {
      const auto& [series, state] = one;
      // A running writer outlives its retirement within two leases, so a clock that was ahead must not prolong the wait.
      return series != all.series && state.retired && state.is_leased(env.now_ms()) &&
             state.lease.value().expires_ms - waited_ms / 2 > state.lease.value().written_ms;
    });
    if (undecided == all.timelines.end()) return;
    if (waited_ms == 0)
      env.warn(
          std::format("waiting to see whether the writer of the timeline {} still runs; --timeline={} saves that wait",
                      timeline_name_of(all, undecided->first), timeline_name_of(all, all.series)));
    env.sleep_ms(pause_ms);
  }
}

contents list_known_repository(environment& env, const std::filesystem::path& data, bool older_will_do) {
  auto all = env.repository().list_readable();
  choose_own_head(env, data, all);
  if (!older_will_do || all.bases.empty()) all.require_newest();
  for (const auto& problem : all.problems) env.warn(problem);
  if (all.last_of_unfinished_successor() != 0)
    env.warn("a later timeline has log files, but no base backup yet or any more; the timeline before it is used");
  if (all.bases.empty()) require_known_repository(env, data);
  return all;
}

zxid_t known_archived_zxid(environment& env, const std::filesystem::path& data) {
  auto& from = env.repository();
  auto all = from.list_readable();
  choose_own_head(env, data, all);
  const auto series = all.series;
  auto known = last_zxid_of_manifests(from.file_names(), series);
  try {
    const auto recorded = recorded_at_location(env, data);
    if (recorded.archived != 0 && series_of(recorded.base_name) == series &&
        read_repository_id(from) == recorded.repository_id)
      known = std::max(known, recorded.archived);
    if (const auto last_test = from.last_test_record(); last_test && series_of(last_test->name) == series)
      known = std::max(known, last_test->last);
  } catch (const persistence::storage_error& e) {
    env.warn(e.what());  // no restore depends on these files
  }
  return known;
}

void require_known_repository(environment& env, const std::filesystem::path& data) {
  auto& in = env.repository();
  const auto recorded = recorded_at_location(env, data);
  if (recorded.repository_id != 0)
    require_presence(in.list_readable(), read_repository_id(in), recorded.repository_id, recorded.base_name);
  else if (!is_repository(in.file_names()))
    refuse_non_repository();
}

void warn_of_gaps(environment& env, const contents& all, zxid_t first) {
  for (const auto& gap : coverage_of(all).gaps)
    if (!gap.new_timeline && (gap.resumes == 0 || gap.resumes >= first)) env.warn(gap.text());
}

manifest choose_base(const contents& all, const std::string& name, const moment& when) {
  auto some = all;
  if (!name.empty()) std::erase_if(some.bases, [&](const auto& m) { return m.name != name; });
  if (const auto found = choose(some, when)) return *found;
  if (some.bases.empty())
    throw invalid_request("there is no backup" + (name.empty() ? "" : " '" + name + "'") +
                          " in the repository; check the location with `troupe backup list`" +
                          other_series_hint(all, when));
  for (const auto& gap : coverage_of(all, when.known_archived).gaps)
    if (when.zxid && *when.zxid > gap.after && (gap.resumes == 0 || *when.zxid < gap.resumes))
      throw archive_gap(gap.refusal());
  throw unreachable_moment("no backup reaches that moment; `troupe backup list` prints the restorable time ranges" +
                           other_series_hint(all, when));
}

}  // namespace troupe::backup
