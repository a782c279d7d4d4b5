#pragma once
/// The watches of a connection are limited only by the memory of the node, and by its tenants (tenant_watches.hpp).

#include <cstddef>
#include <cstdint>
#include <string>

namespace troupe::watch {

/// How much memory the watches of all connections may take, which changes with the node's other uses of memory. Beyond it, a
/// connection may have no more than a few watches, or than it had before: clients that only renew theirs are not affected.
struct watch_memory_limits {
  std::size_t new_bytes = SIZE_MAX;       ///< a read that would leave another watch fails with SYSTEMERROR
  std::size_t restored_bytes = SIZE_MAX;  ///< setWatches closes its connection, because clients ignore its reply
};

/// The watches that the limits of tenants have refused.
struct tenant_refusals {
  std::uint64_t count = 0;
  std::string last_tenant;
  std::uint64_t last_limit = 0;
};

}  // namespace troupe::watch
