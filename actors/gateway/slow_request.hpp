#pragma once
/// Where the time of a slow request went, in words.

#include <cstdint>
#include <string>

#include "actors/admin/batch_times.hpp"
#include "schema/ids.hpp"

namespace troupe::gateway {

/// Of a write that became this transaction. All times are monotonic. Empty: its stages are not known any more.
std::string stages_of(zxid_t, std::int64_t arrived_us, std::int64_t answered_us, const batch_times& log_writes,
                      const batch_times& commits);

}  // namespace troupe::gateway
