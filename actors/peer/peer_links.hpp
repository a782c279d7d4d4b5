#pragma once
/// The links between nodes: one TCP connection for each pair, dialled by the node with the larger id
/// (schema/link.capnp).
///
/// Owns    the listening socket of the peer port, the links and what waits for them.
/// Takes   peer::start (the wiring): listen, dial, and who gets what; msg::peer_send, msg::drop_link (election,
/// broadcast);
///         msg::ensemble_level (commit): who knows less is refused from now on; msg::members (broadcast): whom we dial, and where;
///         msg::tick (the I/O thread): heartbeats, silence, dials; io::resolved (the resolver);
///         io::listener, which replaces its own, and msg::client_address (port mover)
/// Sends   msg::peer_frames -> election, broadcast, backup or status, by channel; msg::link_state -> both; msg::receiving -> broadcast;
///         msg::retired, msg::joined_history -> broadcast; msg::peer_release -> commit
/// Dies    with the node, closing every link.
/// Invariants: what arrives from a peer is between its `up` and its `down`, in the order in which the peer sent it; a
/// frame for a peer without a link is dropped (ZAB and the election hear of the link's state and start anew).

#include <caf/actor.hpp>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "actors/admin/node_stats.hpp"
#include "actors/io/io_thread.hpp"
#include "actors/io/pinned_actor.hpp"
#include "actors/io/resolver.hpp"
#include "actors/io/socket.hpp"
#include "actors/messages.hpp"
#include "actors/peer/admission.hpp"
#include "actors/peer/hello.hpp"
#include "actors/peer/link.hpp"
#include "actors/peer/options.hpp"
#include "actors/tls/handshakes.hpp"

namespace troupe::peer {

/// Wiring -> links.
struct start {
  caf::actor election, broadcast;
  caf::actor resolver{};  ///< none: the links spawn one when a name needs it. It ends with them
  caf::actor commit{};    ///< hears of the peers' releases; none: nobody does
  caf::actor backup{};    ///< none: frames of that channel are dropped
  caf::actor mirror{};    ///< the same
  caf::actor status{};    ///< likewise
};

class peer_links final : public io::pinned_actor, public io::turn_hook, public io::fd_handler, public link_owner {
 public:
  /// `loop` and `stats` outlive the actor. A node without a peer port gives a listener without a descriptor. Throws
  /// std::logic_error for options that contradict each other.
  peer_links(caf::actor_config&, io::io_thread* loop, io::listener, options, node_stats* stats);

  caf::behavior make_behavior() override;
  void on_exit() override;
  const char* name() const override { return "peer links"; }

 private:
  /// What is known of one host and port of a peer.
  struct dial_target {
    std::vector<io::address> addresses{};  ///< of its name, when that was last resolved
    std::size_t dials = 0;                 ///< since the last link: each tries another one of its addresses
  };

  struct peer_state {
    member who;
    link* up = nullptr;
    link* dialling = nullptr;
    bool resolving = false;
    std::int64_t dial_at_ms = 0;
    std::int64_t linked_ms = 0;        ///< the last tick with a link, or the first tick with this peer
    std::int64_t dial_backoff_ms = 0;  ///< after dials that fail in a row
    std::int64_t link_backoff_ms = 0;  ///< after links that break soon in a row
    dial_target listed{};              ///< its address in the membership
    dial_target configured{};          ///< its address in the configuration file
    bool dials_configured = false;     ///< the present or the last dial goes there
    bool stranger = false;             ///< it is not a member: it calls us, unless the file lists it
    bool dial_open = false;            ///< the next time: it does not speak TLS yet
    duplicate_guard duplicates{};

    dial_target& target() { return dials_configured ? configured : listed; }
  };

  // ---- peer_links.cpp: the actor, what goes out
  void begin(const start&);
  void send_frames(const msg::peer_send&);
  void send_frame(node_id to, msg::channel, const shared_bytes& body);
  void on_tick(std::int64_t now_ms);
  void before_wait() override;
  void flush(link&);
  void touch(link&);
  void report(node_id, bool up);
  void tell_release(node_id, bool up, const hello_result&);
  void on_level(level_t);
  void on_members(const zab::membership&);
  bool is_ours_to_dial(const peer_state&, std::int64_t now_ms) const;
  bool is_leaderless(std::int64_t now_ms) const;
  const member* in_file(node_id) const;

  // ---- dialling.cpp: how links come and go
  void on_ready(int, std::uint32_t) override;
  void replace_listener(io::listener);
  void choose_address(peer_state&);
  const member& address_to_dial(const peer_state&) const;
  void dial(peer_state&);
  void connect_to(peer_state&, const io::resolved&);
  void dial_later(peer_state&, std::int64_t& backoff_ms);
  link& adopt(io::descriptor, node_id expected, link::phase);
  bool watch(link&, std::uint32_t events);  ///< false: the kernel has no room for it, and it is dropped
  void establish(link&, node_id from);
  /// An expected end is routine, and is not logged as a warning. Without `why` this node has closed it on purpose.
  void drop(link&, const std::string& why, bool expected = false);
  void log_lost_connection(const link&, const std::string& why, bool expected);
  bool is_new_problem(node_id, const std::string& why);
  peer_state* find(node_id);
  bool may_log();

  // ---- securing.cpp: TLS, in front of the first Hello
  /// Of a link that was dialled by the other end, whose first bytes are there. False: it is not to be read now.
  bool is_readable(link&);
  bool begins_with_tls(const link&);  ///< of one that we have dialled
  void secure(link&);
  void on_shaken(tls::shaken&);
  std::string wrong_with_certificate(const link&, node_id from) const;

  // ---- receiving.cpp: what comes in
  void on_link_ready(link&, std::uint32_t events) override;
  void on_connected(link&);
  void say_hello(link&);
  void receive(link&);
  void receive_some(link&);
  bool take_hello(link&, const shared_bytes& body);
  std::string wrong_with_instance(const link&, const hello_result&);
  bool take_proof(link&, const shared_bytes& body);
  std::string wrong_with_secret(const link&, const hello_result&) const;
  static std::string another_secret(node_id from);
  void leave_other_peers(const link& kept);
  void welcome(link&, const hello_result&);
  void hand_on(std::vector<msg::peer_frame>&, const caf::actor& to);

  io::io_thread& loop_;
  io::listener listener_;
  options options_;  ///< constant but for what a node without data learns of its ensemble
  node_stats& stats_;
  caf::actor election_, broadcast_, resolver_, commit_, backup_, mirror_, status_;
  caf::strong_actor_ptr self_;  ///< the loop points at us: we live until on_exit

  level_t level_;                                ///< of the ensemble
  std::unique_ptr<tls::handshakes> handshakes_;  ///< null: no TLS
  std::uint64_t last_link_ = 0;                  ///< its number

  bool started_ = false, accept_later_ = false;
  std::vector<peer_state> peers_;
  std::vector<std::unique_ptr<link>> links_, gone_;  ///< gone_: freed at the end of the turn
  std::vector<link*> dirty_;
  std::vector<msg::peer_frame> for_election_, for_broadcast_;
  std::minstd_rand random_;  ///< of the back-off only
  std::int64_t log_again_ms_ = 0;
  /// When each problem may be logged again, by peer and reason. Peer 0 stands for callers that have not identified themselves.
  std::map<std::pair<node_id, std::string>, std::int64_t> logged_problems_;
  bool is_stranger_ = false;  ///< we are no member: nobody calls us
  std::int64_t led_ms_ = 0;   ///< when there was a leader last
};

/// Spawns it hosted by `loop`. It listens and dials once it got `start`.
caf::actor spawn_peer_links(caf::actor_system&, io::io_thread& loop, io::listener, options, node_stats&);

}  // namespace troupe::peer

namespace caf {
template <>
struct allowed_unsafe_message_type<troupe::peer::start> : std::true_type {};
}  // namespace caf
