#pragma once
/// How the mark of a restored ensemble shows a drill, to backups and to peers.

#include <string_view>

namespace troupe::backup {

/// A drill is recorded in the mark, because the mark also reaches the nodes that join with an empty data directory.
inline constexpr std::string_view drill_prefix = "drill:";
inline bool is_drill(std::string_view mark) { return mark.starts_with(drill_prefix); }

}  // namespace troupe::backup
