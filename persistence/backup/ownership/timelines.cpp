#include "persistence/backup/ownership/timelines.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "persistence/backup/operations/new_timeline.hpp"
#include "persistence/backup/ownership/known_repository.hpp"

namespace troupe::backup {

namespace {

std::string timeline_name_of(const manifest& base) {
  auto name = series_prefix(series_of(base.name)) + base.timeline;
  if (name.empty()) return "original";
  if (base.timeline.empty()) name.pop_back();
  return name;
}

}  // namespace

std::vector<timeline_summary> timelines_of(const contents& all) {
  std::vector<timeline_summary> found;
  for (const auto& series : all.each_series())
    for (const auto& base : series.bases) {
      const auto name = timeline_name_of(base);
      if (found.empty() || found.back().name != name) found.push_back({name, base.checkpoint, 0});
      found.back().first = std::min(found.back().first, base.checkpoint);
      found.back().last = std::max(found.back().last, series.end_of(base));
    }
  return found;
}

std::string other_series_hint(const contents& all, const moment& when) {
  std::string hint;
  for (const auto& other : all.each_series())
    if (const auto base = choose(other, when); base && other.series != all.series)
      hint = ". The repository has another timeline, and `troupe restore --timeline=" + timeline_name_of(*base) +
             "` reads it";
  return hint;
}

series_id series_of_timeline(const contents& all, const std::string& timeline) {
  const auto found = std::ranges::find(all.other_bases, timeline, timeline_name_of);
  return found == all.other_bases.end() ? all.series : series_of(found->name);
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
