#pragma once
/// What flow control knows of a connection, and the fixed limits. The gateway and the simulator add their transports.

#include <cstddef>
#include <cstdint>

#include "cluster/flow/memory_pool.hpp"
#include "cluster/flow/output_queue.hpp"
#include "schema/ids.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::flow {

/// A connection is not read past these limits, and is read again at half of its own.
struct limits {
  std::size_t max_frame = zk::max_frame;
  std::size_t max_outstanding = 4'096;  ///< requests of one connection without a reply
  std::size_t max_outstanding_bytes = 4 * mib;
  std::size_t max_outstanding_total = 20'000;  ///< of the port, without those of delayed connections
  std::size_t max_outstanding_bytes_total = 256 * mib;
  std::size_t max_delayed = 256;  ///< requests of a delayed connection
  std::size_t max_delayed_bytes = 64 << 10;
  std::size_t pause_output = mib;
  /// Of unread events, which cannot wait: the connection is closed. Also of all that a blocked client may hold.
  std::size_t max_output = 64 * mib;
};

struct connection {
  conn_id id = 0;
  std::int32_t timeout_ms = 0;  ///< of its session; 0 before the ConnectResponse
  std::int64_t heard_ms = 0;    ///< when the client last sent anything

  // ---- Input
  bool paused = false;           ///< it is not read
  bool waiting = false;          ///< in the queue of a limit over all connections
  bool has_large_frame = false;  ///< complete, and waiting for room among the outstanding requests
  bool throttled = false;        ///< the commit actor holds its requests for a tenant's rate
  bool awaits_memory = false;    ///< or until there is room for a reply
  std::size_t outstanding = 0;
  std::size_t outstanding_bytes = 0;
  std::size_t input_bytes = 0;     ///< received, and not yet taken as requests
  std::size_t wanted_bytes = 0;    ///< for an unfinished frame that waits for room
  std::size_t reserved_bytes = 0;  ///< for an unfinished frame that may arrive
  std::int64_t input_moved_ms = 0;

  // ---- Output
  output_queue out;
  std::size_t held = 0;         ///< replies that are ready behind the events that the client is sent first
  std::size_t reply_bytes = 0;  ///< delivered, and not yet reported to the commit actor as sent
  std::size_t event_bytes = 0;  ///< as counted in the pool
  bool has_shared_reply = false;
  bool ignores_output = false;  ///< it took none of its unsent output during the last tick
  bool is_report_due = false;
  bool is_watched = false;  ///< each tick looks at it
  std::int64_t answered_ms = 0;
  std::int64_t output_moved_ms = 0;

  bool is_delayed() const { return throttled || awaits_memory; }
  std::size_t unsent() const { return out.size(); }
  std::size_t unanswered() const { return outstanding + held; }
};

}  // namespace troupe::flow
