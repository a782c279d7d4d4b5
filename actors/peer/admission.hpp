#pragma once
/// What a node learns about its ensemble that decides whom it admits. The peer connections and the simulator share these rules.

#include <cstdint>
#include <optional>

#include "actors/peer/hello.hpp"
#include "cluster/members/membership.hpp"

namespace troupe::peer {

void take_membership(options&, const zab::membership&);

/// A node without data joins a restored or recovered ensemble, and leaves it only for an ensemble that descends from it.
bool would_join(const options&, const hello_result& peer);
/// Stores the peer's history as ours, if this node would join it. True: the connections to all other peers must be closed.
bool join_history(options&, const hello_result& peer);

/// Whether a new connection may take the place of the one that the same node id already has, with the instance `connected`.
bool replaces_connection(const options&, const hello_result& peer, zab::instance_id connected, bool peer_dialled);

/// Tells a replacement from a second node that was given a member's id by mistake, and would retire the member at its next restart.
/// A replacement is refused only until the connection of the dead machine times out.
class duplicate_guard {
 public:
  /// The peer was refused because another instance of its node is connected.
  void on_refused(const options&, const hello_result& peer, std::int64_t now_ms);
  /// The operator has changed the member's address, so another machine is expected until the next connection.
  void on_moved();
  void on_connected() { moved_ = false; }
  bool bars(const options&, const hello_result& peer) const;

 private:
  std::optional<std::uint64_t> boot_;  ///< of the process that was refused last
  std::int64_t since_ms_ = 0;
  bool is_duplicate_ = false;
  bool moved_ = false;
};

}  // namespace troupe::peer
