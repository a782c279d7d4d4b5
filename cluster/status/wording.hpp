#pragma once
/// Lists, sizes and durations as findings and `troupe status` print them.

#include <cstdint>
#include <string>
#include <vector>

#include "schema/ids.hpp"

namespace troupe::status {

std::string node_text(node_id);                       ///< "node 1"
std::string nodes_text(const std::vector<node_id>&);  ///< "node 1", "nodes 1 and 2", "nodes 1, 2 and 3"
std::string size_text(std::uint64_t bytes);           ///< "46 MiB", "12 GiB"
std::string duration_text(std::int64_t ms);           ///< "40 s", "5 min", "3 h", "12 days"

}  // namespace troupe::status
