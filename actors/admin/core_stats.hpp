#pragma once
/// The statistics of the core actors and the peer connections. Each actor gets its own struct, and only writes to it; the metrics read
/// all of them, as node_stats. The tables in metrics.cpp and total_metrics.cpp say what each number means.

#include <array>
#include <cstdint>

#include "actors/admin/batch_times.hpp"
#include "actors/admin/current_members.hpp"
#include "actors/admin/latency_summary.hpp"
#include "actors/admin/other_nodes.hpp"
#include "actors/admin/published.hpp"
#include "actors/admin/totals.hpp"
#include "base/relaxed.hpp"
#include "cluster/commit/client_ahead.hpp"
#include "cluster/commit/tenants/tenant_report.hpp"
#include "cluster/doors/withdrawal.hpp"
#include "cluster/watch/top_watcher.hpp"

namespace troupe {

struct commit_stats {
  relaxed<std::int64_t> zxid;
  relaxed<std::uint64_t> node_count, ephemerals_count, data_size, tree_bytes, sessions, local_sessions, prepared;
  relaxed<std::uint64_t> writes_refused;  ///< and reads, for lack of memory
  relaxed<bool> read_only{false};         ///< there is no leader, and readers are served all the same
  relaxed<bool> is_held, has_returned;    ///< cluster/tree/hold.hpp
  relaxed<std::uint64_t> ensemble_level;  ///< schema/levels.hpp
  relaxed<std::uint64_t> voters;          ///< of the ensemble
  current_members members;
  published<doors::withdrawal_state> withdrawal;
  published<commit::tenant_report> tenants;
  relaxed<std::uint64_t> clients_ahead;  ///< connections, since the start
  published<commit::client_ahead> last_client_ahead;
  published_totals namespace_reads, namespace_writes;
  batch_times committed;
};

struct tracker_stats {
  relaxed<std::uint64_t> sessions_expired;  ///< by this node, as leader
};

struct notifier_stats {
  relaxed<std::uint64_t> watch_count, watched_paths, watching_connections, watch_bytes, event_bytes, watches_refused;
  relaxed<std::uint64_t> tenant_watches_refused;
  published<watch::top_watcher> top_watcher;
  std::array<running_total, 4> fired_watches;  ///< by zk::event, less 1
};

struct broadcast_stats {
  relaxed<std::uint64_t> learners, synced_followers, synced_observers, pending_syncs, lagging_learners;
  relaxed<std::int64_t> last_logged;
  relaxed<std::uint64_t> proposal_count;
  size_range proposal_size;
  relaxed<std::uint64_t> tree_differences;  ///< of a node's tree from that of the others at the same zxid
  relaxed<std::uint64_t> accusations;       ///< of peers that sent what no honest peer of this version sends
  other_nodes others;
  // For ZooKeeper's Grafana dashboard.
  relaxed<std::uint64_t> logged, delivered, commits, proposals_received, commits_received, revalidations, diffs, snaps;
  latency_summary syncs, quorum_acks, proposal_delays, durable_delays, commit_delays, apply_delays;
  std::array<running_total, 256> acks;  ///< by node id, in microseconds
  running_total replayed;
};

struct resource_stats {
  relaxed<std::uint64_t> buffer_bytes;  ///< of clients, peer connections and the transaction log together
  relaxed<std::uint64_t> overhead_bytes;
  relaxed<std::uint64_t> request_limit_bytes;  ///< flow::max_request_bytes; 0: unknown
  relaxed<std::uint64_t> pool_bytes, pool_used_bytes;
};

struct log_writer_stats {
  latency_summary log_writes;  ///< each a group of records, with its sync
  running_total log_batches;
  relaxed<std::uint64_t> log_records;
  relaxed<std::uint64_t> log_size, scrubbed_log, disk_free, disk_reserve;  ///< bytes
  relaxed<std::int64_t> log_base;                                          ///< records up to it are gone, durably
  batch_times written;
};

struct log_flusher_stats {
  relaxed<std::int64_t> log_flush_began_ms{-1};  ///< monotonic; -1: the log flusher is idle
};

struct checkpointer_stats {
  latency_summary checkpoint_writes;
  relaxed<std::int64_t> checkpoint_zxid, checkpoint_wall_ms;
  relaxed<std::uint64_t> checkpoints;
  relaxed<std::uint64_t> checkpoint_percent;          ///< of a write that takes long; 0: there is none
  relaxed<std::uint64_t> state_size, scrubbed_state;  ///< bytes
};

struct link_stats {
  relaxed<std::uint64_t> links_up, link_bytes_received, link_bytes_sent, links_refused;
  peer_contacts contacts;
};

}  // namespace troupe
