#pragma once
/// What `troupe migrate` and a node with the key `mirror` say to each other.
///
/// An order is the first and only frame of a connection to a client port, in the place of a ConnectRequest, so it needs neither a
/// session nor a leader. The node sends one frame, the answer, and closes the connection. A node without `mirror` only closes it,
/// as does a node whose role changes just then. Every order may be repeated.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/ids.hpp"

namespace troupe::mirror {

enum class phase : std::int32_t {
  starting,     ///< The node replays its own transaction log, or must not serve clients yet.
  searching,    ///< The node has no connection to a leader of ZooKeeper.
  copying,      ///< The node receives or stores a snapshot, or the transactions that it lacks.
  mirroring,    ///< The node is in sync as an observer, and serves clients.
  prepared,     ///< The same as a follower without a vote: the node is ready for the seal.
  sealing,      ///< The seal is proposed.
  in_doubt,     ///< The seal was proposed, and the connection broke before its outcome was known.
  taking_over,  ///< ZooKeeper's history has ended, and the node writes that to its disk.
  taken_over,   ///< The node is an ordinary member. It serves once the ensemble has elected a leader.
};
std::string_view name_of(phase);

enum class cut_over : std::int32_t {
  none,
  sealed,
  guided,
  joined,  ///< The other nodes took over without this one.
};

/// The outcome of the last comparison with the digest that ZooKeeper sends with a transaction (from 3.6 on).
enum class digest_check : std::int32_t { none, agrees, differs };

struct voter {
  node_id id = 0;
  std::int64_t server_id = 0;  ///< the fixed one, by `mirror-id-base`
};

/// What the node would have to work with after the cut-over.
struct node_condition {
  struct peer {
    node_id id = 0;
    bool is_reached = false;  ///< its reports arrive
    std::string problem{};    ///< why they do not, as far as known
  };
  std::vector<peer> peers{};
  std::vector<std::string> shortages{};  ///< findings about its disk space and memory, each with a remedy
  std::vector<std::string> critical{};   ///< its other critical findings
  std::vector<std::string> enforced_schemes{};
};

struct status {
  node_id node = 0;
  mirror::phase phase = mirror::phase::starting;
  cut_over how = cut_over::none;
  std::vector<voter> voters;  ///< The seal must have one participant for each of these.
  std::string leader;         ///< "host:port" of ZooKeeper's leader; empty: not connected
  epoch_t epoch = 0;          ///< the newest of ZooKeeper that the node has been in sync with
  zxid_t last_zxid = 0;       ///< of the last transaction that the node has; 0: it has no copy yet
  zxid_t durable_zxid = 0;    ///< of the last one on its disk
  zxid_t seal_zxid = 0;       ///< 0: no seal was proposed, or ZooKeeper has dropped it
  std::int64_t lag_ms = -1;   ///< how long the leader's packets wait before the node reads them; -1: not in sync
  digest_check digest = digest_check::none;
  zxid_t digest_zxid = 0;  ///< of the last comparison; of the first difference if the trees differ
  std::uint64_t znodes = 0;
  std::uint64_t sessions = 0;
  std::vector<session_id> sessions_here;  ///< whose clients are at this node
  bool holding = false;                   ///< see order::kind::hold
  bool zookeeper_is_back = false;         ///< ZooKeeper has had a leader since the guided cut-over
  std::string problem;                    ///< what keeps the node from going on, with the remedy; empty: nothing

  std::vector<std::string> zookeeper_servers;  ///< the entries of the key `mirror`
  std::string member_list;                     ///< ZooKeeper's last committed one before a seal; empty: unknown

  std::int64_t seal_id = 0;          ///< by which a seal must name this node (seal.hpp); 0: it was never prepared
  bool has_found_no_leader = false;  ///< Each address in `mirror` was tried since one last answered as a leader.

  std::optional<node_condition> condition;  ///< nothing: not measured yet
  std::int64_t disk_silent_ms = 0;  ///< since the last sync; a node in sync with ZooKeeper writes every two seconds
  session_id ttl_like_session = 0;  ///< a session whose ephemerals would be taken for TTL znodes; 0: none
  bool lacks_session = false;       ///< see order::session
};

/// Pieces of a log tail must not be larger, so that an order fits every `max-request-size` that is of any use.
inline constexpr std::size_t max_piece_bytes = 64 << 10;

struct order {
  enum class kind : std::int32_t {
    status,   ///< Changes nothing, and needs no credentials.
    prepare,  ///< Reconnect as a follower, for the seal. Wait for phase::prepared on all voters, then send the reconfig.
    hold,     ///< For `lease_ms`, keep the clients and serve their reads when ZooKeeper stops. 0 ends the hold.
    tail,     ///< `piece` is the part of the log tail at `offset`. Offset 0 begins anew. Only kept in memory.
    finish,   ///< ZooKeeper is stopped for good: append the tail, whose size is `offset`, and take over.
  };
  kind what = kind::status;
  /// A superuser of the node: "digest" and "super:PASSWORD", or "operator" and the proof of `peer-secret`.
  std::string scheme{}, secret{};
  std::int64_t lease_ms = 0;    ///< prepare: reconnections stay followers for so long; hold. At most ten minutes
  bool ignores_digest = false;  ///< prepare, finish: go on although the digests differ
  std::uint64_t offset = 0;
  /// The tail is a sequence of jute buffers, each a transaction (header, record, digest) as in ZooKeeper's log. It has all
  /// transactions after `after` up to `end`, uncommitted ones included. The node itself cuts it off at a seal.
  std::string piece{};
  zxid_t after = 0;                 ///< finish: status::last_zxid, which the caller has found in ZooKeeper's history
  zxid_t end = 0;                   ///< finish: the last zxid of that history
  epoch_t epoch = 0;                ///< finish: the highest acceptedEpoch of the servers
  bool checks_credentials = false;  ///< status: refuse the order unless a superuser has sent it
  session_id session = 0;  ///< status: a session at ZooKeeper, which every mirror of that ZooKeeper gets; 0: none

  bool needs_superuser() const { return what != kind::status || checks_credentials; }
};

struct answer {
  std::string refusal;  ///< why the order was not carried out, with the remedy; empty: it was
  mirror::status status;
};

/// All are the bodies of frames, without the length in front.
std::string encode(const order&);
std::string encode(const answer&);
std::optional<order> decode_order(std::string_view);
std::optional<answer> decode_answer(std::string_view);

}  // namespace troupe::mirror
