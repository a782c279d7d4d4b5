#pragma once
/// The messages between the actors of a node. inboxes.hpp says which actor accepts which; msg::tick is in base/net/io/boxed.hpp.

#include <bitset>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/admin/reports.hpp"
#include "base/net/io/inbox.hpp"
#include "cluster/commit/commit_processor.hpp"
#include "cluster/commit/roll_call.hpp"
#include "cluster/commit/stream.hpp"
#include "cluster/health/memory_budget.hpp"
#include "cluster/status/node_report.hpp"
#include "cluster/tree/state_changes.hpp"
#include "cluster/watch/past_records.hpp"
#include "cluster/zab/effects.hpp"
#include "cluster/zab/zab_peer.hpp"
#include "persistence/checkpoint/checkpoint_spool.hpp"
#include "persistence/store/background_flush.hpp"
#include "persistence/store/background_sync.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe {

namespace admin {
struct four_letter_word;
}

namespace msg {

// gateway -> commit: request_batch.  commit -> notifier: stream_batch.  notifier -> gateway: delivery_batch, or its part of one that is
// for several.
struct dealt_deliveries {
  std::shared_ptr<const std::string> bytes;  ///< of all
  std::vector<delivery_batch::item> items;
  std::vector<flow::shared_body> bodies{};
};

/// An actor -> itself: it continues its work after the messages that wait already.
struct turn {};
/// Commit -> itself: requests that were sent to the end of the mailbox.
struct requeued {
  boxed<request_batch> batch;
};

// ---- memory and disk space. Resources -> broadcast: health::node_health
/// Commit, notifier, broadcast, links, gateways -> resources. It is a difference, because several actors have buffers.
struct memory_used {
  using part = std::uint64_t health::memory_use::*;
  part what;
  std::int64_t change_bytes;
};
/// Log writer -> resources.
struct disk_space {
  health::state level;
  std::uint64_t free_bytes;
  health::disk_shortage shortage{};
  std::uint64_t log_lag_bytes = health::unlimited;
};
/// Resources -> notifier.
struct watch_limits {
  std::uint64_t new_bytes = health::unlimited;
  std::uint64_t restored_bytes = health::unlimited;
  bool operator==(const watch_limits&) const = default;
};
/// Links -> broadcast, with each tick while a queue is longer than health::least_send_queue_bytes.
struct send_queue {
  node_id peer;
  std::uint64_t bytes;
};
/// Resources -> gateways, commit, notifier.
struct free_memory {
  flow::memory_pool pool{};
  std::uint64_t bytes = health::unlimited;         ///< as measured
  std::uint64_t voters_bytes = health::unlimited;  ///< of this node or the voter that has least
  std::uint64_t left_bytes = health::unlimited;    ///< by the tree and the watches
  std::uint64_t request_bytes = 0;  ///< the largest request that fits; 0: unknown, so large requests wait
  bool operator==(const free_memory&) const = default;
};
/// Broadcast -> resources.
struct ensemble_memory {
  std::uint64_t free_bytes = health::unlimited;  ///< of the voter that has least; 0: unknown
  std::size_t members = 1;
  std::uint64_t smallest_member_free_bytes = health::unlimited;  ///< health::member_memories::tightest
  bool operator==(const ensemble_memory&) const = default;
};

// ---- status
/// Broadcast -> status: twice a second, and when the role or a connection has changed.
struct replication_state {
  static constexpr std::int64_t period_ms = 500;

  status::node_report report;
  zab::membership members;
  std::bitset<256> connected;
};
/// Reloader -> status, broadcast: `members` as the configuration file has it now.
struct listed_members {
  zab::membership members;
};
/// Status -> log writer: for the next start.
struct listed_fingerprint {
  std::string text;
};
/// Status -> commit, on the leader.
struct members_files {
  std::int64_t version = 0;  ///< of the membership at that time
  std::vector<troupe::members::members_file> list;
};

// ---- whom the node admits
/// Reloader -> status: what the node demands of its clients now, and what it would demand after a restart.
struct own_demands {
  doors::demands running;
  doors::demands of_file;
};
/// Status -> commit: why these nodes may not become members.
struct refused_newcomers {
  std::map<node_id, std::string> reasons;
};

// ---- limits of tenants
/// Reloader -> commit: the limits of the configuration. Commit -> notifier: the limits in force.
struct tenant_limits {
  commit::tenant_limits list;
};
/// Commit -> all gateways.
struct throttled {
  std::vector<commit::throttle_change> list;
};

// ---- peer links
/// Frame kinds of link.capnp.
enum class channel : std::uint16_t { election = 3, zab = 4, backup = 6, status = 7, mirror = 8 };
struct peer_frame {
  node_id from;
  channel what;
  shared_bytes body;
};
/// Links -> election, broadcast, backup, status.
struct peer_frames {
  std::vector<peer_frame> list;
};
/// -> links.
struct peer_send {
  static constexpr node_id everyone =
      0;  ///< for the channels backup, status and mirror: each peer whose release accepts it
  struct one {
    node_id to;
    channel what;
    shared_bytes body;
  };
  std::vector<one> frames;
};
/// Links -> election, broadcast.
struct link_state {
  node_id peer;
  bool up;
};
/// Links -> broadcast: this node has no data, and has left its earlier peers for a restored ensemble.
struct joined_history {};
/// Commit -> links: the tree is no longer empty, so this node must not join a restored ensemble.
struct has_data {};
/// Links -> commit: also of a peer that is refused because we are too old for it.
struct peer_release {
  node_id peer;
  bool up;
  commit::release_level says;
  level_t ensemble = first_level;  ///< the ensemble's level, as the peer knows it
  endpoint clients{};              ///< where it serves clients; port 0: it does not say
};
/// Links -> broadcast: for some time now, parts of one long frame have been coming from it.
struct receiving {
  node_id peer;
};
/// Broadcast -> links.
struct drop_link {
  node_id peer;
};
/// Links -> port mover: a peer refuses this node unless it answers there.
struct expected_address {
  endpoint where;
};
/// Port mover -> links: this node serves clients there from now on.
struct client_address {
  endpoint where;
};

// ---- election
/// Broadcast -> election.
struct look {
  zxid_t last_logged;
  epoch_t current_epoch;
  std::optional<zab::successor> heir{};
};
/// Broadcast -> election, links, commit: who belongs to the ensemble from now on.
struct members {
  zab::membership now;
};
/// Supervisor -> broadcast: this node is about to end, and shall not lead.
struct hand_over {};
/// Back, at once, if it does not lead, or nobody else can.
struct handed_over {};
/// Broadcast -> election.
struct rest {};
/// Election -> broadcast.
struct decided {
  node_id leader;
};
/// Broadcast -> election.
struct established {
  epoch_t epoch;
};

// ---- broadcast <-> commit
/// `epoch`: of the role in which commit made them; those of an earlier role are dropped.
struct proposals {
  epoch_t epoch = 0;
  std::vector<commit::prepared> list;
};
struct forwards {
  epoch_t epoch = 0;
  std::vector<commit::forwarded_request> list;
};
/// Broadcast -> commit: in order.
struct local {
  std::vector<zab::local_op> ops;
  log_records proposed{};  ///< zab::effects::proposed
};
/// Broadcast -> commit: SNAP is in place.
struct replaced {
  zxid_t zxid;
  std::unique_ptr<tree::database> database;
};

// ---- sessions
/// Commit -> tracker.
struct session_changes {
  bool reset = false;
  std::vector<commit::effects::session_change> list;
};
/// Commit (at each tick, also if there is none), broadcast -> tracker -> broadcast.
struct touched {
  std::vector<session_id> list;
  bool from_peer = false;
};
/// Commit -> broadcast: whether it is the tree of the others.
struct tree_sums {
  std::vector<tree::tree_sum> list;
};
/// Tracker -> commit.
struct expired {
  std::vector<session_id> list;
};
/// Broadcast, mirror -> tracker, gateway, supervisor, checkpointer, links; broadcast -> port mover.
struct role {
  zab::role_change what;
};

// ---- mirror of ZooKeeper
/// Mirror -> broadcast: ZooKeeper's history has ended, and ZAB begins on this log.
struct take_over {
  zab::log_state log;
  zxid_t applied = 0;
};
/// Broadcast -> mirror: a peer belongs to an ensemble that has committed this members record.
struct ensemble_exists {
  zxid_t zxid = 0;
};
/// Mirror -> tracker: the timeouts of the sessions that nobody hears of do not begin before this monotonic time.
struct session_grace {
  std::int64_t until_ms = 0;
};

/// Commit -> tracker: no session expires during the hold of `troupe migrate back`. All timeouts begin anew after it.
struct expiry_paused {
  bool is_paused = false;
};
/// Commit -> ZooKeeper probe, and back with the result.
struct export_probe {
  tree::hold hold;
  bool is_served = false;
  bool has_tls_server = false;  ///< which the probe cannot ask
};

// ---- disk
/// Broadcast -> log writer.
struct persist {
  std::uint64_t token;
  std::vector<zab::persist_op> ops;
};
/// Log writer -> broadcast.
struct durable {
  std::uint64_t token;
  std::int64_t sync_us = 0;
};
/// Broadcast -> log writer.
struct log_read {
  zab::read_log what;
};
/// Log writer or reader -> broadcast.
struct log_read_done {
  zab::read_log what;
  zab::zab_peer::log_read_result result;
};
/// Log writer -> log reader.
struct finish_read {
  /// Sends the answer, given the records and where the log began when they were read.
  using answering = std::function<void(zab::zab_peer::log_read_result, zxid_t base)>;
  std::unique_ptr<persistence::log_reading> reading;
  zxid_t base;
  answering answer;
};
/// Back: it is free for the next.
struct read_over {};
/// Log reader -> log writer.
struct log_scrubbed {
  zxid_t last;  ///< 0: the next time from the beginning
  std::uint64_t bytes = 0;
};
/// Log writer -> log flusher. The log keeps a reference, so that it can cancel the flush or wait for it.
struct run_flush {
  std::shared_ptr<persistence::log_flush> flush;
};
/// Log flusher -> log writer.
struct flush_over {};
/// Log writer -> log syncer.
struct run_sync {
  std::size_t lane;
  persistence::syncs_in_background::sync_job sync;
};
/// Log syncer -> log writer.
struct sync_over {
  std::size_t lane;
  std::int64_t took_us;
};
/// Broadcast -> log writer.
struct reached {
  std::vector<zab::reach> list;
};
/// Broadcast -> log writer.
struct member_memories {
  std::vector<health::member_memory> list;
};
/// Broadcast -> log writer.
struct commit_point {
  zxid_t zxid = 0;
};
/// Broadcast -> log writer.
struct find_records {
  zab::find_records what;
};
/// Log writer -> broadcast.
struct records_read {
  zab::find_records what;
  zab::zab_peer::found_records result;
};
/// Log writer, checkpointer -> commit: one checkpoint should begin at once, if it fits.
struct checkpoint_wanted {
  bool is_wanted;  ///< false withdraws the last request
  std::uint64_t room_bytes;
};
/// I/O thread -> checkpointer: a backup may have created its request for a checkpoint.
struct checkpoint_requested {};
/// Log writer -> commit: health::disk_allowance::delete_bytes has changed.
struct delete_limit {
  std::uint64_t bytes;
};
/// Commit -> log writer -> checkpointer: a checkpoint is never ahead of the log on disk.
struct checkpoint {
  tree::state_changes changes;
  std::unique_ptr<persistence::checkpoint_spool> earlier_parts{};
};
/// Commit -> checkpointer, before any checkpoint that has it; commit -> links; checkpointer -> log writer, once the data
/// directory is marked with it.
struct ensemble_level {
  level_t level;
};
/// Checkpointer -> log writer.
struct checkpointed {
  zxid_t zxid;
  zxid_t keep_after = std::numeric_limits<zxid_t>::max();  ///< a learner still needs the log after it
};
/// Checkpointer -> commit: the checkpoint or its part is written, so the next one may begin.
struct checkpoint_accepted {};
/// Checkpointer -> log writer: whether a checkpoint waits for disk space.
struct checkpoint_space {
  bool is_lacking;
  std::uint64_t reusable_bytes = 0;  ///< the free pages of the checkpoint's file
};
/// Backup -> log writer.
struct backed_up {
  zxid_t last = std::numeric_limits<zxid_t>::max();  ///< the backups still need the log after it
  std::uint64_t next_backup_bytes = 0;               ///< health::disk_use
  bool operator==(const backed_up&) const = default;
};
/// Backup -> broadcast -> commit.
struct progress_wanted {
  zxid_t commit_point = 0;  ///< from broadcast: the log on disk has committed records up to here
};
/// Commit -> backup, once for each progress_wanted.
struct progress {
  commit::role role;
  bool standalone;  ///< this node is the only member
  zxid_t committed;
  std::uint64_t tree_bytes = 0;  ///< estimated
  zxid_t applied = 0;
  std::uint64_t digest = 0;  ///< of the tree as of `applied`
};
/// Broadcast -> checkpointer.
struct snapshot_read {
  zab::read_snapshot what;
};
/// Checkpointer -> broadcast.
struct snapshot_chunk {
  node_id learner;
  zab::snap_chunk chunk;
};
/// Checkpointer -> broadcast, with each tick: its disk does not hang.
struct checkpointer_alive {};
/// Broadcast -> checkpointer.
struct install {
  zab::install_chunk what;  ///< the last chunk goes through the commit actor, which makes room for the new tree
};
/// Back.
struct installed {
  std::uint32_t index;
  bool last;
  zxid_t zxid;
  std::unique_ptr<tree::database> database;
};

// ---- subscriptions that catch up
/// Notifier -> commit; commit, feed -> log writer: committed records.
struct read_past_records {
  watch::past_records_wanted what;
  std::size_t max_bytes;  ///< about
  io::inbox<watch::past_records> reply_to{};
  /// If not 0, `what.after` is raised so that at most this many records follow it. The answer has the new value.
  std::size_t newest_records = 0;
};
using past_records = watch::past_records;  ///< log writer or reader -> who asked
/// Notifier -> commit, which answers in its stream.
struct states_wanted {
  std::vector<watch::state_wanted> list;
};
/// Gateway -> notifier: what was paced is out, but for a little.
struct drained {
  conn_id conn;
};

// ---- actors of one's own in the node
/// Feed -> commit: say when there is something behind this.
struct committed_wanted {
  zxid_t after;
};
/// Commit -> feed: everything up to here is committed and applied.
struct committed {
  zxid_t zxid;
};
/// Node actors -> itself, after a pause.
struct restart_actor {
  std::string name;
};
/// Commit -> node actors; each gets one `outcome`.
struct questions {
  std::vector<commit::question> list;
};
/// Node actors -> commit.
struct outcome {
  std::uint64_t id;
  zk::err error;
  std::string body;  ///< the answer, or what is wrong
};

// ---- four-letter words, admin commands and the console
/// A query that each actor on its way fills in. It starts at the first gateway or at the HTTP port, and returns there.
/// Its way is commit, then the tracker (dump) or the notifier (watches); or, for connections, each gateway of the port.
struct report {
  admin::report data{};
  io::inbox<report> reply_to{};  ///< null: the first gateway prints `word` on the connection `asked_by`
  conn_id asked_by = 0;
  const admin::four_letter_word* word = nullptr;           ///< a row of a constant table
  std::vector<std::pair<conn_id, session_id>> sessions{};  ///< commit -> notifier: of this node's connections
  std::size_t gateways_asked = 0;                          ///< apart from the first
  std::optional<std::string> printed{};  ///< the text of `word`, if it is long and a worker has printed it
};

/// Anyone -> supervisor: the node must stop, and why.
struct fatal {
  std::string why;
  persistence::damage damage = persistence::damage::none;  ///< of its data: it may restart and repair the data
  std::string corruption{};  ///< with `damage`: `why` without the remedy for a node that cannot repair itself
  bool restarts = false;     ///< although its data is intact
  stop_cause cause = stop_cause::other;
};

/// Broadcast -> log writer, as its last message: the log writer stores what the next start needs, and then sends `reason` to the
/// supervisor.
struct give_up_data {
  fatal reason;
  std::optional<zab::membership> members{};  ///< of the ensemble from which the next start copies the data
  bool resyncs = false;                      ///< as if the operator had created the file `resync`
};

/// Node actors -> supervisor, after `shut_down`: the sessions of the custom actors are closed.
struct actors_stopped {};
/// Signals -> supervisor -> node actors: an orderly end.
struct shut_down {
  std::string why;
};

}  // namespace msg
}  // namespace troupe
