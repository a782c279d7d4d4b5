#pragma once
/// All statistics of a node, for the code that shows them. Readers may see two numbers a moment apart. No decision may depend on them:
/// tests/structure/isolation.py keeps them from the actors that decide.

#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "actors/admin/backup_stats.hpp"
#include "actors/admin/client_numbers.hpp"
#include "actors/admin/core_stats.hpp"
#include "actors/admin/extension_board.hpp"
#include "actors/admin/latency_summary.hpp"
#include "actors/admin/mirror_stats.hpp"
#include "actors/admin/recent_events.hpp"
#include "actors/admin/status_board.hpp"
#include "actors/admin/tls_board.hpp"
#include "base/recent_maximum.hpp"
#include "base/relaxed.hpp"

namespace troupe {

/// Of one request type of one's own, all its versions together.
struct request_type_stats {
  explicit request_type_stats(std::string n) : name(std::move(n)) {}
  const std::string name;
  relaxed<std::uint64_t> calls, failures, timeouts;  ///< as run by this node; timeouts are failures, too
  relaxed<std::uint64_t> total_us, max_us;           ///< that everything else waited for them
};

struct node_stats : commit_stats,
                    tracker_stats,
                    notifier_stats,
                    broadcast_stats,
                    resource_stats,
                    log_writer_stats,
                    log_flusher_stats,
                    checkpointer_stats,
                    link_stats {
  enum class role_is : std::uint8_t { looking, following, leading };

  // ---- gateway
  relaxed<role_is> role{role_is::looking};
  relaxed<std::uint64_t> epoch, leader;
  /// What clients ask and get: an entry for each I/O thread, made by the wiring.
  std::deque<client_numbers> of_clients = std::deque<client_numbers>(1);
  all_client_numbers clients() const { return all_client_numbers(of_clients); }
  relaxed<std::uint64_t> connections, connections_refused, connections_dropped;  ///< dropped: by a bound or a bad frame
  relaxed<std::uint64_t> frames_refused;                                         ///< at any port, for lack of memory
  relaxed<std::uint64_t> connections_stalled,
      connections_waiting;  ///< closed for the memory that they held; waiting for memory
  std::uint64_t requests_refused() const { return frames_refused + writes_refused; }
  relaxed<std::uint64_t> auth_failures, connect_requests, reconnects, handshake_timeouts;
  relaxed<std::uint64_t> plain_local_connections, plain_remote_connections;  ///< connect requests without TLS
  relaxed<std::int64_t> leading_since_ms;                                    ///< monotonic
  relaxed<std::uint64_t> looking_count;                                      ///< how often there was no leader
  latency_summary without_leader;                                            ///< how long, each time
  latency_summary until_leading;          ///< those of the times after which this node was the leader
  relaxed<std::int64_t> trace_mask{306};  ///< only kept for those who ask for it: the log has levels
  // ---- I/O threads: of one turn of a loop
  recent_maximum longest_step_us, largest_step_work;
  // ---- TLS
  relaxed<std::uint64_t> handshakes_refused;  ///< of clients
  relaxed<std::int64_t> certificate_ends_s;   ///< the first of this node's, in seconds since 1970; 0: it has none
  relaxed<std::int64_t> certificate_warning_from_s;    ///< when the first warning about an expiry begins
  relaxed<std::int64_t> warned_certificate_expires_s;  ///< the expiry that this warning is about
  tls_board tls;
  // ---- actors outside the core
  backup_stats backups;
  mirror_stats mirror;
  status_board status;
  // ---- for `troupe why`
  recent_events events;
  // ---- request types: the list is filled by the wiring
  std::deque<request_type_stats> request_types;
  extension_board extensions;
  relaxed<std::int64_t> plugin_crashed_ms{-1};  ///< monotonic; -1: never
  // ---- wiring: monotonic ms at start, wall clock ms at start
  relaxed<std::int64_t> started_ms, started_wall_ms;
  latency_summary database_loads;

  /// Four-letter word srst. What is of_clients, each I/O thread resets itself.
  void reset() {
    auth_failures = 0, connections_refused = 0, connections_dropped = 0;
    plain_local_connections = 0;
    plain_remote_connections = 0;
    proposal_count = 0;
    proposal_size.reset();
    longest_step_us.reset();
    largest_step_work.reset();
    log_writes.reset();
    checkpoint_writes.reset();
  }
};

}  // namespace troupe
