#pragma once
/// Why a node has no connection to a peer, as far as the findings depend on it.

#include <cstdint>

namespace troupe::status {

/// The numbers travel in schema/status.capnp.
enum class connection_cause : std::uint8_t {
  other,
  refused,              ///< nothing listens at the peer's address, or the peer is still starting
  other_ensemble_id,    ///< with the same restore id
  other_restore_id,     ///< one of the two was restored or recovered
  unserved_restore_id,  ///< likewise, and the peer's ensemble has not written its founding record
  credentials,          ///< one end does not accept the certificate or the peer secret of the other
};

constexpr bool is_other_ensemble(connection_cause cause) {
  return cause == connection_cause::other_ensemble_id || cause == connection_cause::other_restore_id ||
         cause == connection_cause::unserved_restore_id;
}

}  // namespace troupe::status
