#include "cluster/tree/hold.hpp"

#include <sstream>

namespace troupe::tree {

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
  // Each hold raises the parent's counter, which tells it from the holds before it. The millisecond of its start tells it from
  // the hold of another ensemble, such as a rehearsal.
  constexpr epoch_t counters = 10;
  const auto counter = static_cast<epoch_t>(db.creates_of(*db.parent_of(*node))) % counters;
  const auto millisecond = static_cast<epoch_t>(static_cast<std::uint64_t>(db.stat_of(*node).ctime) % 1'000);
  const auto first_free_range = epoch_of(held->began) / epochs_per_export + 1;
  held->export_epoch = (first_free_range + millisecond * counters + counter) * epochs_per_export;
  return held;
}

}  // namespace troupe::tree
