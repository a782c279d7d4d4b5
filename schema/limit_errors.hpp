#pragma once
/// How a client asks, within ZooKeeper's protocol, for an error when the ensemble lacks disk space or memory.

#include <cstdint>

namespace troupe {

/// The xid of the first request of such a client. Troupe's commands also connect to ZooKeeper and ClickHouse Keeper, which accept
/// any xid, but close the connection for an unknown auth scheme, and in Keeper's case for a longer handshake.
inline constexpr std::int32_t first_xid_for_limit_errors = 0x545250;

}  // namespace troupe
