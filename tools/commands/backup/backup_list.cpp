#include "tools/commands/backup/backup_list.hpp"

#include <functional>
#include <iostream>

#include "base/clock.hpp"
#include "base/text.hpp"
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/backup/repository/corrupted_files.hpp"
#include "tools/commands/backup/command_environment.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/json_output.hpp"

namespace troupe::tools {

using persistence::zxid_text;

namespace {

struct listed_base {
  backup::manifest manifest;
  zxid_t end = 0;
  bool is_pinned = false;
};

struct listed_range {
  backup::restorable_range range;
  std::optional<std::int64_t> last_ms;  ///< nothing if the last log file cannot be read
  std::optional<backup::gap> gap_after;
};

struct listed_series {
  std::vector<listed_range> ranges{};
  zxid_t last = 0;
  bool is_current = false;
};

struct repository_listing {
  std::vector<listed_base> bases{};
  std::optional<backup::test_record> verified{};
  std::vector<listed_series> series{};  ///< oldest first
  std::vector<backup::timeline_summary> timelines{};
};

listed_series list_series(const backup::store& from, const backup::contents& files, zxid_t known_archived) {
  listed_series result{.last = files.last_listed()};
  const auto covered = backup::intact_coverage_of(files, known_archived);
  for (const auto& range : covered.ranges) {
    auto& listed = result.ranges.emplace_back();
    listed.range = range;
    if (const auto* gap = covered.gap_after(range.last)) listed.gap_after = *gap;
    try {
      listed.last_ms = backup::end_time_ms(from, files, range);
    } catch (const persistence::storage_error& e) {
      complain(e.what());
    }
  }
  return result;
}

repository_listing listing_of(const backup::store& from, const backup::contents& all, zxid_t known_archived) {
  repository_listing result{.verified = from.last_test_record(), .timelines = backup::timelines_of(all)};
  for (const auto& base : all.every_base())
    result.bases.push_back({base, all.seen_from(base.name).end_of(base), all.pinned.contains(base.name)});
  for (const auto& other : all.each_series())
    if (other.series != all.series) result.series.push_back(list_series(from, other, 0));
  result.series.push_back(list_series(from, all, known_archived));
  result.series.back().is_current = true;
  return result;
}

void print_listing(const repository_listing& listing) {
  for (const auto& base : listing.bases)
    std::cout << base_backup_text(base.manifest, base.end) << (base.is_pinned ? ", pinned" : "") << "\n";
  if (const auto& last_test = listing.verified)
    std::cout << "last verified " << utc_text(last_test->verified_ms) << ": " << last_test->name << " up to "
              << zxid_text(last_test->last) << "\n";
  for (const auto& series : listing.series) {
    for (const auto& [range, last_ms, gap] : series.ranges) {
      std::cout << "restorable from " << utc_text(range.first_ms) << " until "
                << (last_ms ? utc_text(*last_ms) : "an unknown time") << " (" << zxid_text(range.first) << ".."
                << zxid_text(range.last) << ")\n";
      if (gap) std::cout << gap->text() << "\n";
    }
    if (!series.is_current)
      std::cout << "the timeline ends at " << zxid_text(series.last) << ", and the next one may use the same zxids\n";
  }
  if (listing.timelines.size() < 2) return;
  for (const auto& one : listing.timelines)
    std::cout << "timeline " << one.name << ": " << zxid_text(one.first) << " to " << zxid_text(one.last)
              << (one.is_head ? ", current" : "") << (one.members.empty() ? "" : ", written by ")
              << joined(one.members, " ", std::identity()) << "\n";
}

json_value base_backups_json(const repository_listing& listing) {
  auto list = json_value::array();
  for (const auto& [base, end, is_pinned] : listing.bases) {
    list.push_back({{"name", base.name},
                    {"taken_ms", base.taken_ms},
                    {"source", base.source},
                    {"first_zxid", zxid_text(base.checkpoint)},
                    {"last_zxid", zxid_text(end)},
                    {"bytes", base.bytes},
                    {"pinned", is_pinned},
                    {"key", base.key.empty() ? json_value() : json_value(base.key)}});
  }
  return list;
}

json_value restorable_ranges_json(const repository_listing& listing) {
  auto list = json_value::array();
  for (const auto& series : listing.series) {
    for (const auto& [range, last_ms, gap] : series.ranges) {
      list.push_back({{"first_zxid", zxid_text(range.first)},
                      {"last_zxid", zxid_text(range.last)},
                      {"first_ms", range.first_ms},
                      {"last_ms", last_ms ? json_value(*last_ms) : json_value()},
                      {"current", series.is_current},
                      {"gap_after", gap ? json_value(gap->text()) : json_value()}});
    }
  }
  return list;
}

json_value listing_json(const repository_listing& listing) {
  json_value verified;
  if (const auto& last_test = listing.verified)
    verified = {
        {"name", last_test->name}, {"at_ms", last_test->verified_ms}, {"last_zxid", zxid_text(last_test->last)}};
  auto timelines = json_value::array();
  for (const auto& one : listing.timelines)
    timelines.push_back({{"name", one.name},
                         {"first_zxid", zxid_text(one.first)},
                         {"last_zxid", zxid_text(one.last)},
                         {"current", one.is_head}});
  return {{"bases", base_backups_json(listing)},
          {"verified", std::move(verified)},
          {"ranges", restorable_ranges_json(listing)},
          {"timelines", std::move(timelines)}};
}

}  // namespace

std::string base_backup_text(const backup::manifest& m, zxid_t end) {
  return m.name + " " + utc_text(m.taken_ms) + " " + m.source + ", " + zxid_text(m.checkpoint) + " to " +
         zxid_text(end) + ", " + std::to_string(m.bytes) + " bytes" + (m.key.empty() ? "" : ", key " + m.key);
}

int list_backups(const backup_place& place, bool as_json) {
  command_environment env(place);
  auto& from = env.repository();
  const auto known_archived = backup::known_archived_zxid(env, place.configured_data());
  const auto all = backup::list_known_repository(env, place.configured_data(), true);
  const auto listing = listing_of(from, all, known_archived);
  if (as_json)
    print_json(listing_json(listing));
  else
    print_listing(listing);
  if (all.bases.empty()) complain("the repository has no base backup: nothing can be restored");
  return std::cout.flush() && all.unreadable.empty() ? 0 : 1;
}

}  // namespace troupe::tools
