#include "actors/peer/admission.hpp"

#include <algorithm>

#include "cluster/backup/drill_mark.hpp"

namespace troupe::peer {

void take_membership(options& own, const zab::membership& now) {
  own.ensemble_id = now.binding_id;
  own.provisional = now.is_provisional();
  own.instances = now.committed_instances;
  if (now.binding_id != 0) own.fresh = false;
  if (now.binding_id != 0 && now.binding_id == now.identity.id) own.history = now.identity.history();
  own.logged_instances = now.identity.instances;
  own.members_version = now.version;
  own.members.clear();
  own.observers.clear();
  for (const auto& one : now.members) {
    own.members.push_back({one.id, one.address.host, one.address.port});
    if (!now.votes(one.id)) own.observers.push_back(one.id);
  }
}

bool would_join(const options& own, const hello_result& peer) {
  if (!own.fresh || peer.mark.empty() || peer.mark == own.mark) return false;
  return own.mark.empty() || peer.history.descends_from(own.history.id);
}

bool join_history(options& own, const hello_result& peer) {
  if (!would_join(own, peer)) return false;
  own.joined(peer.mark, peer.history);
  own.mark = peer.mark;
  own.history = peer.history;
  return true;
}

bool has_superseded_us(const options& own, const hello_result& peer) {
  return !peer.mark.empty() && !backup::is_drill(peer.mark) && peer.ensemble_id != 0 &&
         peer.history.descends_from(own.ensemble_id);
}

bool replaces_connection(const options& own, const hello_result& peer, zab::instance_id connected, bool peer_dialled) {
  if (would_join(own, peer)) return true;
  const bool other_directory = peer.instance != connected && peer.instance != 0 && connected != 0;
  if (other_directory) return peer.instance == own.instances.of(peer.from);
  // If both ends dial at once, the connection from the larger id stays.
  return !peer_dialled || peer.from > own.self;
}

bool must_prove_address(const options& own, const hello_result& peer) {
  const auto bound = own.instances.of(peer.from);
  if (bound == 0 || find_member(own.members, peer.from) == nullptr || would_join(own, peer)) return false;
  if (peer.instance == own.logged_instances.of(peer.from) || peer.instance == bound) return false;
  if (own.instances.is_retired(peer.instance)) return true;
  // An observer may be behind a firewall that lets it only dial out. A node that lags may not know the present address.
  return std::ranges::count(own.observers, peer.from) == 0 && peer.members_version <= own.members_version;
}

}  // namespace troupe::peer
