#pragma once
/// The row of the log environment that says who belongs to the ensemble: for each record that names members a u32 CRC32C of what
/// follows, u8 committed, 3 bytes of zeros, i64 zxid, u64 length, payload.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/zab/effects.hpp"

namespace troupe::persistence {

std::string encode_members(const std::vector<zab::kept_members>&);
/// Nothing if it is damaged.
std::optional<std::vector<zab::kept_members>> decode_members(std::string_view);

}  // namespace troupe::persistence
