#pragma once
/// What the peer links may be told, and their bounds: everything that a peer, or a stranger on the peer port, can make
/// grow.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster/commit/roll_call.hpp"
#include "cluster/members/history_identity.hpp"
#include "cluster/members/instances.hpp"
#include "cluster/members/membership.hpp"
#include "schema/endpoint.hpp"
#include "schema/ids.hpp"

namespace troupe::tls {
class live_certificates;
}

namespace troupe::peer {

struct member {
  node_id id = 0;
  std::string host;  ///< an address, or a name, which is resolved anew at each dial if it can be
  std::uint16_t port = 0;

  bool operator==(const member&) const = default;
};

/// Null if the list has no such member.
inline const member* find_member(const std::vector<member>& list, node_id id) {
  for (const auto& one : list)
    if (one.id == id) return &one;
  return nullptr;
}

/// Reloader -> peer connections: where the configuration file on disk has a member. Nobody has applied that file, so the host is
/// only compared with a caller, and is never dialed or published.
struct edited_host {
  node_id id = 0;
  std::string host{};  ///< empty: the file has no new address for the member
  std::vector<std::string> ips{};
};

struct options {
  node_id self = 1;
  std::string ensemble;
  std::string mark;    ///< of a restored ensemble; empty: it was not restored
  bool fresh = false;  ///< we have no data, and may join an ensemble with another mark (admission.hpp)
  /// Called when we join one: its mark and its identity are to be stored.
  std::function<void(const std::string& mark, const zab::history_identity&)> joined = [](auto&, auto&) {};
  /// Stores that this member of that ensemble was recovered. Empty: the node is fenced already.
  std::function<void(std::uint64_t ensemble_id, node_id recovered)> store_fence{};
  /// Asks for the `edited_host` of a member, which arrives later as a message.
  std::function<void(const member& applied)> ask_file = [](auto&) {};
  zab::history_identity history{};         ///< of our data, or of the ensemble that we have joined
  zab::instance_id instance = 0;           ///< of our data directory
  zab::instance_table instances{};         ///< zab::membership::committed_instances
  zab::instance_table logged_instances{};  ///< of the last members record, committed or not
  std::int64_t members_version = 0;
  zab::membership membership{};   ///< for its roles and quorums
  bool provisional = false;       ///< zab::membership::is_provisional
  std::uint64_t ensemble_id = 0;  ///< zab::membership::binding_id
  std::uint64_t boot = 0;         ///< drawn anew at each start
  commit::release_level release{known_level};
  level_t ensemble_level = first_level;
  std::vector<member> members;     ///< we ourselves may be among them
  std::vector<member> configured;  ///< as the configuration file lists them: also dialled while there is no leader
  endpoint clients{};              ///< where we serve clients, for the others to know; port 0: nobody is told
  std::string secret;              ///< of the ensemble; empty: whoever knows its name is taken for a node
  std::vector<std::string> more_secrets{};  ///< a peer may prove one of these instead, as during a rotation
  bool verifies_names = true;               ///< false: any certificate of the CA passes as that of any node
  bool secret_required = true;  ///< false: also a node that has none is let in, while it is being given to all
  std::shared_ptr<const tls::live_certificates>
      certificates{};        ///< of this node and the ensemble's authority; null: no TLS
  bool tls_required = true;  ///< false: also with nodes that do not speak it, while it is being brought to all

  std::int64_t heartbeat_ms = 500;            ///< a link with nothing to say says so
  std::int64_t timeout_ms = 3'000;            ///< silence after which a link is closed; more than 2 heartbeats
  std::int64_t handshake_timeout_ms = 3'000;  ///< from accept or dial until both Hellos
  std::int64_t call_all_after_ms = 1'000;     ///< a member that should have called and has not is dialled then
  std::int64_t min_backoff_ms = 20, max_backoff_ms = 1'000;  ///< between dials: doubles, less up to half at random

  std::size_t max_frame = std::size_t{64} << 20;    ///< bytes; a peer that sends more is cut off
  std::size_t max_hello = 4'096;                    ///< bytes of the first frame, from somebody we don't know yet
  std::size_t max_output = std::size_t{256} << 20;  ///< bytes that wait for a peer: past them it is cut off
  std::size_t max_handshakes = 64;                  ///< accepted connections without their Hello
};

}  // namespace troupe::peer
