#include "actors/mirror/condition.hpp"

#include "cluster/status/findings.hpp"

namespace troupe::mirror {

std::optional<node_condition> condition_of(const troupe::status::ensemble_status& known, const mirror::status& now) {
  constexpr std::int64_t max_report_age_ms = 3'000;
  const auto* own = known.view.report_of(now.node);
  if (own == nullptr || !troupe::status::knows_disk_space(*own)) return {};
  if (now.lag_ms >= 0 && own->mirror == troupe::status::mirror_problem::not_in_sync) return {};
  node_condition out;
  for (const auto& peer : known.view.nodes)
    out.peers.push_back({peer.id, peer.report && peer.report_age_ms <= max_report_age_ms, peer.connection_problem});
  for (const auto& found : known.findings) {
    // Backups begin after the cut-over, and the mirror's findings have checks of their own.
    if (found.id.starts_with("backup-") || found.id.starts_with("mirror-")) continue;
    if (found.node != 0 && found.node != now.node) continue;
    if (found.id == "disk-low" || found.id == "memory-low")
      out.shortages.push_back(troupe::status::log_line(found));
    else if (found.level == troupe::status::severity::critical)
      out.critical.push_back(troupe::status::log_line(found));
  }
  return out;
}

}  // namespace troupe::mirror
