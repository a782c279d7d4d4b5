#pragma once
/// A client's connection, as the commit processor sees it.

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "cluster/commit/kerberos_step.hpp"
#include "cluster/commit/request_queue.hpp"
#include "cluster/commit/requests.hpp"
#include "cluster/commit/stream.hpp"
#include "cluster/flow/reply_ledger.hpp"
#include "cluster/tree/acl.hpp"
#include "schema/limit_errors.hpp"

namespace troupe::commit {

/// A connection with more waiting requests is closed. The gateway stops reading at 64 MiB and one frame, so this only keeps a
/// gateway that does not from taking all memory.
inline constexpr std::size_t max_waiting_bytes = 128u << 20;
/// What each waiting request counts beside its own bytes.
inline constexpr std::size_t waiting_overhead_bytes = 128;
/// SESSIONCLOSEDREQUIRESASLAUTH: what a connection hears that had to authenticate first.
inline constexpr auto not_authenticated = static_cast<zk::err>(-124);
/// What a local session hears that wants to create an ephemeral znode.
inline constexpr auto ephemeral_on_local_session = static_cast<zk::err>(-120);
inline constexpr auto reconfig_disabled = static_cast<zk::err>(-123);
/// Clients normally make this code themselves. A node sends it for a request that the client may retry.
inline constexpr auto connection_loss = static_cast<zk::err>(-4);
/// What every connection has under skip-acl. No ACL restricts the scheme "super"; a real superuser's identity has no name.
inline const zk::id acl_exemption{"super", "skipACL"};
/// Of the identities that one connection adds, on average: they go with each of its requests to the leader.
inline constexpr std::size_t max_bytes_per_identity = 64;

using credentials_pointer = std::shared_ptr<const tree::credentials>;

/// When a frame arrived. A read waits for nothing that began later, so pipelined reads wait together.
struct frame_arrival {
  std::uint64_t round = 0;  ///< read_barrier::next_round
  zxid_t last_proposed = 0;
};

struct deferred_frame {
  std::string bytes;
  frame_arrival arrival;
};

/// The last write of a connection that was refused for lack of room (pipeline/refused_writes.hpp).
struct refusal_state {
  std::uint64_t end = 0;                 ///< one past its number in the connection's queue
  std::optional<std::int64_t> since_ms;  ///< uptime; empty during a retry and after the reply
  bool is_listed = false;
  bool is_known_to_gateway = false;  ///< as a delay
  bool has_lost_write = false;       ///< a write has got CONNECTIONLOSS, and the node will close the connection
};

struct connection {
  enum class state : std::uint8_t {
    fresh,       ///< its ConnectRequest is awaited
    connecting,  ///< its session is being opened or re-attached
    open,
    closing,  ///< it sent closeSession: later frames are ignored
  };

  /// Whether one more request of this size may wait, in the queue or among the deferred frames.
  bool has_room_for(std::size_t bytes) const {
    const auto count = queue.size() + deferred_frames.size();
    return queue.bytes() + deferred_bytes + count * waiting_overhead_bytes + bytes <= max_waiting_bytes;
  }

  /// Whether this is one of Troupe's own clients, which expect an error for a lack of disk space or memory.
  bool takes_limit_errors() const { return on_actor_port(id) || first_xid == first_xid_for_limit_errors; }

  bool has_refused_write() const { return queue.front_number() < refusal.end; }

  conn_id id = 0;
  state phase = state::fresh;

  // ---- session
  session_id session = 0;
  bool sent_read_only_flag = false;  ///< its ConnectRequest had the trailing byte
  /// What a reattaching client has sent. It is checked again after the leader's answer, when this node knows the session.
  std::string offered_password;
  bool has_local_session = false;
  std::uint64_t upgrade_request = 0;  ///< queue number of the request that made its local session global
  std::uint64_t touch_round = 0;      ///< of the session table, when the client last sent anything
  std::int64_t last_heard_ms = 0;     ///< uptime

  // ---- authentication
  credentials_pointer creds;
  std::string sasl_nonce;                              ///< of an exchange in progress
  std::shared_ptr<kerberos::exchange> kerberos_state;  ///< likewise
  bool awaits_kerberos = false;                        ///< the acceptor has its token; later frames wait for the result
  bool is_operator = false;                            ///< it has shown the token that is made of the peers' secret
  /// The node's HTTP port uses the connection. A refusal leaves it open, so that the session can be closed instead of expiring.
  bool is_of_http_port = false;

  // ---- requests
  request_queue queue;
  refusal_state refusal;
  pipeline_id pipeline = no_pipeline;         ///< of the writes in `queue`
  std::int32_t first_xid = 0;                 ///< the first positive one
  std::uint64_t last_committed_request = 0;   ///< queue number of the last request that became a transaction
  std::list<deferred_frame> deferred_frames;  ///< not looked at yet (pipeline/request_router.hpp)
  std::size_t deferred_bytes = 0;
  bool is_held = false;        ///< its first deferred frame is a read that waits for a fresher tree
  bool awaits_cancel = false;  ///< the same for a write that waits for the end of the hold (pipeline/way_back.hpp)
  bool is_scheduled = false;   ///< it waits for a turn to go on with its deferred frames
  bool is_throttled = false;   ///< the throttle decides when each of its deferred frames is routed
  std::uint64_t queued_read_work = 0;  ///< estimated, of the reads that wait in `queue` behind a write
  std::uint64_t read_work_behind_last_write = 0;
  /// Numbers in `queue`: one past the last `ask`, and one past the last read that was queued behind an `ask`.
  std::uint64_t end_of_questions = 0;
  std::uint64_t end_of_reads_behind_questions = 0;
  std::size_t largest_write_bytes = 0;  ///< since `queue` was last empty

  // ---- reads
  flow::reply_account replies;
  bool awaits_memory = false;  ///< its first deferred frame is a read that waits for room
  bool is_in_memory_line = false;
  std::optional<std::size_t> awaited_bytes;                      ///< for that read, if known
  std::unordered_map<std::int64_t, subscription> subscriptions;  ///< by their numbers
  std::size_t subscription_path_bytes = 0;
  bool awaits_state = false;  ///< the first state of a subscription is being copied; later frames wait for its reply
  bool may_have_persistent_watch = false;
  bool linearizable_reads = false;
  bool looks_for_keeper = false;  ///< it has asked for the znodes that announce Keeper's extensions
  bool is_clickhouse = false;     ///< the same, and this node announces them
};

}  // namespace troupe::commit
