#include "persistence/backup/ownership/timelines.hpp"

#include <algorithm>
#include <format>

#include "base/text.hpp"
#include "persistence/backup/operations/new_timeline.hpp"
#include "persistence/backup/ownership/known_repository.hpp"

namespace troupe::backup {

namespace {

std::string timeline_name_of(const manifest& base) {
  const auto series = series_of(base.name);
  auto name = series_prefix(series) + (is_old_series(series) ? base.timeline : "");
  if (name.empty()) return "original";
  if (name == series_prefix(series)) name.pop_back();
  return name;
}

}  // namespace

std::string timeline_name_of(const contents& all, series_id series) {
  manifest newest;
  newest.name = series_prefix(series);
  for (const auto& base : all.every_base())
    if (series_of(base.name) == series) newest = base;
  return timeline_name_of(newest);
}

std::vector<timeline_summary> timelines_of(const contents& all) {
  std::vector<timeline_summary> found;
  const auto heads = heads_of(all.timelines);
  for (const auto& [series, state] : all.timelines) {
    const auto files = all.of_series(series);
    for (const auto& base : files.bases) {
      if (series_of(base.name) != series) continue;
      const auto name = timeline_name_of(base);
      if (found.empty() || found.back().name != name) found.push_back({name, base.checkpoint, 0});
      found.back().first = std::min(found.back().first, base.checkpoint);
      found.back().last = std::max(found.back().last, files.end_of(base));
    }
    if (files.bases.empty() || !std::ranges::contains(heads, series)) continue;
    found.back().is_head = true;
    found.back().members = state.lease ? state.lease->members : files.bases.back().members;
  }
  return found;
}

std::string other_head_of(const contents& all) {
  for (const auto head : heads_of(all.timelines))
    if (head != all.series && !all.bases.empty()) return timeline_name_of(all, head);
  return {};
}

void require_one_head(const contents& all) {
  const auto heads = heads_of(all.timelines);
  if (heads.size() < 2) return;
  throw several_heads(std::format(
      "the repository has several current timelines: {}. Nothing was changed. Compare them with `troupe backup list`, "
      "and run `troupe backup retire NAME` for each that you do not want. `troupe restore` also takes --timeline=NAME",
      joined(heads, ", ", [&](series_id head) { return timeline_name_of(all, head); })));
}

std::string other_series_hint(const contents& all, const moment& when) {
  std::string hint;
  for (const auto& other : all.each_series())
    if (const auto base = choose(other, when);
        base && other.series != all.series && series_of(base->name) == other.series)
      hint = ". The repository has another timeline, and `troupe restore --timeline=" + timeline_name_of(*base) +
             "` reads it";
  return hint;
}

series_id series_of_timeline(const contents& all, const std::string& timeline) {
  for (const auto& base : all.every_base())
    if (timeline_name_of(base) == timeline) return series_of(base.name);
  return all.series;
}

manifest base_on_timeline(const contents& all, const std::string& timeline, const moment& when) {
  auto own = all;
  std::erase_if(own.bases, [&](const manifest& base) { return timeline_name_of(base) != timeline; });
  if (own.bases.empty()) {
    const auto known = joined(timelines_of(all), ", ", [](const auto& one) { return one.name; });
    throw invalid_request("the repository has no timeline '" + timeline + "'; it has " +
                          (known.empty() ? "none" : known));
  }
  if (const auto found = choose(own, when)) return *found;
  const auto other = choose_base(all, {}, when);
  throw invalid_request("that moment is not on the timeline " + timeline +
                        "; use --timeline=" + timeline_name_of(other));
}

}  // namespace troupe::backup
