#include "cluster/tree/hold.hpp"

#include <algorithm>
#include <sstream>

#include "cluster/tree/path.hpp"

namespace troupe::tree {

namespace {

/// Consecutive ranges of `epochs_per_export` epochs.
struct export_ranges {
  epoch_t first = 0;
  epoch_t count = 0;
};

/// Each hold raises the counter of its parent znode, so a later hold gets higher ranges, and its export wins ZooKeeper's election.
/// High counters get fewer ranges, which keeps zxids below 2^53: some clients store them as doubles.
export_ranges ranges_of_last_hold(const database& db, const znode& parent, epoch_t epoch) {
  constexpr epoch_t wide = 100;
  constexpr epoch_t narrow = 2;
  constexpr epoch_t wide_counters = 400;
  constexpr epoch_t max_counter = 25'000;
  const auto counter = std::min(static_cast<epoch_t>(db.creates_of(parent)), max_counter);
  const auto first_free = epoch / epochs_per_export + 1;
  if (counter < wide_counters) return {first_free + counter * wide, wide};
  return {first_free + wide_counters * wide + (counter - wide_counters) * narrow, narrow};
}

}  // namespace

std::string hold_data(const hold& held) {
  return (held.has_returned ? "returned " : "holding ") + std::to_string(held.run) + ' ' + held.servers;
}

std::optional<hold> parse_hold(std::string_view data) {
  std::istringstream words{std::string(data)};
  std::string phase;
  hold held;
  if (!(words >> phase >> held.run >> held.servers) || (phase != "holding" && phase != "returned")) return {};
  held.has_returned = phase == "returned";
  return held;
}

std::optional<hold> find_hold(const database& db) {
  const auto* node = db.level() >= hold_level ? db.find(hold_path) : nullptr;
  auto held = node != nullptr ? parse_hold(db.data_of(*node)) : std::nullopt;
  if (!held) return {};
  held->began = db.stat_of(*node).czxid;
  held->changed = db.stat_of(*node).mzxid;
  // The millisecond tells this hold from that of another ensemble, such as a rehearsal. The last range is for epoch_after_holds.
  const auto ranges = ranges_of_last_hold(db, *db.parent_of(*node), epoch_of(held->began));
  const auto choice = static_cast<epoch_t>(static_cast<std::uint64_t>(db.stat_of(*node).ctime) % (ranges.count - 1));
  held->export_epoch = (ranges.first + choice) * epochs_per_export;
  return held;
}

std::optional<epoch_t> epoch_after_holds(const database& db, epoch_t accepted) {
  const auto* parent = db.find(parent_of(hold_path));
  if (db.level() < hold_level || parent == nullptr || db.stat_of(*parent).pzxid == 0) return {};
  const auto ranges = ranges_of_last_hold(db, *parent, accepted);
  return (ranges.first + ranges.count - 1) * epochs_per_export;
}

}  // namespace troupe::tree
