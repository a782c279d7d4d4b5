#pragma once
/// The busiest clients and paths of a node, and the state of its tenants.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "cluster/commit/tenants/tenant_limit.hpp"

namespace troupe::commit {

/// Estimated from samples.
struct usage {
  std::string name{};      ///< an address or a path
  std::string identity{};  ///< of a client: its first login, without a password hash, and its certificate
  std::uint64_t requests = 0;
  std::uint64_t bytes = 0;  ///< of requests, and of the replies to reads

  /// A small request takes about as much CPU time as a kilobyte of data.
  std::uint64_t cost() const { return requests * 1'024 + bytes; }
};

/// Each list has the highest cost first.
struct top_lists {
  static constexpr std::size_t max_listed = 10;
  std::vector<usage> clients;
  std::vector<usage> paths;
};

struct tenant_status {
  tenant_limit limit{};
  std::uint64_t connections = 0;
  std::uint64_t delayed_requests = 0;  ///< since the limits last changed
};

struct tenant_report {
  std::int64_t span_ms = 1'000;  ///< the time that the lists cover
  /// Has no identities. A path is cut to the part that an anonymous client can find by listing znodes.
  top_lists for_anybody;
  top_lists for_superusers;
  std::vector<tenant_status> tenants;  ///< for superusers

  std::uint64_t delayed_requests = 0;  ///< since the start
  std::uint64_t throttled_connections = 0;
  std::uint64_t closed_connections = 0;  ///< since the start, for a tenant's limit on connections
  std::uint64_t queued_writes = 0;       ///< in the leader's fair queue

  double per_second(std::uint64_t amount) const {
    return static_cast<double>(amount) * 1e3 / static_cast<double>(span_ms);
  }
};

}  // namespace troupe::commit
