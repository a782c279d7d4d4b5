#include "cluster/status/wording.hpp"

#include <algorithm>

namespace troupe::status {

std::string node_text(node_id id) { return "node " + std::to_string(id); }

std::string nodes_text(const std::vector<node_id>& ids) {
  if (ids.empty()) return "no node";
  std::string text = ids.size() == 1 ? "node " : "nodes ";
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (i != 0) text += i + 1 == ids.size() ? " and " : ", ";
    text += std::to_string(ids[i]);
  }
  return text;
}

std::string size_text(std::uint64_t bytes) {
  const auto mib = bytes >> 20;
  return mib < 10'240 ? std::to_string(mib) + " MiB" : std::to_string(mib >> 10) + " GiB";
}

std::string duration_text(std::int64_t ms) {
  const auto seconds = std::max<std::int64_t>(ms, 0) / 1000;
  if (seconds < 120) return std::to_string(seconds) + " s";
  const auto minutes = seconds / 60;
  if (minutes < 120) return std::to_string(minutes) + " min";
  const auto hours = minutes / 60;
  return hours < 48 ? std::to_string(hours) + " h" : std::to_string(hours / 24) + " days";
}

}  // namespace troupe::status
