#pragma once
/// Every message that the actors of a node send each other. Values travel in a `boxed` (actors/io/boxed.hpp).
/// The tick of the I/O thread, msg::tick, stands there too.

#include <caf/actor.hpp>
#include <caf/message.hpp>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/admin/reports.hpp"
#include "actors/io/boxed.hpp"
#include "cluster/commit/commit_processor.hpp"
#include "cluster/commit/roll_call.hpp"
#include "cluster/commit/stream.hpp"
#include "cluster/tree/state_changes.hpp"
#include "cluster/watch/past_records.hpp"
#include "cluster/zab/effects.hpp"
#include "cluster/zab/zab_peer.hpp"
#include "persistence/store/background_flush.hpp"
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
enum class channel : std::uint16_t {
  election = 3,
  zab = 4,
  backup = 6,
  status = 7,
  mirror = 8
};  ///< frame kinds of link.capnp
struct peer_frame {
  node_id from;
  channel what;
  shared_bytes body;
};
struct peer_frames {
  std::vector<peer_frame> list;
};  ///< links -> election, broadcast, backup, status
struct peer_send {
  static constexpr node_id everyone =
      0;  ///< for the channels backup, status and mirror: each peer whose release accepts it
  struct one {
    node_id to;
    channel what;
    shared_bytes body;
  };
  std::vector<one> frames;
};  ///< -> links
struct link_state {
  node_id peer;
  bool up;
};  ///< links -> election, broadcast
/// Links -> broadcast: a peer has refused this node, because the ensemble has replaced its data directory.
struct retired {};
/// Links -> broadcast: this node has no data, and has left its earlier peers for a restored ensemble.
struct joined_history {};
struct peer_release {
  node_id peer;
  bool up;
  commit::release_level says;
  level_t ensemble = first_level;  ///< the ensemble's level, as the peer knows it
  endpoint clients{};              ///< where it serves clients; port 0: it does not say
};                                 ///< links -> commit: also of a peer that is refused because we are too old for it
struct receiving {
  node_id peer;
};  ///< links -> broadcast: for some time now, parts of one long frame have been coming from it
struct drop_link {
  node_id peer;
};  ///< broadcast -> links
struct client_address {
  endpoint where;
};  ///< port mover -> links: this node serves clients there from now on

// ---- election
struct look {
  zxid_t last_logged;
  epoch_t current_epoch;
  std::optional<zab::successor> heir{};
};  ///< broadcast -> election
struct members {
  zab::membership now;
};                      ///< broadcast -> election, links, commit: who belongs to the ensemble from now on
struct hand_over {};    ///< supervisor -> broadcast: this node is about to end, and shall not lead
struct handed_over {};  ///< back, at once, if it does not lead, or nobody else can
struct rest {};         ///< broadcast -> election
struct decided {
  node_id leader;
};  ///< election -> broadcast
struct established {
  epoch_t epoch;
};  ///< broadcast -> election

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
struct local {
  std::vector<zab::local_op> ops;
  log_records proposed{};  ///< zab::effects::proposed
};                         ///< broadcast -> commit: in order
struct replaced {
  zxid_t zxid;
  std::unique_ptr<tree::database> database;
};  ///< broadcast -> commit: SNAP is in place

// ---- sessions
struct session_changes {
  bool reset = false;
  std::vector<commit::effects::session_change> list;
};  ///< commit -> tracker
struct touched {
  std::vector<session_id> list;
  bool from_peer = false;
};  ///< commit (at each tick, also if there is none), broadcast -> tracker -> broadcast
struct tree_sums {
  std::vector<tree::tree_sum> list;
};  ///< commit -> broadcast: whether it is the tree of the others
struct expired {
  std::vector<session_id> list;
};  ///< tracker -> commit
struct role {
  zab::role_change what;
};  ///< broadcast -> tracker, gateway, supervisor, checkpointer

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

// ---- disk
struct persist {
  std::uint64_t token;
  std::vector<zab::persist_op> ops;
};  ///< broadcast -> log writer
struct durable {
  std::uint64_t token;
};  ///< log writer -> broadcast
struct log_read {
  zab::read_log what;
};  ///< broadcast -> log writer
struct log_read_done {
  zab::read_log what;
  zab::zab_peer::log_read_result result;
};  ///< log writer or reader -> broadcast
struct finish_read {
  /// Makes the answer of what was read, and of where the log began then.
  using answering = std::function<caf::message(zab::zab_peer::log_read_result, zxid_t base)>;
  std::unique_ptr<persistence::log_reading> reading;
  zxid_t base;
  caf::actor asker;
  answering answer;
};                    ///< log writer -> log reader
struct read_over {};  ///< back: it is free for the next
struct log_scrubbed {
  zxid_t last;  ///< 0: the next time from the beginning
};              ///< log reader -> log writer
/// Log writer -> log flusher. The log keeps a reference, so that it can cancel the flush or wait for it.
struct run_flush {
  std::shared_ptr<persistence::log_flush> flush;
};
/// Log flusher -> log writer.
struct flush_over {};
struct reached {
  std::vector<zab::reach> list;
};  ///< broadcast -> log writer
struct commit_point {
  zxid_t zxid = 0;
};  ///< broadcast -> log writer
struct find_records {
  zab::find_records what;
};  ///< broadcast -> log writer
struct records_read {
  zab::find_records what;
  zab::zab_peer::found_records result;
};  ///< log writer -> broadcast
struct space {
  bool low;
  std::uint64_t free;  ///< bytes of the disk
};                     ///< log writer -> commit: the disk is nearly full, at each tick of that time; or it is no more
struct checkpoint {
  tree::state_changes changes;
};  ///< commit -> log writer -> checkpointer: a checkpoint is never ahead of the log on disk
struct ensemble_level {
  level_t level;
};  ///< commit -> checkpointer, before any checkpoint that has it; commit -> links
struct checkpointed {
  zxid_t zxid;
  zxid_t keep_after = std::numeric_limits<zxid_t>::max();  ///< a learner still needs the log after it
};                                                         ///< checkpointer -> commit, log writer
struct backed_up {
  zxid_t last = std::numeric_limits<zxid_t>::max();  ///< the backups still need the log after it
};                                                   ///< backup -> log writer
struct progress_wanted {};                           ///< backup -> commit
struct progress {
  commit::role role;
  bool standalone;  ///< this node is the only member
  zxid_t committed;
  bool legacy_backup_worker = false;  ///< a node of release 0.2 takes the backups
  std::uint64_t tree_bytes = 0;       ///< estimated
};                                    ///< commit -> backup, once for each progress_wanted
struct snapshot_read {
  zab::read_snapshot what;
};  ///< broadcast -> checkpointer
struct snapshot_chunk {
  node_id learner;
  zab::snap_chunk chunk;
};  ///< checkpointer -> broadcast
struct install {
  zab::install_chunk what;
};  ///< broadcast -> checkpointer
struct installed {
  std::uint32_t index;
  bool last;
  zxid_t zxid;
  std::unique_ptr<tree::database> database;
};  ///< back

// ---- subscriptions that catch up
struct read_past_records {
  watch::past_records_wanted what;
  std::size_t max_bytes;                   ///< about
};                                         ///< notifier -> commit; commit, feed -> log writer: committed records
using past_records = watch::past_records;  ///< log writer or reader -> who asked
struct states_wanted {
  std::vector<watch::state_wanted> list;
};  ///< notifier -> commit, which answers in its stream
struct drained {
  conn_id conn;
};  ///< gateway -> notifier: what was paced is out, but for a little

// ---- actors of one's own in the node
struct committed_wanted {
  zxid_t after;
};  ///< feed -> commit: say when there is something behind this
struct committed {
  zxid_t zxid;
};  ///< commit -> feed: everything up to here is committed and applied
struct questions {
  std::vector<commit::question> list;
};  ///< commit -> node actors; each gets one `outcome`
struct outcome {
  std::uint64_t id;
  zk::err error;
  std::string body;  ///< the answer, or what is wrong
};                   ///< node actors -> commit

// ---- four-letter words, admin commands and the console
/// A query that each actor on its way fills in. It starts at the first gateway or at the HTTP port, and returns there.
/// Its way is commit, then the tracker (dump) or the notifier (watches); or, for connections, each gateway of the port.
struct report {
  admin::report data{};
  caf::actor reply_to{};  ///< null: the first gateway prints `word` on the connection `asked_by`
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
};

/// Signals -> supervisor: an orderly end.
struct shut_down {
  std::string why;
};

}  // namespace msg
}  // namespace troupe
