#pragma once
/// A client's connection, as the commit processor sees it.

#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "cluster/commit/request_queue.hpp"
#include "cluster/commit/stream.hpp"
#include "cluster/tree/acl.hpp"

namespace troupe::commit {

/// A connection beyond these is closed. The gateway stops reading long before; this keeps a gateway that does not from
/// taking all memory.
inline constexpr std::size_t max_waiting_requests = 10'000;
inline constexpr std::size_t max_waiting_bytes = 64u << 20;
/// SESSIONCLOSEDREQUIRESASLAUTH: what a connection hears that had to authenticate first.
inline constexpr auto not_authenticated = static_cast<zk::err>(-124);
/// What a local session hears that wants to create an ephemeral znode.
inline constexpr auto ephemeral_on_local_session = static_cast<zk::err>(-120);
/// Of the identities that one connection adds, on average: they go with each of its requests to the leader.
inline constexpr std::size_t max_bytes_per_identity = 64;
/// What one step may append to stream.bytes for one connection before its next read closes it. The gateway closes it for less
/// (max_output, and what a socket takes), and says so, but only when all was built: thousands of reads of a megabyte fit in a few packets.
inline constexpr std::size_t max_step_bytes_per_connection = std::size_t{96} << 20;

struct connection {
  enum class state : std::uint8_t {
    fresh,       ///< its ConnectRequest is awaited
    connecting,  ///< its session is being opened or re-attached
    open,
    closing,  ///< it sent closeSession: what comes behind that is ignored
  };

  conn_id id = 0;
  state at = state::fresh;
  bool wants_read_only = false;  ///< its ConnectRequest had the trailing byte
  session_id session = 0;
  bool local = false;             ///< its session is one that only this node knows
  std::uint64_t made_global = 0;  ///< number in the queue of the request by which it ceased to be one
  std::string nonce;              ///< of a SASL exchange that has begun
  std::uint64_t touch_round = 0;  ///< of the last round in which it sent anything
  std::int64_t heard_ms = 0;      ///< the same as a time, by uptime_ms
  std::shared_ptr<const tree::credentials> creds;
  request_queue queue;
  std::uint64_t done = 0;      ///< number in the queue of the last request that became a transaction
  std::uint64_t step = 0;      ///< the last one that answered a read of it
  std::size_t step_bytes = 0;  ///< of replies to reads in that step
  std::unordered_map<std::int64_t, subscription> subscriptions;  ///< by their numbers
  std::size_t subscription_path_bytes = 0;
  bool may_have_persistent_watch = false;
  std::vector<std::string> early;  ///< frames that came while connecting, or between two leaders
  std::size_t early_bytes = 0;
};

}  // namespace troupe::commit
