#pragma once
/// DIR/client-address: whether a reconfiguration has moved this node's client port away from the configured one.
///
/// The member list alone cannot tell: it also records the addresses that nodes merely announced. The file has lines KEY=HOST:PORT
/// and is replaced atomically. After a crash it may lack the latest move, which the node then makes again.

#include <filesystem>
#include <optional>

#include "schema/endpoint.hpp"

namespace troupe::persistence {

struct client_address_state {
  endpoint configured;  ///< in the configuration file, at the node's last start
  /// The node's entry in the member list when the node last looked; port 0: it had none. Unset: the node has never served.
  std::optional<endpoint> listed;
  endpoint wanted;     ///< where the node should listen
  endpoint listening;  ///< where it does: differs from `wanted` while that address cannot be opened

  bool operator==(const client_address_state&) const = default;
};

/// Throws storage_error, which names the file.
client_address_state parse_client_address(const std::filesystem::path& name, const std::string& text);
void write_client_address(const std::filesystem::path& directory, const client_address_state&);

}  // namespace troupe::persistence
