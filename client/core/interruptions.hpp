#pragma once
/// The reasons of two errors after which the library must not repeat even a harmless write.

#include <string_view>

namespace troupe::client {

/// Of NOTAPPLIED. A repeated write would be applied without the earlier one.
inline constexpr std::string_view behind_failed_write =
    "the write was not applied, because an earlier write of this client was interrupted";
/// Of CONNECTIONLOSS. A repeated write would be applied in the next session.
inline constexpr std::string_view lost_with_session =
    "the connection was lost while the write was in flight, and the session has expired";

}  // namespace troupe::client
