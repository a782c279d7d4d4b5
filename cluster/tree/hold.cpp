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
  // Each hold raises the parent's counter. The remainder keeps the epoch small, whatever clients have done to that counter.
  const auto holds = static_cast<epoch_t>(db.creates_of(*db.parent_of(*node))) % 1'000;
  held->export_epoch = epoch_of(held->began) + (holds + 1) * epochs_per_export;
  return held;
}

}  // namespace troupe::tree
