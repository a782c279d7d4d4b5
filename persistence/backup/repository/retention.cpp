#include "persistence/backup/repository/retention.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "persistence/backup/repository/base_names.hpp"
#include "persistence/backup/repository/corrupted_files.hpp"

namespace troupe::backup {

namespace {

bool is_among(const std::vector<manifest>& bases, const manifest& base) {
  return std::ranges::contains(bases, base.name, &manifest::name);
}

/// Drops the newest `count` backups. Neither a corrupted backup nor a second one of the same transaction may drive out an earlier moment.
std::vector<manifest> without_newest(std::vector<manifest> bases, std::size_t count, const contents& all) {
  for (std::set<std::string> moments; moments.size() < count && !bases.empty(); bases.pop_back())
    if (!all.corrupted.contains(bases.back().file_name())) moments.emplace(plain_name_of(bases.back().name));
  return bases;
}

/// The names of the first base backup in each of the last `count` periods that have one. Earlier ones in `bases` are preferred.
std::set<std::string> firsts_of_periods(const std::vector<manifest>& bases, std::int64_t period_ms, std::size_t count) {
  if (period_ms == 0) return {};
  std::map<std::int64_t, std::string> firsts;
  for (const auto& m : bases) firsts.try_emplace(m.taken_ms / period_ms, m.name);
  std::set<std::string> names;
  for (auto one = firsts.rbegin(); one != firsts.rend() && names.size() < count; ++one) names.insert(one->second);
  return names;
}

/// After a gap in the retained log, only a later base backup makes the rest restorable.
void retain_bases_after_gaps(const contents& series, retention_plan& plan) {
  const auto is_expired = [&](const manifest& m) { return is_among(plan.expired, m); };
  const auto keeps_log = [&](const manifest& m) { return is_among(plan.with_log, m); };
  const auto intact = without_marked_files(series).bases;
  zxid_t reached = 0;
  for (auto base = std::ranges::find_if(intact, keeps_log); base != intact.end(); ++base) {
    if (is_expired(*base)) {
      const auto next = std::find_if_not(base, intact.end(), is_expired);
      const bool is_bridged = next != intact.end() && next->checkpoint <= std::max(reached, base->last);
      if (is_bridged || series.end_of(*base) <= std::max(reached, base->last)) continue;
      std::erase_if(plan.expired, [&](const manifest& m) { return m.name == base->name; });
    }
    reached = std::max(reached, series.end_of(*base));
  }
}

std::vector<log_piece> log_before_horizons(const contents& all, const retention_plan& plan) {
  // A manifest that could not be fetched may belong to an intact backup, which still needs its log. Without a certain answer,
  // the log waits for the next pruning.
  if (all.bases.empty() || !all.unreadable.empty()) return {};
  auto files = all.log;
  const auto own_horizon = std::min(plan.log_horizon(all).value_or(INT64_MAX), all.bases.back().last);
  std::erase_if(files, [&](const log_piece& piece) { return piece.last > own_horizon; });
  for (const auto& [series, state] : all.timelines) {
    // Without a lease, nothing shows whether the first base backup of a later series is in progress.
    if (series > all.series && !state.has_manifest && !state.has_lease) continue;
    if (!std::ranges::contains(all.other_log, series, &log_piece::series)) continue;
    const auto horizon = plan.log_horizon(all.of_series(series)).value_or(INT64_MAX);
    for (const auto& piece : all.other_log)
      if (piece.series == series && piece.last <= horizon) files.push_back(piece);
  }
  std::erase_if(files, [&](const log_piece& piece) { return plan.spared.contains(piece.series); });
  return files;
}

void sort_other_timelines(const contents& all, std::int64_t now_ms, retention_plan& plan) {
  const auto heads = heads_of(all.timelines);
  for (const auto& [series, state] : all.timelines) {
    if (series == all.series) continue;
    if (std::ranges::contains(heads, series) || state.is_leased(now_ms))
      plan.spared.insert(series);
    else if (!state.has_manifest && !all.bases.empty() && (state.has_lease || state.retired))
      plan.ended.insert(series);
  }
  // A running original that its clone has just retired is among the clone's own parents.
  for (const auto& base : all.every_base())
    if (plan.spared.contains(series_of(base.name)))
      for (const auto& parent : base.parents)
        if (parent.series != all.series) plan.spared.insert(parent.series);
}

}  // namespace

std::optional<zxid_t> retention_plan::log_horizon(const contents& listing) const {
  std::optional<zxid_t> first;
  for (const auto& base : listing.bases)
    if (is_among(with_log, base)) first = std::min(first.value_or(base.last), base.last);
  return first;
}

retention_plan plan_retention(const contents& all, const retention& rule, std::int64_t now_ms) {
  retention_plan plan;
  sort_other_timelines(all, now_ms, plan);
  const auto is_spared = [&](const manifest& m) { return plan.spared.contains(series_of(m.name)); };
  auto retired = all.other_bases;
  std::erase_if(retired, is_spared);
  plan.with_log = retired;
  plan.with_log.append_range(all.bases);
  plan.expired = without_newest(plan.with_log, rule.keep, all);

  auto own_first = all.bases;
  own_first.append_range(retired);
  std::erase_if(own_first, [&](const manifest& m) { return all.corrupted.contains(m.file_name()); });
  const auto scheduled = firsts_of_periods(own_first, rule.period_ms, rule.keep);
  std::erase_if(plan.expired, [&](const manifest& m) {
    return now_ms - m.taken_ms < rule.younger_than_ms || scheduled.contains(m.name);
  });

  std::erase_if(plan.with_log, [&](const manifest& m) { return is_among(plan.expired, m); });
  if (rule.keep_log != 0) {
    const auto older = without_newest(plan.with_log, rule.keep_log, all);
    std::erase_if(plan.with_log, [&](const manifest& m) { return is_among(older, m); });
  }
  for (const auto& series : all.each_series()) retain_bases_after_gaps(series, plan);
  plan.unneeded_log = log_before_horizons(all, plan);
  // A pin holds no log, which would grow for as long as the pin stays.
  std::erase_if(plan.expired, [&](const manifest& m) { return all.pinned.contains(m.name) || is_spared(m); });
  return plan;
}

}  // namespace troupe::backup
