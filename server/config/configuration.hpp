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
#include <set>
#include <string>
#include <vector>

#include "actors/audit/audit_line.hpp"
#include "actors/extension/named_actor_config.hpp"
#include "base/net/kerberos/identity_rules.hpp"
#include "base/net/tls/certificates.hpp"
#include "cluster/commit/tenants/tenant_limit.hpp"
#include "cluster/members/membership.hpp"
#include "schema/endpoint.hpp"
#include "schema/expiring.hpp"
#include "schema/ids.hpp"
#include "schema/levels.hpp"
#include "server/config/backup_config.hpp"

namespace troupe {

struct member_config {
  node_id id = 0;
  endpoint address;  ///< where its peers reach it
  bool observer = false;
  std::uint32_t weight = 1;  ///< of its vote, 0 to 1000
  std::uint32_t group =
      0;  ///< with groups, a majority of them decides, each by a majority of its own; 0: there are none
  /// These two are only shown, in /zookeeper/config. Port 0: not given.
  std::uint16_t election_port = 0;
  endpoint clients{};
  bool operator==(const member_config&) const = default;
};

/// Limits of a request type that differ from its own.
struct request_type_config {
  std::string name;
  std::uint16_t version = 0;  ///< 0: all
  std::optional<std::size_t> request_bytes, reply_bytes, operations, reads;
  std::optional<std::int64_t> time_ms;
  bool is_default = false;  ///< This version takes the calls that name none.
  bool operator==(const request_type_config&) const = default;
};

/// What only the reader of a configuration knows about it.
struct config_origin {
  std::filesystem::path file;               ///< empty for a zoo.cfg, and for a text that is not in a file yet
  std::set<std::string> keys_of_zoo_cfg{};  ///< the keys whose values come from ZooKeeper's configuration
  /// One line for each way in which a node would be more open than these files intend. A node does not start with any. They are not
  /// errors of the file, because a command must still reach a node that was started with other flags, or by the previous release.
  std::vector<std::string> unsafe_settings{};

  /// Two configurations with the same values are equal, wherever they come from.
  bool operator==(const config_origin&) const { return true; }
};

/// node_keys.cpp declares the key, default and description of each member. Durations are in milliseconds, sizes are in
/// bytes, and paths that come from a file are absolute.
struct node_config {
  node_config();  ///< with the defaults

  // ---- identity
  node_id id{};
  std::string ensemble;
  std::filesystem::path data_dir;
  std::vector<std::filesystem::path> zookeeper_dirs;

  // ---- client ports and HTTP; port 0 is disabled
  std::string client_address;
  std::uint16_t client_port{};
  bool client_port_tls{};
  std::uint16_t secure_client_port{};
  std::string secure_client_address;
  tls::settings tls;
  std::uint16_t actor_port{};
  std::uint16_t secure_actor_port{};
  std::string actor_address;
  std::uint16_t http_port{};
  std::string http_address;
  bool http_port_required{};
  bool http_tls{};
  bool http_tls_required{};
  tls::settings http_identity;  ///< only the certificate, the key and its password
  std::string http_commands_path;
  bool http_snapshot{};
  std::int64_t http_snapshot_interval_ms{};
  std::vector<std::string> http_names;
  std::optional<bool> console;
  std::uint16_t metrics_port{};
  std::string metrics_address;
  std::uint16_t secure_metrics_port{};
  tls::settings metrics_tls;

  // ---- peers
  std::optional<endpoint> peer_address;
  std::vector<member_config> members;     ///< sorted by id; empty for a standalone node
  bool moved = false;                     ///< not a key: zab::membership::moved, after take_members
  node_id fenced_by = 0;                  ///< not a key: persistence::directory_state::fenced_by
  bool is_lone_clone = false;             ///< not a key: the data has the mark of one
  std::vector<zab::member> file_members;  ///< not a key: `members` before take_members
  bool auto_bootstrap{};
  std::filesystem::path link_secret;
  std::filesystem::path second_link_secret;
  std::string link_secret_section;
  bool link_secret_required{};
  tls::settings link_tls;
  bool link_tls_required{};
  bool link_verifies_names{};
  bool reconfig{};
  bool members_from_file{};

  // ---- mirror of ZooKeeper
  std::string mirror_servers;  ///< "host:port,host:port"; empty: no mirror
  std::string mirror_clients;
  bool mirror_checks_logins{};
  std::int64_t mirror_id_base{};
  tls::settings mirror_tls;
  bool mirror_verifies_names{};
  std::string mirror_sasl_user;
  std::filesystem::path mirror_sasl_password_file;
  std::int64_t mirror_session_grace_ms{};

  // ---- timeouts
  std::int64_t tick_ms{};
  std::int64_t min_session_timeout_ms{};
  std::int64_t max_session_timeout_ms{};
  std::int64_t container_check_interval_ms{};  ///< 0: not set
  std::int64_t unused_container_timeout_ms{};
  std::int64_t init_timeout_ms{};
  std::int64_t sync_timeout_ms{};
  std::int64_t ping_interval_ms{};
  std::int64_t election_finalize_ms{};
  std::int64_t link_heartbeat_ms{};
  std::int64_t link_timeout_ms{};
  std::int64_t leader_priority{};

  // ---- storage
  std::uint64_t snapshot_distance{};
  std::size_t snapshot_distance_bytes{};
  std::uint64_t log_retain{};
  std::size_t log_retain_bytes{};
  bool sets_log_retain_bytes{};  ///< not a key: the value is not the default, but was configured
  std::size_t map_size_bytes{};
  std::size_t min_free_bytes{};
  std::int64_t slow_disk_ms{};
  std::size_t scrub_bytes{};
  bool ballast{};
  std::size_t memory_bytes{};  ///< 0: not set
  backup_config backup;

  // ---- limits
  std::size_t max_client_connections{};
  std::size_t max_connections{};
  std::size_t max_outstanding{};
  std::size_t max_request_bytes{};
  std::size_t max_identities{};
  commit::tenant_limits limits;
  std::int64_t slow_request_ms{};
  std::vector<std::string> four_letter_words;
  std::size_t max_ephemeral_bytes{};
  bool enforces_quotas{};
  bool fails_refused_writes{};

  // ---- authentication and audit
  std::string super_digest;
  std::string digest_algorithm;
  bool digest_auth{};
  bool skips_acls{};
  std::vector<std::string> bootstrap_acls;
  std::vector<std::string> ensemble_auth_names;
  std::vector<std::string> enforced_schemes;
  std::filesystem::path sasl_users;
  std::string sasl_section;
  std::vector<std::string> jaas_properties;
  bool allows_failed_sasl{};
  std::string sasl_super_user;
  std::vector<std::string> more_sasl_super_users;
  std::filesystem::path kerberos_keytab;
  std::string kerberos_principal;
  std::filesystem::path kerberos_config;
  kerberos::identity_settings kerberos_identities;
  std::string x509_super_user;
  std::filesystem::path audit_file;  ///< or "log"
  audit::form audit_form{};

  // ---- sessions and upgrades
  bool read_only_mode{};
  bool linearizable_reads{};
  bool local_sessions{};
  bool upgrades_local_sessions{};
  bool clickhouse_keeper{};
  std::uint16_t max_level{};

  // ---- extensions
  std::vector<std::filesystem::path> plugins;
  std::vector<request_type_config> request_types;
  std::vector<named_actor_config> actors;
  std::filesystem::path directory;  ///< of the file; not a key. The paths in an actor's options are relative to it

  // ---- the process
  std::size_t io_threads{};  ///< 0: not set
  bool host_actors_on_io_thread{};
  std::string log_level;
  std::string log_format;
  std::filesystem::path pid_file;

  config_origin origin{};  ///< not a key

  // ---- not in files: other values are for simulations, which are short
  std::size_t window_bytes = std::size_t{8} << 20;  ///< of recent records that a leader keeps in memory
  std::size_t chunk_bytes = std::size_t{1} << 20;   ///< of one frame of records, of one piece of a checkpoint
  std::size_t max_unsynced_bytes = 0;               ///< zab_settings; 0: derived from `memory`
  std::optional<std::int64_t> slow_sync_us;         ///< zab_settings
  std::uint32_t max_counter = 0xffffffff;           ///< last zxid counter of an epoch
  std::uint16_t known_level = troupe::known_level;  ///< older releases are played by less
  std::uint64_t trim_step = 256;                    ///< records: the log keeps at most that many more than log_retain
  std::uint64_t disk_unit_bytes = std::uint64_t{1} << 20;  ///< health::disk_budget
  std::size_t write_window_bytes = 0;                      ///< for the simulator; 0: the default of commit::settings
  std::size_t closing_bytes = std::size_t{16} << 20;  ///< of ephemerals that go with their session; more become orphans
  std::uint64_t step_work = 20'000;  ///< the budget of one step of an actor (base/work.hpp): about 2 ms
  std::int64_t answer_timeout_ms = 300, gather_timeout_ms = 1000;  ///< zab_settings

  // ---- derived
  bool alone() const { return members.size() < 2; }
  bool mirrors() const { return !mirror_servers.empty(); }
  bool has_container_check_interval() const { return container_check_interval_ms != 0; }
  bool has_log_retain_bytes() const { return sets_log_retain_bytes; }
  bool serves_actors() const { return actor_port != 0 || secure_actor_port != 0; }
  bool speaks_tls() const { return has_tls_for_clients() || http_tls; }
  bool has_metrics_port() const { return metrics_port != 0 || secure_metrics_port != 0; }
  bool has_tls_for_clients() const { return client_port_tls || secure_client_port != 0 || secure_actor_port != 0; }
  /// Whether every client port refuses a client without a certificate. The HTTP ports then show the tree to no such caller either.
  bool demands_certificates() const;
  /// Unless the key `console` decides, the console is served only where nobody but this machine's users can reach it.
  bool has_console() const;
  tls::settings http_tls_settings() const;
  bool observer() const;     ///< our own role
  endpoint clients() const;  ///< where it serves them, as others are told
  zab::membership membership() const;
  /// Only the ids, election ports and client addresses, for members::with_listed_ports.
  std::vector<zab::member> listed_ports() const;
  /// The ensemble has changed since the file was written. The list has the addresses that this node uses.
  void take_members(const zab::membership&);
  bool operator==(const node_config&) const = default;
};

/// CAF's configuration with our group declared and our default for CAF's (scheduler.policy = 'sharing': no idle spin,
/// no stall behind a busy actor). Holds the file's values after `load_configuration`.
class node_actor_config : public caf::actor_system_config {
 public:
  node_actor_config();
  const caf::config_option_set& options() const { return custom_options_; }
};

/// What a file sets in CAF's groups: the values as text, by GROUP.KEY.
using caf_settings = std::map<std::string, std::string>;
caf_settings caf_settings_of(const node_actor_config&);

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

/// The effective configuration as a file that says the same, with CAF's groups after ours.
void print_configuration(std::ostream&, const node_config&, const node_actor_config& caf);

}  // namespace troupe
