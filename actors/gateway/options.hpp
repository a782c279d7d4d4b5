#pragma once
/// What the gateway may be told, and its bounds: everything that clients can make grow.

#include <cstddef>
#include <cstdint>
#include <functional>

#include "actors/admin/settings.hpp"
#include "actors/io/socket.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::gateway {

inline constexpr std::size_t scratch_size = 256 << 10;  ///< most that one wake-up takes from one connection
inline constexpr std::size_t kept_if_short = 4 << 10;   ///< capacity of an empty buffer while memory is short
inline constexpr std::size_t group_limit = 16 << 20;    ///< a larger group is sent at once: positions in it are 32 bits
/// The highest `max_frame`. Its transaction must fit into a frame between peers, which has at most 64 MiB.
inline constexpr std::size_t largest_frame = 60 << 20;

/// What is spoken at a port.
enum class protocol : std::uint8_t {
  zookeeper,  ///< four-letter words too
  actors,     ///< schema/client.capnp: a translator for each connection
};

struct options {
  protocol spoken = protocol::zookeeper;
  const char* port_name() const { return spoken == protocol::actors ? "actor port" : "client port"; }

  /// If set, it gets each accepted connection, and sends it back as `adopted` once it knows whether the client uses TLS.
  std::function<void(unique_fd, io::peer_name)> detect_tls{};

  // ---- connections
  std::size_t max_connections = 50'000;          ///< at least 1, at most 2^24 - 1
  std::size_t max_connections_per_address = 60;  ///< ZooKeeper's maxClientCnxns; 0: no bound
  /// Connections past these bounds, for a four-letter word and nothing else: whoever watches the node, perhaps from the
  /// address that has all its connections, must not take it for dead.
  std::size_t connections_for_words = 16;
  std::int64_t handshake_timeout_ms = 10'000;  ///< for a whole ConnectRequest, from accept: bounds half-open ones
  std::int64_t close_timeout_ms = 10'000;      ///< for a client that takes nothing of what stands before its close
  std::int64_t linger_ms = 2'000;              ///< for a client to close too, so that no RST overtakes the last reply

  // ---- input, bytes
  std::size_t max_frame = zk::max_frame;
  /// ConnectRequest, or an actor client's Hello. ZooKeeper takes up to max_frame; real ones are 28 to 45 bytes (password of 0 or 16), so that what
  /// connections without a session can make us keep stays small.
  std::size_t max_first_frame = 1'024;
  /// All connections, of frames that are not yet whole or wait behind a bound. Past it, the one that has the most is closed.
  std::size_t max_partial_total = std::size_t{1} << 30;

  // ---- requests without a reply: past these a socket is not read; it is again below half (of
  // those over all connections: as soon as there is room, first come, first served). A reply that waits for what a
  // subscription is told first counts for its own connection only: a slow client must not take the others' room
  std::size_t max_outstanding = 4'096, max_outstanding_bytes = std::size_t{4} << 20;                 ///< a connection
  std::size_t max_outstanding_total = 20'000, max_outstanding_bytes_total = std::size_t{256} << 20;  ///< all

  /// Of a connection whose requests wait for a tenant's rate. They do not count towards max_outstanding_total.
  std::size_t max_throttled = 256, max_throttled_bytes = std::size_t{64} << 10;

  std::int64_t slow_request_ms = 1'000;  ///< one that took longer is named in the log; at most one a second

  // ---- output, bytes: a reader that is too slow stops being read at the first, and is closed at the second. One reply may be
  // larger than all of these: a znode whose children fill it could not be cleaned up otherwise
  std::size_t pause_output = std::size_t{1} << 20;
  std::size_t max_output = std::size_t{64} << 20;
  /// A connection is not read past what its requests are expected to make of output; below half it is again.
  std::size_t max_expected_output = std::size_t{8} << 20;
  /// Past it, whoever adds to more than `pause_output` is closed; past it by half, to more than a sixteenth of that.
  std::size_t max_output_total = std::size_t{1} << 30;

  admin::settings admin;  ///< for four-letter words
};

}  // namespace troupe::gateway
