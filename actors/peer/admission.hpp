#pragma once
/// What a node learns about its ensemble that decides whom it admits. The peer connections and the simulator share these rules.

#include "actors/peer/hello.hpp"
#include "cluster/members/membership.hpp"
#include "cluster/members/restore_id.hpp"

namespace troupe::peer {

void take_membership(options&, const zab::membership&);

/// The nodes that go by one mark, as a node without data has found them at the addresses of the members.
struct faction {
  zab::restore_id mark;
  zab::history_identity history;
  bool has_served = false;  ///< one of them has a founding record
  bool has_quorum = false;  ///< those that have one are a quorum
};

/// Whether a node without data leaves one faction for another. It never returns on the same evidence.
bool should_leave(const faction& ours, const faction& theirs);
/// This node has no data, and the peer has another mark. peer_rules accepts such a peer only if this node should join it.
bool would_join(const options&, const hello_result& peer);
/// Stores the peer's history as ours, if this node would join it. True: the connections to all other peers must be closed.
bool join_history(options&, const hello_result& peer);

/// Whether a recovery or a restore has made the peer's ensemble from ours, and that ensemble has begun to serve. A drill does not count.
/// `lists_us`: the peer has dialed this node, which stands in for that kinship if our ensemble has no id.
bool has_superseded_us(const options&, const hello_result& peer, bool lists_us);

/// Whether a new connection may take the place of the one that the same node id already has, with the instance `connected`.
bool replaces_connection(const options&, const hello_result& peer, zab::instance_id connected, bool peer_dialled);

/// Whether the peer has a member's id but another data directory, so that it is accepted only at that member's address.
bool must_prove_address(const options&, const hello_result& peer);
/// The exception where files are followed: the peer began without data, and the voters cannot be split into equal halves. Each such
/// half could serve beside empty callers with the ids of the other half. The searches `empty-callers-*` in tests/model check this.
bool may_call_from_anywhere(const options&, const hello_result& peer);

}  // namespace troupe::peer
