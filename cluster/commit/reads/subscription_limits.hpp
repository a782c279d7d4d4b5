#pragma once
/// What subscriptions may take. Past the first four, `subscribe` is refused with QUOTAEXCEEDED.

#include <cstddef>

namespace troupe::commit {

inline constexpr std::size_t max_subscriptions_per_connection = 16'384;
inline constexpr std::size_t max_subscriptions = 100'000;  ///< of all connections of a node
inline constexpr std::size_t max_subscription_path_bytes_per_connection = std::size_t{4} << 20;
inline constexpr std::size_t max_subscription_path_bytes = std::size_t{64} << 20;

}  // namespace troupe::commit
