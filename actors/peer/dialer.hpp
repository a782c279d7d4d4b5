#pragma once
/// Decides whom a node dials, when, and at which address. It has no sockets and no clock, so the simulator runs it too.

#include <cstdint>
#include <map>
#include <random>
#include <vector>

#include "actors/peer/options.hpp"

namespace troupe::peer {

class dialer {
 public:
  /// The options outlive the dialer.
  dialer(const options&, std::int64_t now_ms);

  /// Call it after options::members has changed.
  void on_members(std::int64_t now_ms);
  void on_role(bool has_leader, std::int64_t now_ms);
  void on_connected(node_id);
  void on_dial_failed(node_id, std::int64_t now_ms);
  void on_connection_lost(node_id, std::int64_t lasted_ms, std::int64_t now_ms);
  /// The peer has called, and must answer at its address before it is accepted.
  void call_back(node_id, std::int64_t now_ms);
  /// Its name is being resolved, which may never end.
  void on_resolving(node_id, std::int64_t now_ms);

  /// Whether this node is to dial that peer while they are not connected, apart from the back-off.
  bool should_dial(node_id, std::int64_t now_ms) const;
  /// The peers to dial now, unless they are connected or being dialed.
  std::vector<node_id> due(std::int64_t now_ms) const;
  /// The address for the next dial of a peer that `should_dial`.
  member next_address(node_id, std::int64_t now_ms);
  /// The peer's address in the configuration file, while that address counts; otherwise null.
  const member* fallback_address(node_id, std::int64_t now_ms) const;

 private:
  struct peer_state {
    member address;  ///< its last one in the membership, or else the one in the file
    std::int64_t unconnected_since_ms = 0;
    std::int64_t dial_at_ms = 0;
    std::int64_t dial_backoff_ms = 0;  ///< after dials that fail in a row
    std::int64_t link_backoff_ms = 0;  ///< after connections that break soon in a row
    bool dialed_fallback = false;
  };

  void back_off(peer_state&, std::int64_t& backoff_ms, std::int64_t now_ms);

  const options& options_;
  std::map<node_id, peer_state> peers_;  ///< the members, and the nodes that the file lists
  std::minstd_rand random_;
  bool has_leader_ = false;
  bool is_member_ = true;
  std::int64_t leaderless_since_ms_;
};

}  // namespace troupe::peer
