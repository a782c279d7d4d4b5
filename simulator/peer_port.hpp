#pragma once
/// What actors/peer knows and decides, without its sockets: where a node listens, whom it dials at which address, and whose
/// Hello it accepts. The Hello is the real one.

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "actors/config/configuration.hpp"
#include "actors/peer/hello.hpp"
#include "actors/peer/options.hpp"
#include "cluster/members/membership.hpp"
#include "cluster/zab/effects.hpp"

namespace troupe::sim {

class peer_port {
 public:
  /// `file`: the configuration as it was read. `host`: the machine, whose other addresses the node cannot open.
  peer_port(peer::options, node_config file, const std::string& host, std::int64_t now_ms);

  void on_members(const zab::membership&);
  void on_level(level_t level) { level_ = level; }
  void on_link_down(node_id peer, std::int64_t now_ms) { linked_ms_[peer] = now_ms; }
  void on_role(commit::role, std::int64_t now_ms);

  /// One attempt by each of the two. Throws what the disk throws when a node stores the mark of a recovered ensemble.
  static bool connect(peer_port&, peer_port&, std::int64_t now_ms);
  bool failed() const { return joining_; }  ///< it is the one whose disk threw
  /// What the real peer connections send to the broadcast actor.
  struct news {
    bool retired = false;
    bool joined_history = false;
  };
  news take_news() { return std::exchange(news_, {}); }

 private:
  bool dials(const peer_port&, std::int64_t now_ms) const;
  bool greet(peer_port& acceptor);
  void join(const peer::hello_result&);

  peer::options options_;
  node_config file_;
  endpoint listening_;
  level_t level_;
  bool is_stranger_ = false;
  bool serves_ = false;
  bool joining_ = false;
  news news_;
  std::int64_t started_ms_;
  std::int64_t looking_since_ms_;
  std::map<node_id, std::int64_t> linked_ms_;  ///< when each link was last up
};

}  // namespace troupe::sim
