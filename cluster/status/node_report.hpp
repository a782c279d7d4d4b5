#pragma once
/// What a node reports about itself to every peer, twice a second and also without a leader (schema/status.capnp).

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/backup/status.hpp"
#include "cluster/commit/client_ahead.hpp"
#include "cluster/health/member_memory.hpp"
#include "cluster/health/node_health.hpp"
#include "cluster/members/membership.hpp"
#include "cluster/status/access_report.hpp"
#include "cluster/status/disk_usage.hpp"
#include "cluster/status/restart_report.hpp"
#include "cluster/status/tls_report.hpp"
#include "cluster/watch/top_watcher.hpp"
#include "cluster/zab/discovery_quorum.hpp"
#include "schema/epoch_chain.hpp"
#include "schema/levels.hpp"

namespace troupe::status {

/// The numbers of the enumerations in this file are those of schema/status.capnp.
enum class node_role : std::uint8_t { unknown, looking, leader, follower, observer, standalone, read_only, mirror };

/// The gravest problem of a node's migration from ZooKeeper.
enum class mirror_problem : std::uint8_t {
  none,
  not_in_sync,
  digest_differs,
  zookeeper_is_back,
  held,
  returned,
  awaits_machines  ///< zab_peer::is_migrating
};

/// Whether a node has a peer secret, and whether it also admits members without that secret.
enum class secret_use : std::uint8_t { unknown, none, optional, required };

/// A learner as its leader sees it.
enum class sync_state : std::uint8_t { unknown, catching_up, copying, in_sync, lagging };

/// How the node was started, which decides the commands that findings name.
struct deployment {
  enum class kind : std::uint8_t { foreground, troupe_up, systemd, kubernetes };
  kind started_by = kind::foreground;
  std::string name{};  ///< the directory of `troupe up` or of the start record, the systemd unit, or the pod
  std::string config_file{};
  bool is_zoo_cfg = false;
  std::string data_dir{};
  std::uint32_t pid = 0;
  std::vector<std::string> issued_certificates{};  ///< its certificate files that `troupe certs` can renew in place
  bool is_drill = false;                           ///< its data comes from `restore --drill`
  std::string container{};  ///< the id of the container whose main process is this node in the foreground
};

/// Totals since the node's start. `srst` resets them, so a later value may be smaller than an earlier one.
struct traffic_totals {
  std::uint64_t reads = 0;
  std::uint64_t read_us = 0;
  std::uint64_t writes = 0;
  std::uint64_t write_us = 0;
  std::uint64_t fsyncs = 0;
  std::uint64_t fsync_us = 0;
};

/// Averages over the last few seconds. Without new requests or writes, a latency keeps its last value.
struct traffic_rates {
  std::uint64_t requests_per_s = 0;
  std::uint64_t latency_us = 0;
  std::uint64_t fsync_us = 0;
};

struct learner_report {
  node_id id = 0;
  sync_state sync = sync_state::unknown;
  zxid_t logged = 0;
  std::uint8_t copied_percent = 0;  ///< of the checkpoint; 0: unknown
};

struct forgetful_voter {
  node_id id = 0;
  zab::voter_data data = zab::voter_data::blank;
};

/// Why an elected leader does not enter its epoch.
struct discovery_wait {
  zab::discovery_verdict verdict = zab::discovery_verdict::too_few_voters;
  std::vector<forgetful_voter> forgetful{};  ///< the voters present whose data is not intact
};

/// One end's view of a peer connection.
struct link_report {
  node_id peer = 0;
  bool connected = false;
  std::int64_t silent_ms = 0;      ///< since the peer's last report, or since this node first knew of the peer
  std::int64_t round_trip_us = 0;  ///< 0: unknown
  std::uint8_t loss_percent = 0;   ///< of the TCP segments that this node has sent recently
  std::int64_t echo_us = 0;        ///< `sent_us` of the peer's last report, plus the time since it arrived; 0: none
  std::string problem{};           ///< why it is not connected, as far as known
  std::string calls_from{};        ///< the host of a connected peer that does not answer at its address in the file
  bool is_refused = false;         ///< `problem` is a certificate or a peer secret that one end does not accept
};

/// Requests that the node has recently refused for lack of memory (refusal_meter.hpp).
struct refusals {
  std::uint64_t count = 0;
  node_id limiting_node = 0;       ///< it had the least free memory at the last refusal
  std::uint64_t memory_bytes = 0;  ///< of that node, at that time
  std::uint64_t free_bytes = 0;
};

/// What uses the memory of a node, beside the tree.
struct memory_breakdown {
  std::uint64_t watch_bytes = 0;
  std::uint64_t event_bytes = 0;
  std::uint64_t buffer_bytes = 0;
  std::uint64_t overhead_bytes = 0;
  watch::top_watcher top_watcher{};
};

/// The recent connections of clients that had seen a higher zxid than the node has.
struct clients_ahead {
  std::uint64_t count = 0;
  commit::client_ahead last{};  ///< its session is not sent to peers
};

/// Releases up to 0.7 read `plugin` as `actor`, which causes no finding.
enum class extension_kind : std::uint8_t { actor, leader_only_actor, request_type, plugin };
enum class extension_state : std::uint8_t { working, stuck, crashed, failing };

/// A configured actor, one version of a plug-in's request type, or the file name of a plug-in.
struct extension_report {
  extension_kind kind = extension_kind::actor;
  std::string name{};  ///< of a request type: NAME@VERSION
  extension_state state = extension_state::working;
  std::string build{};  ///< of a plug-in: the first digits of its file's SHA-256
};

const char* name_of(extension_kind);
const char* name_of(extension_state);

struct node_report {
  node_id id = 0;
  std::string
      release{};  ///< "0.3.0"; empty: the report was made from `srvr` and `mntr`, and has only role, zxid and sessions
  level_t known_level = first_level;
  level_t max_level = 0;  ///< the key max-feature-level; 0: not set
  level_t ensemble_level = first_level;
  deployment deployed{};
  endpoint client_address{};
  endpoint http_address{};  ///< as it listens; port 0: it has no HTTP port
  bool http_tls = false;
  secret_use peer_secret = secret_use::unknown;
  std::int64_t uptime_ms = 0;

  // ---- replication
  node_role role = node_role::unknown;
  node_id leader = 0;
  epoch_t epoch = 0;
  zxid_t zxid = 0;         ///< applied
  zxid_t last_logged = 0;  ///< the end of the transaction log
  zab::voter_data data = zab::voter_data::intact;
  bool repairing = false;  ///< it fetches corrupt records from its peers, and does not vote meanwhile
  std::optional<discovery_wait> waiting{};
  std::vector<learner_report> learners{};  ///< of a leader
  zxid_t learners_compared_to = 0;         ///< the end of the leader's log when `learners` was taken
  bool members_file_differs = false;       ///< `members` in its configuration file is not the ensemble's membership
  mirror_problem mirror = mirror_problem::none;
  std::vector<node_id> forks{};   ///< the peers that it refuses because their history has forked from its own
  std::vector<node_id> rivals{};  ///< zab_peer::rivals
  endpoint expected_at{};         ///< its peers refuse its data directory unless it answers there; port 0: they do not
  endpoint listed_at{};           ///< its own entry in its configuration file
  node_id fenced_by = 0;          ///< it does not serve, because this member was recovered into a new ensemble
  std::optional<restart_report> restart{};  ///< nothing: its release has no restart check
  std::optional<access_report> access{};    ///< nothing: an earlier release
  std::int64_t standby_lag_ms = -1;         ///< of an observer (standby_lag.hpp); -1: unknown, or it is a voter

  // ---- load and resources
  std::uint64_t connections = 0;
  std::uint64_t sessions = 0;  ///< of the whole ensemble
  std::uint64_t znodes = 0;
  std::uint64_t watches = 0;
  std::uint64_t outstanding = 0;
  std::uint64_t data_bytes = 0;
  std::uint64_t throttled_connections = 0;
  traffic_totals totals{};
  traffic_rates rates{};
  health::node_health health{};
  std::optional<disk_usage> low_disk{};    ///< of the volume in `health`; nothing: it has room, or was not measured
  std::int64_t certificate_expires_s = 0;  ///< the earliest of its certificates, since 1970; 0: it has none
  /// When the first warning about an expiry begins, which depends on the certificate's lifetime. Releases up to 0.8 send 0.
  std::int64_t certificate_warning_from_s = 0;
  std::int64_t warned_certificate_expires_s = 0;  ///< the expiry that this warning is about
  tls_report tls{};

  std::optional<backup::status> backups{};  ///< nothing: it lacks the key `backup`

  std::int64_t sent_us = 0;          ///< on its monotonic clock
  std::vector<link_report> links{};  ///< to the other members; earlier releases report none
  bool checkpoint_stalled = false;
  std::uint8_t checkpoint_percent = 0;  ///< of a write that takes long; 0: there is none
  health::member_memories memories{};
  memory_breakdown memory{};
  clients_ahead ahead{};
  refusals refused{};
  std::uint64_t stalled_connections = 0;  ///< recently closed, because they held memory without progress
  std::optional<std::vector<extension_report>> extensions{};  ///< nothing: an earlier release

  // ---- members-from-file (cluster/members/members_file.hpp)
  std::vector<zab::member> listed_members{};  ///< empty: the key is off
  bool members_edited = false;

  // ---- not sent to peers
  epoch_t accepted_epoch = 0;
  epoch_chain epochs{};

  bool is_complete() const { return !release.empty(); }
  /// It belongs to a working quorum. Read-only mode and mirroring do not count.
  bool has_leader() const { return role >= node_role::leader && role <= node_role::standalone; }
  bool is_on_way_back() const { return mirror == mirror_problem::held || mirror == mirror_problem::returned; }
  bool leads() const { return role == node_role::leader || role == node_role::standalone; }
};

}  // namespace troupe::status
