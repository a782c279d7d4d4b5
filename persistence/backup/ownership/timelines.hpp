#pragma once
/// The timelines of a repository, as an operator names them. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "persistence/backup/repository/restoring.hpp"

namespace troupe::backup {

struct timeline_summary {
  std::string name;  ///< the series, and in an old series the restore id; "original" if it has neither
  zxid_t first = 0, last = 0;
  bool is_head = false;
  member_addresses members{};  ///< of the writer of a head
};
/// Oldest first.
std::vector<timeline_summary> timelines_of(const contents&);
/// The name of the last timeline in this series. Only earlier releases put several into one.
std::string timeline_name_of(const contents&, series_id);

/// The name of the newest head beside the listing's own timeline. Empty if there is none, or the listing has no base backup yet.
std::string other_head_of(const contents&);
/// Throws several_heads.
void require_one_head(const contents&);

/// Names the timeline of another series that reaches the moment, for the end of an error; empty if there is none. Only the operator
/// can choose it, because the same zxid or time means another tree there.
std::string other_series_hint(const contents&, const moment&);
/// The series of the timeline with this name; that of the listing if there is no such timeline.
series_id series_of_timeline(const contents&, const std::string& timeline);

/// The newest base backup of the timeline that reaches the moment. Throws invalid_request or archive_gap.
manifest base_on_timeline(const contents&, const std::string& timeline, const moment&);

}  // namespace troupe::backup
