#include "persistence/backup/repository/coverage.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "persistence/backup/repository/store.hpp"
#include "persistence/directory/new_history.hpp"

namespace troupe::backup {

namespace {

/// contents::end_of for each base backup, at the cost of one.
std::vector<zxid_t> ends_of_bases(const contents& all) {
  auto files = all.log;
  std::ranges::sort(files, {}, &log_piece::after);
  std::vector<log_piece> unbroken;
  for (const auto& file : files) {
    if (unbroken.empty() || file.after > unbroken.back().last) unbroken.push_back(file);
    unbroken.back().last = std::max(unbroken.back().last, file.last);
  }
  std::vector<zxid_t> ends;
  ends.reserve(all.bases.size());
  for (const auto& base : all.bases) {
    const auto later = std::ranges::upper_bound(unbroken, base.last, {}, &log_piece::after);
    ends.push_back(later == unbroken.begin() ? base.last : std::max(base.last, std::prev(later)->last));
  }
  return ends;
}

std::vector<restorable_range> ranges_of(const contents& all, const std::vector<zxid_t>& ends) {
  std::vector<restorable_range> of_bases;
  of_bases.reserve(all.bases.size());
  for (std::size_t i = 0; i < all.bases.size(); ++i) {
    const auto& base = all.bases[i];
    of_bases.push_back({base.checkpoint, ends[i], base.checkpoint_ms, ends[i] == base.last ? base.last_ms : 0});
  }
  std::stable_sort(of_bases.begin(), of_bases.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<restorable_range> joined;
  for (const auto& next : of_bases) {
    if (joined.empty() || next.first > joined.back().last) {
      joined.push_back(next);
      continue;
    }
    auto& range = joined.back();
    if (next.last < range.last) continue;
    range.last_ms = next.last == range.last ? std::max(range.last_ms, next.last_ms) : next.last_ms;
    range.last = next.last;
  }
  return joined;
}

/// Where the first log file after a range begins; 0 if there is none.
zxid_t next_log_file(const contents& all, zxid_t end) {
  zxid_t first = 0;
  for (const auto& piece : all.log)
    if (piece.after > end && (first == 0 || piece.after < first)) first = piece.after;
  return first;
}

/// The log may be retained only for the newest base backups. Its first file then often begins before the oldest of them, without
/// having been cut off from an earlier one.
bool lies_before_log(const contents& all, const gap& between) {
  return std::ranges::all_of(all.log, [&](const log_piece& file) { return file.last > between.resumes; });
}

bool begins_timeline(const contents& all, const std::vector<zxid_t>& ends, const gap& between) {
  const auto& before = *(all.bases.begin() + (std::ranges::find(ends, between.after) - ends.begin()));
  const auto& after = *std::ranges::find(all.bases, between.resumes, &manifest::checkpoint);
  if (before.history.id != 0 && after.history.id != 0) {
    if (!conflicts(relate(lineage_of(before), lineage_of(after)))) return false;
    if (!between.cuts_off_log()) return true;
  }
  // A listing shows no id for backups of earlier releases, nor for a log file whose base backup is gone.
  return between.skips_to_later_timeline();
}

}  // namespace

bool gap::skips_to_later_timeline() const {
  return epoch_of(until) - epoch_of(after) >= persistence::epochs_between_histories;
}

std::string gap::text() const {
  if (new_timeline) return "the timeline ends at " + to_hex(after) + ", and a new one begins at " + to_hex(resumes);
  return "gap in the log archive: the transactions after " + to_hex(after) + " up to " + to_hex(until) +
         " are missing" + (resumes == 0 ? ", and no base backup follows" : "; it resumes at " + to_hex(resumes));
}

std::string gap::refusal() const { return text() + (new_timeline ? "; no backup reaches a moment in between" : ""); }

const gap* coverage::gap_after(zxid_t zxid) const {
  const auto found = std::find_if(gaps.begin(), gaps.end(), [&](const gap& one) { return one.after == zxid; });
  return found == gaps.end() ? nullptr : &*found;
}

const gap* coverage::open_gap() const { return !gaps.empty() && gaps.back().resumes == 0 ? &gaps.back() : nullptr; }

coverage coverage_of(const contents& all, zxid_t known_archived) {
  coverage out;
  const auto ends = ends_of_bases(all);
  out.ranges = ranges_of(all, ends);
  for (std::size_t i = 0; i < out.ranges.size(); ++i) {
    gap next;
    next.after = out.ranges[i].last;
    next.resumes = i + 1 < out.ranges.size() ? out.ranges[i + 1].first : 0;
    next.until = next_log_file(all, next.after);
    if (next.resumes != 0 && lies_before_log(all, next)) next.until = next.resumes;
    if (next.resumes != 0 && (next.until == 0 || next.until > next.resumes)) next.until = next.resumes;
    if (next.until == 0 && known_archived > next.after) next.until = known_archived;
    if (next.until == 0) continue;
    next.new_timeline = next.resumes != 0 && begins_timeline(all, ends, next);
    out.gaps.push_back(next);
  }
  return out;
}

}  // namespace troupe::backup
