#pragma once
/// The configuration of one node: what a file may say, what holds when it says nothing, and what is wrong with it.
///
/// A file is CAF's own configuration format (INI) with a group `troupe`, beside CAF's own groups (`scheduler`, ...).
/// CAF ignores a value of the wrong type in a file and keeps keys that nobody declared; so this reads the file a second
/// time and refuses both. Every problem found is one line; nothing is created before all checks have passed.

#include <caf/actor_system_config.hpp>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <iosfwd>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "actors/audit/audit_line.hpp"
#include "actors/config/backup_config.hpp"
#include "actors/tls/certificates.hpp"
#include "cluster/members/membership.hpp"
#include "schema/endpoint.hpp"
#include "schema/expiring.hpp"
#include "schema/ids.hpp"
#include "schema/levels.hpp"

namespace troupe {

struct member_config {
  node_id id = 0;
  endpoint address;  ///< where its peers reach it
  bool observer = false;
  std::uint32_t weight = 1;  ///< of its vote, 0 to 1000
  std::uint32_t group =
      0;  ///< with groups, a majority of them decides, each by a majority of its own; 0: there are none
};

/// An actor of one's own in the node (actors/extension/node_actor.hpp).
struct named_actor_config {
  std::string name, type;
  struct value {
    std::string text;     ///< what the actor gets: of a string what is in it, of everything else as it is written
    std::string written;  ///< in the file's syntax
  };
  std::map<std::string, value> options;
};

/// Limits of a request type that differ from its own.
struct request_type_config {
  std::string name;
  std::uint16_t version = 0;  ///< 0: all
  std::optional<std::size_t> request_bytes, reply_bytes, operations, reads;
  std::optional<std::int64_t> time_ms;
};

/// Durations are milliseconds and positive, sizes are bytes, whatever the file wrote them in. In the comments: the key
/// in group `troupe`, [its default]. docs/configuration.md has the same table for users.
struct node_config {
  // ---- who
  node_id id = 1;                   ///< id [1]: 1 to 255
  std::string ensemble = "troupe";  ///< ensemble ["troupe"]: a data directory of another ensemble is refused
  std::filesystem::path data_dir;   ///< data-dir: required; relative to the file's directory, absolute here

  // ---- where
  std::string client_address =
      "127.0.0.1";                       ///< client-address: what to listen on for clients; "0.0.0.0" for all, IPv6 too
  std::uint16_t client_port = 2181;      ///< client-port [2181]; 0: only clients that speak TLS are served
  std::uint16_t secure_client_port = 0;  ///< secure-client-port [0]: for clients that speak TLS; 0: none
  std::string secure_client_address;     ///< secure-client-address [client-address]
  tls::settings tls;  ///< tls-certificate, tls-key, tls-authorities: PEM files, absolute here; tls-client-certificates
  std::uint16_t actor_port = 0;            ///< actor-port [0]: for clients that are actors; 0: none
  std::uint16_t secure_actor_port = 0;     ///< secure-actor-port [0]: the same for those that speak TLS; 0: none
  std::string actor_address;               ///< actor-address [client-address]: what to listen on for them
  std::uint16_t http_port = 0;             ///< http-port [0]: numbers, admin commands, probes, the console; 0: none
  std::string http_address = "127.0.0.1";  ///< http-address: what to listen on for them
  bool http_tls = false;                   ///< http-tls [false]: it speaks TLS, and nothing else
  /// http-names [none]: by which browsers may call this node, beside its addresses and the names in this file.
  std::vector<std::string> http_names;
  std::optional<bool> console;  ///< console: [only if http-address is loopback]
  /// peer-address: "host:port" to listen on for peers; [our own address in members]. Unset if the node is alone.
  std::optional<endpoint> peer_address;
  /// members: list of {id, address, role = "voter"|"observer", weight, group}, sorted by id here. Empty: the node is alone
  /// (Mode: standalone). A list with one member is an ensemble of one, alone too.
  std::vector<member_config> members;
  bool auto_bootstrap = true;  ///< auto-bootstrap [true]

  /// link-secret: file with what only nodes of the ensemble know, absolute here; empty: whoever knows its name may speak as one.
  std::filesystem::path link_secret;
  bool link_secret_required = true;  ///< link-secret-required [true]: false while the nodes get it, one after the other
  tls::settings link_tls;  ///< link-certificate, link-key, link-authorities: PEM files, absolute here; empty: no TLS
  bool link_tls_required =
      true;  ///< link-tls-required [true]: false while the nodes get certificates, one after the other

  // ---- backups
  backup_config backup;  ///< backup [none]

  // ---- time
  std::int64_t tick_ms = 2000;                  ///< tick [2s]: unit of session expiry, 10 ms to 60 s
  std::int64_t min_session_timeout_ms = 4000;   ///< min-session-timeout [2 ticks]
  std::int64_t max_session_timeout_ms = 40000;  ///< max-session-timeout [20 ticks]
  std::int64_t init_timeout_ms = 20000;    ///< init-timeout [10 ticks]: a learner's synchronisation without progress
  std::int64_t sync_timeout_ms = 5000;     ///< sync-timeout [5s]: silence in ZAB after which a peer is given up
  std::int64_t ping_interval_ms = 500;     ///< ping-interval [500ms]: leader to learners; below sync-timeout / 2
  std::int64_t election_finalize_ms = 50;  ///< election-finalize-wait [50ms]: for a better vote, once there is a quorum
  std::int64_t link_heartbeat_ms = 500;    ///< link-heartbeat [500ms]: a link with nothing to say says so
  std::int64_t link_timeout_ms = 3000;     ///< link-timeout [3s]: silence after which a link is cut; > 2 heartbeats
  std::int64_t container_check_interval_ms = sweep_interval_ms;  ///< container-check-interval [1s]

  // ---- disk
  std::uint64_t snapshot_distance = 100'000;  ///< snapshot-distance [100000]: transactions between checkpoints
  std::size_t snapshot_distance_bytes = std::size_t{64} << 20;  ///< snapshot-distance-bytes ["64MiB"]: of log, or so
  std::uint64_t log_retain = 100'000;  ///< log-retain [100000]: records kept behind the checkpoint for laggards
  std::size_t log_retain_bytes = std::size_t{1} << 30;  ///< log-retain-bytes ["1GiB"]: the same; the lesser holds
  /// map-size ["64GiB"]: address space that each LMDB environment begins with; it doubles when the data outgrow it.
  std::size_t map_size_bytes = std::size_t{1} << 36;
  std::size_t min_free_bytes = std::size_t{256} << 20;  ///< min-free-space ["256MiB"]: below it, writes are refused
  std::size_t scrub_bytes = std::size_t{1} << 20;  ///< scrub-rate ["1MiB"]: of log and checkpoint, read in each second
  bool ballast = true;                             ///< ballast [true]: keep 64 MiB to free when the disk is full

  // ---- limits
  std::size_t memory_bytes =
      0;  ///< memory: what the node may use; 0, unset: what the machine or the cgroup lets it have
  std::size_t max_client_connections = 60;  ///< max-client-connections [60]: from one address; 0: no bound of its own
  std::size_t max_connections = 50'000;     ///< max-connections [50000]: client connections in all, at least 1
  std::size_t max_outstanding = 20'000;  ///< max-outstanding [20000]: requests in this node; past it no socket is read
  std::size_t max_request_bytes = 0xfffff;  ///< max-request-size ["1048575B"]: of a client's frame (jute.maxbuffer)
  std::size_t max_identities = 64;          ///< max-identities [64]: that one connection may add by auth
  std::int64_t slow_request_ms = 1'000;     ///< slow-request [1s]: one that takes longer is named in the log
  std::vector<std::string> four_letter_words{"*"};  ///< four-letter-words [["*"]]: those answered; "*": all we have

  // ---- who may do what
  std::size_t max_ephemeral_bytes = std::size_t{16} << 20;  ///< max-ephemeral-bytes ["16MiB"]: of one session
  bool enforces_quotas = false;  ///< enforce-quota [false]: refuse what goes past the hard limits of a quota
  std::string super_digest;      ///< super-digest: "super:HASH", whose password may do everything. [nobody's]
  /// enforce-auth-schemes [[]]: a client must have authenticated by one of them before it asks for anything else.
  std::vector<std::string> enforced_schemes;
  /// sasl-users: a JAAS file (sasl_users.hpp), relative to the file's directory, absolute here. [none: no SASL]
  std::filesystem::path sasl_users;
  std::string sasl_super_user;  ///< sasl-super-user: the one of them who may do everything. [nobody]
  std::string
      x509_super_user;  ///< x509-super-user: the subject of the certificate whose owner may do everything. [nobody]
  std::filesystem::path audit_file;                 ///< audit: absolute here; "log": the node's log. [none]
  audit::form audit_form = audit::form::zookeeper;  ///< audit-format ["zookeeper"]
  bool read_only_mode = false;  ///< read-only-mode [false]: without a quorum, serve those who are content to read
  bool local_sessions = false;  ///< local-sessions [false]: new sessions are known to their node only
  bool upgrades_local_sessions = true;  ///< upgrade-local-sessions [true]: until they create an ephemeral znode
  std::uint16_t max_level = 0;  ///< max-level [0]: holds the ensemble back there (schema/levels.hpp); 0: does not

  // ---- extensions
  /// plugins: list of shared objects (actors/extension/plugin.hpp), relative to the file's directory, absolute here.
  std::vector<std::filesystem::path> plugins;
  /// request-types: list of {name, version, time, request, reply, operations, reads}; only what differs.
  std::vector<request_type_config> request_types;

  /// actors: list of {name, type, and what the type wants to know}
  std::vector<named_actor_config> actors;
  /// Of the file: what an actor's relative paths are relative to.
  std::filesystem::path directory;

  // ---- running
  std::size_t io_threads = 0;  ///< io-threads: that serve clients, 1 to 16; 0, unset: what fits the processors
  bool host_actors_on_io_thread = true;  ///< host-actors-on-io-thread [true]: false leaves them to CAF's workers
  std::string log_level = "info";        ///< log-level ["info"]: trace, debug, info, warn, error
  /// pid-file: written at start, for those who start a node by hand and stop it by tool; relative to the file's
  /// directory, absolute here. [none]
  std::filesystem::path pid_file;

  // ---- not in files: other values are for simulations, which are short
  std::size_t window_bytes = std::size_t{8} << 20;    ///< of recent records that a leader keeps in memory
  std::size_t chunk_bytes = std::size_t{1} << 20;     ///< of one frame of records, of one piece of a checkpoint
  std::uint32_t max_counter = 0xffffffff;             ///< last zxid counter of an epoch
  std::uint16_t known_level = troupe::known_level;    ///< older releases are played by less
  std::uint64_t trim_step = 256;                      ///< records: the log keeps at most that many more than log_retain
  std::size_t closing_bytes = std::size_t{16} << 20;  ///< of ephemerals that go with their session; more become orphans
  std::int64_t answer_timeout_ms = 300, gather_timeout_ms = 1000;  ///< zab_settings

  // ---- derived
  bool alone() const { return members.size() < 2; }
  bool serves_actors() const { return actor_port != 0 || secure_actor_port != 0; }
  bool speaks_tls() const { return secure_client_port != 0 || secure_actor_port != 0 || http_tls; }
  bool observer() const;     ///< our own role
  endpoint clients() const;  ///< where it serves them, as others are told
  zab::membership membership() const;
  /// The ensemble has changed since the file was written.
  void take_members(const zab::membership&);
};

/// CAF's configuration with our group declared and our default for CAF's (scheduler.policy = 'sharing': no idle spin,
/// no stall behind a busy actor). Holds the file's values after `load_configuration`.
class node_actor_config : public caf::actor_system_config {
 public:
  node_actor_config();
  const caf::config_option_set& options() const { return custom_options_; }
};

struct configuration_result {
  node_config config;
  std::vector<std::string> errors;  ///< one line each, without a newline; empty: config is good
};

/// Reads a file into `caf` and a node_config. Touches nothing but the file.
/// `settings`: KEY=VALUE of group troupe, in the place of the file's.
configuration_result load_configuration(const std::filesystem::path& file, node_actor_config& caf,
                                        const std::vector<std::string>& settings = {});
/// The same for a text; `directory` is what a relative data-dir is relative to, `name` stands in errors.
configuration_result parse_configuration(const std::string& text, const std::string& name,
                                         const std::filesystem::path& directory, node_actor_config& caf,
                                         const std::vector<std::string>& settings = {});

/// Where programs on this machine reach the node's client port: "127.0.0.1:2181".
std::string own_address(const node_config&);

/// What would stop the node from starting: ports that are taken, names that do not resolve, a data directory that
/// cannot be made or written. One line each. Leaves nothing behind. Waits up to `patience_ms` for a taken port: a node
/// killed a moment ago still holds its own until the kernel has taken it apart.
std::vector<std::string> preflight(const node_config&, std::int64_t patience_ms = 1000);

/// Of the names that the node is to listen at, those that nobody knows, one line each. Early in the life of a machine or of a pod that
/// passes.
std::vector<std::string> unresolved_names(const node_config&);

/// The effective configuration as a file that says the same, with CAF's groups after ours.
void print_configuration(std::ostream&, const node_config&, const node_actor_config& caf);

}  // namespace troupe
