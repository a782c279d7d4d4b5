#include "cluster/zab/candidacy.hpp"

#include <algorithm>
#include <utility>

namespace troupe::zab {

namespace {

/// Discovery fails on a newer history, and counts a voter without data, or on a copy, only beside all other voters.
bool could_follow(const election_sender& peer, const notification& candidacy) {
  if (peer.epoch == 0 && candidacy.epoch != 0) return false;
  return std::pair(peer.epoch, peer.zxid) <= std::pair(candidacy.epoch, candidacy.zxid);
}

}  // namespace

bool must_withdraw(const notification& candidacy, bool copied, const election_peers& peers, const membership& members) {
  const auto is_out_of_reach = [&](node_id id) {
    return id != candidacy.leader && members.votes(id) && !peers.contains(id);
  };
  bool is_partial_partition = false;
  std::vector<node_id> followers{candidacy.leader};
  for (const auto& [id, peer] : peers) {
    if (!peer || could_follow(*peer, candidacy)) followers.push_back(id);
    if (peer && std::ranges::any_of(peer->peers, is_out_of_reach)) is_partial_partition = true;
  }
  return is_partial_partition && (copied || !members.quorum(followers));
}

}  // namespace troupe::zab
