#pragma once
/// The numbers of a node that operators ask for. Every actor updates its own; the four-letter words may see them a moment
/// apart from each other. Relaxed: nothing is decided by them, except by `resources` and `commit_point`.

#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "actors/admin/backup_stats.hpp"
#include "actors/admin/batch_times.hpp"
#include "actors/admin/client_numbers.hpp"
#include "actors/admin/current_members.hpp"
#include "actors/admin/dashboard_stats.hpp"
#include "actors/admin/latency_summary.hpp"
#include "actors/admin/mirror_stats.hpp"
#include "actors/admin/other_nodes.hpp"
#include "actors/admin/recent_events.hpp"
#include "actors/admin/resource_meters.hpp"
#include "actors/admin/status_board.hpp"
#include "actors/admin/tenant_stats.hpp"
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

struct node_stats {
  enum class role_is : std::uint8_t { looking, following, leading };

  // ---- gateway
  relaxed<role_is> role{role_is::looking};
  relaxed<std::uint64_t> epoch, leader;
  /// What clients ask and get: an entry for each I/O thread, made by the wiring.
  std::deque<client_numbers> of_clients = std::deque<client_numbers>(1);
  all_client_numbers clients() const { return all_client_numbers(of_clients); }
  relaxed<std::uint64_t> connections, connections_refused, connections_dropped;  ///< dropped: by a bound or a bad frame
  relaxed<std::uint64_t> auth_failures;
  relaxed<std::int64_t> leading_since_ms;  ///< monotonic
  relaxed<std::uint64_t> looking_count;    ///< how often there was no leader
  latency_summary without_leader;          ///< how long, each time
  relaxed<std::int64_t> trace_mask{306};   ///< only kept for those who ask for it: the log has levels
  // ---- commit
  relaxed<std::int64_t> zxid;
  relaxed<std::uint64_t> node_count, ephemerals_count, data_size, sessions, local_sessions;
  relaxed<bool> read_only{false};         ///< there is no leader, and readers are served all the same
  relaxed<std::uint64_t> ensemble_level;  ///< schema/levels.hpp
  tenant_stats tenants;
  // ---- I/O threads: of one turn of a loop
  recent_maximum longest_step_us, largest_step_work;
  // ---- session tracker
  relaxed<std::uint64_t> sessions_expired;  ///< by this node, as leader
  // ---- notifier
  relaxed<std::uint64_t> watch_count, watched_paths, watching_connections;
  // ---- broadcast
  relaxed<std::uint64_t> learners, synced_followers, synced_observers, pending_syncs, lagging_learners;
  relaxed<std::int64_t> last_logged;
  relaxed<std::uint64_t> proposal_count;
  relaxed<std::int64_t> commit_point;  ///< the log on disk has committed records at least up to here. It only grows
  relaxed<std::int64_t> proposal_size_last{-1}, proposal_size_min{-1}, proposal_size_max{-1};  ///< bytes; -1: none yet
  relaxed<std::uint64_t> tree_differences;  ///< of a node's tree from that of the others at the same zxid
  relaxed<std::uint64_t> accusations;       ///< of peers that sent what no honest peer of this version sends
  // ---- peer links
  relaxed<std::uint64_t> links_up, link_bytes_received, link_bytes_sent, links_refused;
  // ---- TLS
  relaxed<std::uint64_t> handshakes_refused;  ///< of clients
  relaxed<std::int64_t> certificate_ends_s;   ///< the first of this node's, in seconds since 1970; 0: it has none
  // ---- disk
  latency_summary log_writes;  ///< each a group of records, with its sync
  latency_summary checkpoint_writes;
  relaxed<std::int64_t> log_flush_began_ms{-1};                 ///< monotonic; -1: the log flusher is idle
  relaxed<std::uint64_t> log_records, disk_free, disk_reserve;  ///< the latter: bytes
  relaxed<std::int64_t> checkpoint_zxid, checkpoint_wall_ms;
  relaxed<std::int64_t> log_base;                            ///< records up to it are gone, durably
  relaxed<std::uint64_t> scrubbed_log, scrubbed_state;       ///< bytes read again and found whole
  relaxed<std::uint64_t> checkpoints, log_size, state_size;  ///< sizes in bytes
  resource_meters resources;
  backup_stats backups;
  mirror_stats mirror;
  dashboard_stats dashboard;
  // ---- for `troupe why`
  recent_events events;
  batch_times written, committed;  ///< transactions, to this node's log; by a quorum
  // ---- request types: the list is filled by the wiring
  std::deque<request_type_stats> request_types;
  relaxed<std::uint64_t> voters;  ///< of the ensemble
  current_members members;
  other_nodes others;
  status_board status;
  // ---- wiring: monotonic ms at start, wall clock ms at start
  relaxed<std::int64_t> started_ms, started_wall_ms;

  /// Four-letter word srst. What is of_clients, each I/O thread resets itself.
  void reset() {
    auth_failures = 0, connections_refused = 0, connections_dropped = 0;
    proposal_count = 0, proposal_size_last = -1, proposal_size_min = -1, proposal_size_max = -1;
    longest_step_us.reset();
    largest_step_work.reset();
    log_writes.reset();
    checkpoint_writes.reset();
  }
};

}  // namespace troupe
