#pragma once
/// Which timelines of a repository compete for a restore. Pure.
///
/// Each series (series.hpp) holds the timeline of one writer. It is a *head* until it is retired: by its successor, or by the operator.
/// A clone looks like a successor. So a retirement holds only while the timeline does not grow, and while its lease is not renewed.

#include <map>
#include <optional>

#include "persistence/backup/repository/manifest.hpp"

namespace troupe::backup {

/// The heartbeat of a timeline. It admits nobody, and only shows that the writer runs.
struct lease_record {
  std::string timeline{};  ///< as in `manifest`
  std::int64_t written_ms = 0;
  std::int64_t expires_ms = 0;
  std::uint64_t token = 0;  ///< archive_state::lease_token of the writer
  member_addresses members{};
};

/// The timeline as it was when it was retired.
struct retirement {
  zxid_t last = 0;
  std::int64_t expires_ms = 0;  ///< of its lease
};

struct timeline_state {
  zxid_t last = 0;            ///< by the names of its manifests and log files
  bool has_manifest = false;  ///< even a corrupted one
  bool has_lease = false;
  std::optional<lease_record> lease{};  ///< nothing: it is corrupted, or was not read (store::read_leases)
  std::optional<retirement> retired{};

  retirement as_of_now() const { return {last, lease ? lease->expires_ms : 0}; }
  bool is_leased(std::int64_t now_ms) const { return lease && lease->expires_ms > now_ms; }
  /// A worker that is cut off from its ensemble gives up before its lease expires, so only a later renewal counts.
  bool is_retired() const {
    return retired && last <= retired->last && (!lease || lease->written_ms <= retired->expires_ms);
  }
};
using timeline_states = std::map<series_id, timeline_state>;

/// The newest first. If all timelines are retired, the latest one stands in. Empty only if there is no manifest.
std::vector<series_id> heads_of(const timeline_states&);
/// Earlier releases admitted one writer at a time, so only the latest of their series can be a head. `lease.json` belongs to it.
series_id last_old_series(const timeline_states&);
/// Also true if either has no address.
bool share_member(const member_addresses&, const member_addresses&);

std::string lease_name(series_id);
std::string retirement_name(series_id);
inline bool is_lease_name(std::string_view name) { return name == lease_name(series_of(name)); }

std::string to_json(const lease_record&, series_id);
std::string to_json(const retirement&);
/// Both return nothing if the text is corrupted.
std::optional<lease_record> parse_lease(std::string_view);
std::optional<retirement> parse_retirement(std::string_view);

}  // namespace troupe::backup
