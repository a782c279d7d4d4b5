#pragma once
/// Whether a stored record directly follows another one. Within an epoch the zxids show that. They do not show where an epoch ends, so
/// from feature level 10 on, the first transaction of an epoch carries the zxid before it.

#include <string_view>

#include "schema/ids.hpp"

namespace troupe::persistence {

/// The zxid of the previous record. 0: this record begins an epoch, and does not carry that zxid.
zxid_t zxid_before(zxid_t, std::string_view payload);

/// False if records between `last` and `next` are missing. `payload` is that of `next`, or empty if it cannot be read.
bool continues(zxid_t last, zxid_t next, std::string_view payload);

}  // namespace troupe::persistence
