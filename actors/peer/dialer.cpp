#include "actors/peer/dialer.hpp"

#include <algorithm>
#include <utility>

#include "cluster/members/addresses.hpp"
#include "cluster/zab/zab_peer.hpp"

namespace troupe::peer {

dialer::dialer(const options& own, std::int64_t now_ms)
    : options_(own),
      random_(static_cast<std::uint32_t>(own.boot) ^ (own.self * 2654435761U)),
      leaderless_since_ms_(now_ms) {
  // A recovered member may never call, and must be found before this node serves. The others get a head start, so that dials seldom cross.
  const auto head_start_ms = zab::first_dials_ms(own.timeout_ms) / 4;
  const auto since_ms = own.ensemble_id == 0 ? now_ms : now_ms - own.call_all_after_ms + head_start_ms;
  for (const auto* list : {&own.members, &own.configured})
    for (const auto& one : *list)
      if (one.id != own.self) peers_.try_emplace(one.id, peer_state{one, since_ms});
}

void dialer::on_members(std::int64_t now_ms) {
  is_member_ = find_member(options_.members, options_.self) != nullptr;
  for (const auto& one : options_.members) {
    if (one.id == options_.self) continue;
    auto& known = peers_.try_emplace(one.id, peer_state{one, now_ms}).first->second;
    known.address = one;
  }
  std::erase_if(peers_, [&](const auto& peer) {
    return !find_member(options_.members, peer.first) && !find_member(options_.configured, peer.first);
  });
}

void dialer::on_role(bool has_leader, std::int64_t now_ms) {
  if (std::exchange(has_leader_, has_leader)) leaderless_since_ms_ = now_ms;
}

void dialer::on_connected(node_id id) {
  if (peers_.contains(id)) peers_[id].dial_backoff_ms = 0;
}

void dialer::on_dial_failed(node_id id, std::int64_t now_ms) {
  if (peers_.contains(id)) back_off(peers_[id], peers_[id].dial_backoff_ms, now_ms);
}

void dialer::on_connection_lost(node_id id, std::int64_t lasted_ms, std::int64_t now_ms) {
  if (!peers_.contains(id)) return;
  auto& peer = peers_[id];
  peer.unconnected_since_ms = now_ms;
  // Two nodes with the same id take the connection from each other for ever, which must not happen at full speed. So only a
  // connection that lasted much longer than the wait for it resets the back-off.
  if (lasted_ms > std::max(10 * peer.link_backoff_ms, options_.max_backoff_ms)) peer.link_backoff_ms = 0;
  back_off(peer, peer.link_backoff_ms, now_ms);
}

void dialer::call_back(node_id id, std::int64_t now_ms) {
  auto& peer = peers_.at(id);
  peer.unconnected_since_ms = now_ms - options_.call_all_after_ms - 1;
  peer.dial_at_ms = now_ms;
  // A wiped node has forgotten that its port was moved, so some of the calls go to the port in the file.
  const auto* listed = find_member(options_.configured, id);
  if (listed != nullptr && listed->host == peer.address.host && random_() % 2 == 0) peer.address = *listed;
}

void dialer::on_resolving(node_id id, std::int64_t now_ms) {
  peers_.at(id).dial_at_ms = now_ms + options_.max_backoff_ms;
}

void dialer::back_off(peer_state& peer, std::int64_t& backoff_ms, std::int64_t now_ms) {
  backoff_ms = std::clamp(backoff_ms * 2, options_.min_backoff_ms, options_.max_backoff_ms);
  const auto jitter_ms = static_cast<std::int64_t>(random_() % static_cast<std::uint64_t>(backoff_ms / 2 + 1));
  peer.dial_at_ms = now_ms + backoff_ms - jitter_ms;
}

/// The larger id dials the smaller one. A member that fails to do so may not know this node, or its present address.
bool dialer::should_dial(node_id id, std::int64_t now_ms) const {
  if (!peers_.contains(id)) return false;
  if (!find_member(options_.members, id) || peers_.at(id).address.host == zab::unlisted_host)
    return fallback_address(id, now_ms) != nullptr;
  return id < options_.self || !is_member_ || now_ms - peers_.at(id).unconnected_since_ms > options_.call_all_after_ms;
}

std::vector<node_id> dialer::due(std::int64_t now_ms) const {
  std::vector<node_id> found;
  for (const auto& [id, peer] : peers_)
    if (now_ms >= peer.dial_at_ms && should_dial(id, now_ms)) found.push_back(id);
  return found;
}

member dialer::next_address(node_id id, std::int64_t now_ms) {
  auto& peer = peers_.at(id);
  const auto* fallback = fallback_address(id, now_ms);
  peer.dialed_fallback = fallback != nullptr && (!peer.dialed_fallback || peer.address.host == zab::unlisted_host);
  auto chosen = peer.dialed_fallback ? *fallback : peer.address;
  if (const auto* present = find_member(options_.members, id)) peer.address = *present;
  return chosen;
}

/// If a node has no leader for longer than an election takes, its membership may be older than its file, or the peer may have
/// failed to move.
const member* dialer::fallback_address(node_id id, std::int64_t now_ms) const {
  const bool is_leaderless = !has_leader_ && now_ms - leaderless_since_ms_ > options_.call_all_after_ms;
  return is_leaderless ? find_member(options_.configured, id) : nullptr;
}

}  // namespace troupe::peer
