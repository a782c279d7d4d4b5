#pragma once
/// Everything that the peer connections decide: whom to dial (by the dialer), and whom to accept in a handshake. It has no sockets
/// and no clock, so the simulator runs it too.

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "actors/peer/admission.hpp"
#include "actors/peer/dialer.hpp"
#include "actors/peer/frames.hpp"

namespace troupe::peer {

/// One connection, until both nodes have accepted each other.
struct handshake {
  node_id dialed = 0;  ///< 0: the peer has dialed
  std::string own_address{};
  std::string peer_address{};
  std::function<bool(const std::string& host)> is_certificate_for{};  ///< empty without TLS
  std::string certificate_names{};
  std::string challenge{};      ///< ours
  hello_result said{};          ///< by the peer
  member dialed_at{};           ///< where this node has dialed the peer
  zab::instance_id probed = 0;  ///< the peer's instance that was connected when this node dialed
};

struct handshake_step {
  enum class outcome : std::uint8_t { refused, awaits_proof, accepted };
  struct frame {
    kind what;
    shared_bytes body;
  };
  outcome result = outcome::refused;
  std::string error{};
  std::optional<frame> reply{};  ///< A refused peer may get one too, so that it can log the reason.
};

class peer_rules {
 public:
  peer_rules(options own, std::int64_t now_ms) : options_(std::move(own)), dialer_(options_, now_ms) {}
  peer_rules(const peer_rules&) = delete;

  const options& settings() const { return options_; }
  dialer& dials() { return dialer_; }

  void on_members(const zab::membership&, std::int64_t now_ms);
  void on_level(level_t level) { options_.ensemble_level = level; }
  void on_data() { options_.fresh = false; }
  void on_client_address(endpoint now) { options_.clients = std::move(now); }
  void on_edited_host(edited_host, std::int64_t now_ms);

  /// The first frame of a connection that this node has dialed.
  shared_bytes first_hello(handshake&) const;
  handshake_step on_hello(handshake&, const shared_bytes& body, std::int64_t now_ms);
  handshake_step on_proof(const handshake&, const shared_bytes& body, std::int64_t now_ms) const;
  /// Answers the Hello of a restart check, and remembers nothing. Only objections that outlast a restart of the caller count: not
  /// its present connection, and not a new data directory that still has to answer at its address.
  handshake_step::frame answer_check(handshake&, const shared_bytes& body, std::int64_t now_ms) const;
  /// For the node that checks: why either end would refuse the connection. Empty if neither would.
  std::string refusal_in_answer(handshake&, const handshake_step::frame& answer) const;
  /// Call it for each accepted peer. True: this node has joined the peer's ensemble, and must close all other connections.
  bool joins(const handshake& accepted) { return join_history(options_, accepted.said); }
  /// Call it for each refused peer. True: the peer is a recovered member. The fence is stored, and the node must restart.
  bool is_fenced_by(const handshake& refused, std::int64_t now_ms);
  void on_connected(const handshake&);
  void on_connection_lost(node_id, std::int64_t lasted_ms, std::int64_t now_ms);
  /// The member is connected, but has not answered at its address. It is dialed all the same, because the machine that answers
  /// there gets its place.
  bool doubts_address(node_id) const;
  /// Call it when a dial of a connected peer has ended. Returns the host from which that peer has called, if no file names it.
  std::string on_probe_ended(node_id, std::int64_t now_ms);
  /// For an open connection, after on_members: the ensemble has replaced that peer by a node at another address.
  bool is_replaced(const handshake&) const;

 private:
  struct connection {
    zab::instance_id instance;
    std::string address;
    std::string client_host;
    bool has_proved_secret;
  };

  struct answer {
    zab::instance_id instance;
    member address;
    faction said;
    std::int64_t at_ms;
  };

  struct file_reading {
    edited_host found;
    std::int64_t expires_ms = 0;
    std::int64_t ask_again_ms = 0;
  };

  handshake_step::frame acceptor_hello(handshake&) const;
  void ask_file_about(node_id, std::int64_t now_ms);
  bool has_answered_at_address(node_id, zab::instance_id) const;
  /// Null unless the file on disk had a new host for the member a moment ago.
  const edited_host* edited_host_of(node_id, std::int64_t now_ms) const;
  bool is_successor(const handshake&, std::int64_t now_ms) const;
  bool is_misplaced(const hello_result&) const;
  std::vector<const answer*> recent_answers(const std::string& mark, std::int64_t now_ms) const;
  faction with_answers(faction, std::int64_t now_ms) const;
  // These return an empty text if they have no objection.
  std::string objection(handshake&, std::int64_t now_ms);
  std::string identity_objection(const handshake&, std::int64_t now_ms) const;
  std::string credentials_objection(const handshake&, std::int64_t now_ms) const;
  std::string instance_objection(const handshake&, std::int64_t now_ms) const;
  std::string address_objection(handshake&, std::int64_t now_ms);
  std::string joining_objection(handshake&, std::int64_t now_ms);
  std::string certificate_objection(const handshake&, std::int64_t now_ms) const;
  std::string secret_objection(const handshake&) const;
  std::string displacement_objection(const handshake&) const;

  options options_;
  dialer dialer_;
  std::map<node_id, connection> connected_;
  std::map<node_id, zab::instance_id> callers_;  ///< the last instance of each peer that has dialed this node
  std::map<node_id, answer> answers_;            ///< to the last dial of each peer that got one
  std::map<node_id, file_reading> readings_;
};

}  // namespace troupe::peer
