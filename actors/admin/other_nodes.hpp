#pragma once
/// What this node knows of the others, for those on other threads who show it.

#include <bitset>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "cluster/status/connection_cause.hpp"
#include "cluster/status/link_meter.hpp"
#include "cluster/zab/effects.hpp"
#include "schema/levels.hpp"

namespace troupe {

class other_nodes {
 public:
  struct view {
    std::bitset<256> linked;         ///< by id
    health::node_health own_health;  ///< that of the others is in `positions`
    // Only a leader knows these.
    std::vector<zab::learner_position> positions;
    zxid_t logged = 0;  ///< by the leader itself, at the same moment
  };

  void set(const view& now) {
    const std::lock_guard lock(mutex_);
    now_ = now;
  }
  health::node_health own_health() const {
    const std::lock_guard lock(mutex_);
    return now_.own_health;
  }
  view get() const {
    const std::lock_guard lock(mutex_);
    return now_;
  }

 private:
  mutable std::mutex mutex_;
  view now_;
};

/// What the peer connections have learned about each node.
class peer_contacts {
 public:
  struct contact {
    level_t known_level = 0;  ///< from its last handshake; 0: there was none
    endpoint clients{};
    std::string problem{};  ///< why the last connection or attempt has failed
    status::segment_totals segments{};
    endpoint expects_us_at{};          ///< with `problem`: peer::hello_result::expects_us_at
    status::connection_cause cause{};  ///< of `problem`
    std::string calls_from{};          ///< status::link_report::calls_from
  };

  void set_handshake(node_id peer, level_t known_level, const endpoint& clients) {
    const std::lock_guard lock(mutex_);
    contacts_[peer] = {known_level, clients, {}, contacts_[peer].segments};
  }
  void set_problem(node_id peer, const std::string& problem, status::connection_cause cause = {},
                   const endpoint& expects_us_at = {}) {
    const std::lock_guard lock(mutex_);
    contacts_[peer].problem = problem;
    contacts_[peer].cause = cause;
    contacts_[peer].expects_us_at = expects_us_at;
  }
  void set_calls_from(node_id peer, const std::string& host) {
    const std::lock_guard lock(mutex_);
    contacts_[peer].calls_from = host;
  }
  void add_segments(node_id peer, const status::segment_totals& more) {
    const std::lock_guard lock(mutex_);
    contacts_[peer].segments.sent += more.sent;
    contacts_[peer].segments.retransmitted += more.retransmitted;
  }
  std::map<node_id, contact> get() const {
    const std::lock_guard lock(mutex_);
    return contacts_;
  }

 private:
  mutable std::mutex mutex_;
  std::map<node_id, contact> contacts_;
};

}  // namespace troupe
