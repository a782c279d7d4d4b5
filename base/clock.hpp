#pragma once
/// The system's clocks in milliseconds, for code outside a node. A node's actors take the time from their context, so
/// that the simulator can replace it.

#include <cstdint>
#include <string>

namespace troupe {

std::int64_t system_clock_ms();  ///< since 1970
std::int64_t steady_clock_ms();

/// Milliseconds since 1970 as "2026-01-31T23:59:59.999Z".
std::string utc_text(std::int64_t ms);

}  // namespace troupe
