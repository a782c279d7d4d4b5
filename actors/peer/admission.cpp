#include "actors/peer/admission.hpp"

namespace troupe::peer {

void take_membership(options& own, const zab::membership& now) {
  own.ensemble_id = now.binding_id;
  own.provisional = now.is_provisional();
  own.instances = now.committed_instances;
  if (now.binding_id != 0) own.fresh = false;
  if (now.binding_id != 0 && now.binding_id == now.identity.id) own.history = now.identity.history();
  own.members.clear();
  for (const auto& one : now.members) own.members.push_back({one.id, one.address.host, one.address.port});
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

bool replaces_connection(const options& own, const hello_result& peer, zab::instance_id connected, bool peer_dialled) {
  if (would_join(own, peer)) return true;
  const bool other_directory = peer.instance != connected && peer.instance != 0 && connected != 0;
  if (other_directory) return peer.instance == own.instances.of(peer.from);
  // If both ends dial at once, the connection from the larger id stays.
  return !peer_dialled || peer.from > own.self;
}

void duplicate_guard::on_refused(const options& own, const hello_result& peer, std::int64_t now_ms) {
  if (moved_) return;
  if (boot_ != peer.boot) since_ms_ = now_ms;
  boot_ = peer.boot;
  is_duplicate_ = now_ms - since_ms_ > own.timeout_ms + own.heartbeat_ms;
}

void duplicate_guard::on_moved() {
  boot_.reset();
  moved_ = true;
}

bool duplicate_guard::bars(const options& own, const hello_result& peer) const {
  const auto bound = own.instances.of(peer.from);
  return is_duplicate_ && boot_ == peer.boot && bound != 0 && bound != peer.instance;
}

}  // namespace troupe::peer
