/// The keys of the group [troupe]. Each row is: name, member, type, default, description. A key needs a restart unless it is `reloaded`.
/// A key that decides who gets in has `decides_access`.
/// After a change here, regenerate the reference: see README.md.

#include <openssl/evp.h>

#include "actors/admin/four_letter_words.hpp"
#include "actors/gateway/connection_id.hpp"
#include "actors/gateway/options.hpp"
#include "cluster/commit/bootstrap_acl.hpp"
#include "schema/expiring.hpp"
#include "server/config/mirror_config.hpp"
#include "server/config/value_types.hpp"

namespace troupe::keys {
namespace {

bool is_ensemble_name(std::string_view name) { return !name.empty() && name.size() <= 255; }
bool is_four_letter_word(std::string_view word) { return word == "*" || word.size() == 4; }
bool is_auth_scheme(std::string_view name) { return name == "digest" || name == "sasl" || name == "x509"; }
bool is_bootstrap_acl(std::string_view text) { return commit::parse_bootstrap_acl(text).has_value(); }
bool is_tls_version(std::string_view name) { return name == "TLSv1.2" || name == "TLSv1.3"; }
bool is_hash_algorithm(std::string_view name) { return EVP_get_digestbyname(std::string(name).c_str()) != nullptr; }
bool is_certificate_subject(std::string_view name) { return name.find('=') != std::string_view::npos; }

bool is_server_list(std::string_view list) { return !parse_mirror_servers(list).empty(); }
bool is_any_string(std::string_view) { return true; }
bool is_url_path(std::string_view path) { return path.size() > 1 && path.starts_with('/') && !path.ends_with('/'); }

/// A leader raises the ensemble to `base_level` in any case, so a lower limit would promise a rollback that is not possible.
struct level_limit : integer {
  level_limit() : integer{0, 255} {}

  problem parse(const caf::config_value& value, level_t& to) const {
    if (!integer::parse(value, to) && (to == 0 || to >= base_level)) return {};
    return "0, or a feature level from " + std::to_string(base_level) + " to 255";
  }
};

void require_certificates_if_ca_is_set(node_config& config) {
  if (!config.tls.authorities.empty()) config.tls.of_clients = tls::demand::need;
}

table<node_config> make_node_keys() {
  using c = node_config;
  using enum access_role;
  using pem = tls::settings;
  using strings = std::vector<std::string>;
  constexpr std::size_t pib = 1024 * tib;
  constexpr string_value password{"a password, a string", is_any_string};
  constexpr string_list tls_versions{"a list of \"TLSv1.2\" and \"TLSv1.3\"", is_tls_version};
  constexpr string_list cipher_suites{"a list of cipher suites such as [\"TLS_AES_256_GCM_SHA384\"]"};
  // clang-format off
  return {
      // ---- identity
      {"id", &c::id, integer{1, 255}, 1,
       "Id of this node, from 1 to 255. It must be one of the ids in `members`."},
      {"ensemble", &c::ensemble, string_value{"a string of 1 to 255 bytes", is_ensemble_name}, "troupe",
       "Name of the ensemble. The node refuses a data directory that belongs to another ensemble."},
      {"data-dir", &c::data_dir, directory_path, unset{"required"},
       "Directory in which the node stores its data."},
      {"zookeeper-dirs", &c::zookeeper_dirs, path_list{"a list of directories such as [\"/var/lib/zookeeper\"]"}, unset{"[]"},
       "The `dataDir` and `dataLogDir` of the ZooKeeper server that this node has replaced. The node "
       "[refuses to start](from-zookeeper.md#if-zookeeper-has-run-again) if ZooKeeper has written there since. "
       "`troupe migrate back --in-place` writes its export to the first."},

      // ---- client ports
      key<c>{"client-address", &c::client_address, host_name, "127.0.0.1",
       "Address on which to listen for clients. \"0.0.0.0\" means all addresses of the machine, including IPv6. A host "
       "name means all addresses of that name."}.decides_access(address),
      key<c>{"client-port", &c::client_port, port_number, 2181,
       "Port for ZooKeeper clients without TLS. With 0, only TLS clients are served. A file that sets "
       "`secure-client-port` or `secure-actor-port` must set this key too."}.decides_access(opens),
      key<c>{"client-port-tls", &c::client_port_tls, boolean{}, false,
       "If true, `client-port` also accepts clients that use TLS. ZooKeeper calls it `client.portUnification`."}.decides_access(opens),
      key<c>{"secure-client-port", &c::secure_client_port, port_number, 0,
       "Port for ZooKeeper clients that use [TLS](security.md#tls-for-clients). 0 disables the port."}.decides_access(opens),
      key<c>{"secure-client-address", &c::secure_client_address, host_name,
       derived<c>{"`client-address`", [](c& config) { config.secure_client_address = config.client_address; }},
       "Address on which `secure-client-port` listens."}.decides_access(address),
      key<c>{"tls-certificate", nested(&c::tls, &pem::certificate), pem_file, unset{},
       "PEM file with the node's certificate, followed by any intermediate certificates, or a JKS or PKCS#12 "
       "[key store](security.md#key-stores-and-passwords). Required if a port uses TLS."}.reloaded(),
      key<c>{"tls-key", nested(&c::tls, &pem::key), pem_file,
       derived<c>{"`tls-certificate`", [](c& config) { config.tls.key = config.tls.certificate; }},
       "PEM file with the private key of `tls-certificate`."}.reloaded(),
      key<c>{"tls-key-password", nested(&c::tls, &pem::key_password), password, unset{},
       "Password of the key store or of the encrypted PEM key."}.hidden().reloaded(),
      key<c>{"tls-key-password-file", nested(&c::tls, &pem::key_password_file), file_path{}, unset{},
       "File that contains `tls-key-password`. It takes precedence over that key."}.reloaded(),
      key<c>{"tls-ca", nested(&c::tls, &pem::authorities), pem_file, unset{},
       "PEM file or trust store with the CA certificates that sign client certificates."}.reloaded().decides_access(admits),
      key<c>{"tls-ca-password", nested(&c::tls, &pem::authorities_password), password, unset{},
       "Password of the trust store `tls-ca`."}.hidden().reloaded(),
      key<c>{"tls-ca-password-file", nested(&c::tls, &pem::authorities_password_file), file_path{}, unset{},
       "File that contains `tls-ca-password`. It takes precedence over that key."}.reloaded(),
      key<c>{"tls-crl", nested(&c::tls, &pem::revocation_lists), file_path{}, unset{},
       "File with [certificate revocation lists](security.md#revoking-certificates), in PEM or DER. They apply at every "
       "port, including the peer port."}.reloaded().decides_access(restricts),
      key<c>{"tls-client-certificates", nested(&c::tls, &pem::of_clients),
       choice<tls::demand>{{{"need", tls::demand::need}, {"want", tls::demand::want}, {"none", tls::demand::none}}},
       derived<c>{"\"need\" if `tls-ca` is set", require_certificates_if_ca_is_set},
       "Whether TLS clients must present a certificate. \"need\" requires a certificate, \"want\" makes it optional, and "
       "\"none\" does not ask for one."}.printed_if(&c::speaks_tls).reloaded().decides_access(admits),
      key<c>{"tls-protocols", nested(&c::tls, &pem::protocols), tls_versions, strings{},
       "TLS versions that clients may use, of \"TLSv1.2\" and \"TLSv1.3\". An empty list allows both."}.reloaded(),
      key<c>{"tls-ciphers", nested(&c::tls, &pem::ciphers), cipher_suites, strings{},
       "Cipher suites that clients may use, by their IANA names. An empty list allows OpenSSL's defaults."}.reloaded(),
      key<c>{"actor-port", &c::actor_port, port_number, 0,
       "Port for actor clients (`schema/client.capnp`). 0 disables the port. The limits on connections and requests "
       "apply separately to this port and to the client port."}.decides_access(opens),
      key<c>{"secure-actor-port", &c::secure_actor_port, port_number, 0,
       "Port for actor clients that use [TLS](security.md#the-other-ports). 0 disables the port."}.decides_access(opens),
      key<c>{"actor-address", &c::actor_address, host_name,
       derived<c>{"`client-address`", [](c& config) { config.actor_address = config.client_address; }},
       "Address on which both actor ports listen."}.decides_access(address),

      // ---- HTTP
      key<c>{"http-port", &c::http_port, port_number, 0,
       "Port for [metrics, admin commands, health probes and the console](monitoring.md#the-http-port). 0 disables the "
       "port. `troupe up` gives each node an HTTP port."}.decides_access(opens),
      key<c>{"http-address", &c::http_address, host_name, "127.0.0.1",
       "Address on which `http-port` listens."}.decides_access(address),
      {"http-port-required", &c::http_port_required, boolean{}, true,
       "If false, the node starts without `http-port` when it cannot open that port."},
      {"http-tls", &c::http_tls, boolean{}, false,
       "If true, `http-port` uses TLS."},
      key<c>{"http-tls-required", &c::http_tls_required, boolean{}, true,
       "If false, a port with `http-tls` also accepts plain HTTP."}.decides_access(restricts),
      key<c>{"http-certificate", nested(&c::http_identity, &pem::certificate), pem_file,
       unset{"`tls-certificate`, with its key and password"},
       "PEM file or key store with the certificate that `http-port` presents."}.reloaded(),
      key<c>{"http-key", nested(&c::http_identity, &pem::key), pem_file,
       derived<c>{"`http-certificate`", [](c& config) { config.http_identity.key = config.http_identity.certificate; }},
       "PEM file with the private key of `http-certificate`."}.reloaded(),
      key<c>{"http-key-password", nested(&c::http_identity, &pem::key_password), password, unset{},
       "Password of the key store `http-certificate` or of the encrypted `http-key`."}.hidden().reloaded(),
      key<c>{"http-key-password-file", nested(&c::http_identity, &pem::key_password_file), file_path{}, unset{},
       "File that contains `http-key-password`. It takes precedence over that key."}.reloaded(),
      {"http-commands-path", &c::http_commands_path,
       string_value{"a path such as \"/commands\", without a slash at its end", is_url_path}, "/commands",
       "URL path of the admin commands. ZooKeeper calls it `admin.commandURL`."},
      key<c>{"http-snapshot", &c::http_snapshot, boolean{}, true,
       "Serves the [admin command `snapshot`](backup.md#a-backup-as-one-file). ZooKeeper calls it `admin.snapshot.enabled`."}.decides_access(opens),
      {"http-snapshot-interval", &c::http_snapshot_interval_ms, duration{0, day_ms}, 300,
       "Minimum time between two snapshots. ZooKeeper calls it `admin.rateLimiterIntervalInMS`."},
      {"http-names", &c::http_names, string_list{"a list of names such as [\"zk1.example.org\"]"}, strings{},
       "Host names by which browsers may reach this node, in addition to its addresses and the names in this file."},
      key<c>{"console", &c::console, boolean{}, unset{"true if `http-address` is loopback"},
       "Whether the HTTP port serves the [console](console.md), a web page that shows the node and its "
       "tree. With a zoo.cfg, the default is false."}.decides_access(opens),
      key<c>{"metrics-port", &c::metrics_port, port_number, 0,
       "A second HTTP port that serves only metrics and health probes, without TLS. 0 disables the port."}.decides_access(opens),
      key<c>{"metrics-address", &c::metrics_address, host_name,
       derived<c>{"`http-address`", [](c& config) { config.metrics_address = config.http_address; }},
       "Address on which `metrics-port` and `secure-metrics-port` listen."}.decides_access(address),
      key<c>{"secure-metrics-port", &c::secure_metrics_port, port_number, 0,
       "The same as `metrics-port`, with TLS. If both are equal, one port accepts both. 0 disables the port."}.decides_access(opens),
      key<c>{"metrics-certificate", nested(&c::metrics_tls, &pem::certificate), pem_file, unset{},
       "PEM file or key store with the certificate of `secure-metrics-port`."}.reloaded(),
      key<c>{"metrics-key", nested(&c::metrics_tls, &pem::key), pem_file,
       derived<c>{"`metrics-certificate`", [](c& config) { config.metrics_tls.key = config.metrics_tls.certificate; }},
       "PEM file with the private key of `metrics-certificate`."}.reloaded(),
      key<c>{"metrics-key-password", nested(&c::metrics_tls, &pem::key_password), password, unset{},
       "Password of the key store `metrics-certificate` or of the encrypted `metrics-key`."}.hidden().reloaded(),
      key<c>{"metrics-ca", nested(&c::metrics_tls, &pem::authorities), pem_file, unset{},
       "If set, callers of `secure-metrics-port` need a certificate of a CA in this file."}.reloaded().decides_access(restricts),
      key<c>{"metrics-ca-password", nested(&c::metrics_tls, &pem::authorities_password), password, unset{},
       "Password of the trust store `metrics-ca`."}.hidden().reloaded(),

      // ---- peers
      {"peer-address", &c::peer_address, host_and_port{}, unset{"this node's address in `members`"},
       "The \"host:port\" on which to listen for peers. If the node's host name resolves to 127.0.1.1 on its own machine, "
       "as on Debian, other nodes cannot connect: set \"0.0.0.0:2681\"."},
      key<c>{"members", &c::members, member_list{}, unset{"none (standalone)"},
       "Nodes of the ensemble, as a list of maps with the keys `id`, `address` (\"host:port\" for peers), `role` "
       "(\"voter\", the default, or \"observer\"), `weight` (default 1) and `group`. With groups, a quorum is a majority "
       "of the groups, each with a majority of its own voters. `election-port` and `clients` (\"host:port\") are only shown, in "
       "[/zookeeper/config](clients.md#zookeeperconfig)."}.reloaded(),
      {"leader-priority", &c::leader_priority, integer{0, 100}, 0,
       "From 0 to 100. Leadership [returns](ensembles.md#preferred-leader) to the healthy voter with the highest value."},
      key<c>{"auto-bootstrap", &c::auto_bootstrap, boolean{}, true,
       "If false, nodes without data [bootstrap](ensembles.md#bootstrap) a new ensemble only if they are started with "
       "`--new`."}.reloaded(applied_by::restart_to_enable),
      key<c>{"members-from-file", &c::members_from_file, boolean{}, false,
       "If true, the ensemble [follows an edit](ensembles.md#by-editing-the-files) of `members` once a quorum has it."}.reloaded(),
      {"reconfig", &c::reconfig, boolean{}, true,
       "If false, `reconfig` requests fail with RECONFIGDISABLED, except those of `troupe member` with the `peer-secret`."},
      {"peer-secret", &c::link_secret, file_path{}, unset{},
       "File with a [shared secret](security.md#peer-connections) by which the nodes authenticate each other."},
      key<c>{"peer-secret-alternative", &c::second_link_secret, file_path{}, unset{},
       "File with a second secret that this node accepts, for a [rotation](security.md#rotating-the-secret)."}.decides_access(admits),
      {"peer-secret-section", &c::link_secret_section, string_value{"the name of a section, a string"}, unset{},
       "If set, `peer-secret` is a JAAS file, and the secret is derived from this section, such as \"QuorumServer\"."},
      key<c>{"peer-secret-required", &c::link_secret_required, boolean{}, true,
       "If false, members without the secret are also accepted, as during its rollout. Unless this key is false, a peer port "
       "beyond loopback needs `peer-secret` or `peer-tls-certificate`."}.decides_access(restricts),
      key<c>{"peer-tls-certificate", nested(&c::link_tls, &pem::certificate), pem_file, unset{"none (no TLS)"},
       "PEM file with this node's certificate for [TLS between nodes](security.md#peer-connections), followed by any "
       "intermediate certificates, or a JKS or PKCS#12 key store."}.reloaded(applied_by::reload_while_set),
      key<c>{"peer-tls-key", nested(&c::link_tls, &pem::key), pem_file,
       derived<c>{"`peer-tls-certificate`", [](c& config) { config.link_tls.key = config.link_tls.certificate; }},
       "PEM file with the private key of `peer-tls-certificate`."}.reloaded(),
      key<c>{"peer-tls-key-password", nested(&c::link_tls, &pem::key_password), password, unset{},
       "Password of the key store `peer-tls-certificate` or of the encrypted `peer-tls-key`."}.hidden().reloaded(),
      key<c>{"peer-tls-key-password-file", nested(&c::link_tls, &pem::key_password_file), file_path{}, unset{},
       "File that contains `peer-tls-key-password`. It takes precedence over that key."}.reloaded(),
      key<c>{"peer-tls-ca", nested(&c::link_tls, &pem::authorities), pem_file, unset{},
       "PEM file or trust store with the CA certificates that sign node certificates. Required with `peer-tls-certificate`."}.reloaded().decides_access(admits),
      key<c>{"peer-tls-ca-password", nested(&c::link_tls, &pem::authorities_password), password, unset{},
       "Password of the trust store `peer-tls-ca`."}.hidden().reloaded(),
      key<c>{"peer-tls-ca-password-file", nested(&c::link_tls, &pem::authorities_password_file), file_path{}, unset{},
       "File that contains `peer-tls-ca-password`. It takes precedence over that key."}.reloaded(),
      key<c>{"peer-tls-protocols", nested(&c::link_tls, &pem::protocols), tls_versions, strings{},
       "As `tls-protocols`, between nodes."}.reloaded(),
      key<c>{"peer-tls-ciphers", nested(&c::link_tls, &pem::ciphers), cipher_suites, strings{},
       "As `tls-ciphers`, between nodes."}.reloaded(),
      key<c>{"peer-tls-verify-names", &c::link_verifies_names, boolean{}, true,
       "If false, a peer's certificate need not name its host, so any certificate from `peer-tls-ca` passes as a node's."}.decides_access(restricts),
      key<c>{"peer-tls-required", &c::link_tls_required, boolean{}, true,
       "If false, peers without TLS are also accepted. Use this while rolling out certificates node by node."}.decides_access(restricts),

      // ---- mirror of ZooKeeper
      {"mirror", &c::mirror_servers, string_value{"a string such as \"zk1:2888,zk2:2888,zk3:2888\"", is_server_list}, unset{},
       "Quorum ports of all voters of the ZooKeeper ensemble that this node [mirrors](mirror.md) until the cut-over."},
      {"mirror-clients", &c::mirror_clients, string_value{"a string such as \"zk1:2181,zk2:2181,zk3:2181\"", is_server_list},
       unset{"the hosts of `mirror`, at port 2181"},
       "ZooKeeper's client ports without TLS, at which the node [tests whether ZooKeeper demands a login](mirror.md#logins)."},
      {"mirror-check-logins", &c::mirror_checks_logins, boolean{}, true,
       "If false, the node serves clients without that test, even if ZooKeeper would refuse them."},
      {"mirror-id-base", &c::mirror_id_base, integer{0, trillion}, 1000,
       "ZooKeeper knows this node by the server id `mirror-id-base` + `id`, which none of its servers may have. It must be "
       "the same on all nodes."},
      {"mirror-tls-certificate", nested(&c::mirror_tls, &pem::certificate), pem_file, unset{"none (no TLS)"},
       "PEM file or key store with the certificate that this node presents to a ZooKeeper with `sslQuorum`."},
      {"mirror-tls-key", nested(&c::mirror_tls, &pem::key), pem_file,
       derived<c>{"`mirror-tls-certificate`", [](c& config) { config.mirror_tls.key = config.mirror_tls.certificate; }},
       "PEM file with the private key of `mirror-tls-certificate`."},
      {"mirror-tls-key-password-file", nested(&c::mirror_tls, &pem::key_password_file), file_path{}, unset{},
       "File that contains the password of that key store or key."},
      {"mirror-tls-ca", nested(&c::mirror_tls, &pem::authorities), pem_file, unset{},
       "PEM file or trust store with the CA certificates that sign the certificates of ZooKeeper's servers."},
      {"mirror-tls-ca-password-file", nested(&c::mirror_tls, &pem::authorities_password_file), file_path{}, unset{},
       "File that contains the password of the trust store `mirror-tls-ca`."},
      {"mirror-tls-verify-names", &c::mirror_verifies_names, boolean{}, true,
       "If false, the certificate of a ZooKeeper server need not name its host in `mirror`."},
      {"mirror-sasl-user", &c::mirror_sasl_user, string_value{"a user name, a string"}, unset{},
       "User for DIGEST-MD5 at a ZooKeeper with `quorum.auth.serverRequireSasl`, as in its JAAS section `QuorumLearner`."},
      {"mirror-sasl-password-file", &c::mirror_sasl_password_file, file_path{}, unset{},
       "File that contains the password of `mirror-sasl-user`."},
      {"mirror-session-grace", &c::mirror_session_grace_ms, duration{0, hour_ms}, 10 * second_ms,
       "Time that is added once to the timeout of the sessions that are still at ZooKeeper at the cut-over. It should be "
       "at least ZooKeeper's `syncLimit` times `tickTime`."},

      // ---- timeouts
      {"tick", &c::tick_ms, duration{10, 60 * second_ms}, 2 * second_ms,
       "Granularity of session expiry, from 10ms to 60s."},
      {"min-session-timeout", &c::min_session_timeout_ms, duration{1, day_ms}, ticks{2},
       "Shortest session timeout that a client can negotiate."},
      {"max-session-timeout", &c::max_session_timeout_ms, duration{1, day_ms}, ticks{20},
       "Longest session timeout that a client can negotiate."},
      key<c>{"container-check-interval", &c::container_check_interval_ms, duration{1, max_ttl_ms},
       unset{"1s, but a container must have been empty for a minute"},
       "Interval at which the leader deletes emptied containers and znodes whose TTL has expired, up to 5,000 at a time. "
       "If it is set, a container goes at the first check that finds it empty. ZooKeeper calls it "
       "`znode.container.checkIntervalMs`."}
       .printed_if(&c::has_container_check_interval),
      {"unused-container-timeout", &c::unused_container_timeout_ms, duration{0, max_ttl_ms}, 0,
       "Time after its last change at which a container that never had a child is deleted. With 0 it is kept. ZooKeeper "
       "calls it `znode.container.maxNeverUsedIntervalMs`."},
      {"init-timeout", &c::init_timeout_ms, duration{10, day_ms}, ticks{10},
       "How long a learner may make no progress while it joins the leader. Installing a snapshot of the entire state may "
       "take ten times as long."},
      {"sync-timeout", &c::sync_timeout_ms, duration{10, day_ms}, 5 * second_ms,
       "Time without a message after which a leader and a learner drop each other. It is also the lag at which a "
       "learner is reported as [lagging](monitoring.md#lagging-followers)."},
      {"ping-interval", &c::ping_interval_ms, duration{1, day_ms}, 500,
       "Interval at which the leader pings its learners. It must be less than half of `sync-timeout`."},
      {"election-finalize-wait", &c::election_finalize_ms, duration{1, 60 * second_ms}, 50,
       "How long a node waits for a better vote after a quorum has agreed on a leader."},
      {"peer-heartbeat", &c::link_heartbeat_ms, duration{1, day_ms}, 500,
       "Interval between heartbeats on an idle peer connection."},
      {"peer-timeout", &c::link_timeout_ms, duration{10, day_ms}, 3 * second_ms,
       "Time without a message after which a peer connection is closed. It must be more than twice `peer-heartbeat`."},

      // ---- storage
      {"snapshot-distance", &c::snapshot_distance, integer{1, trillion}, 5'000'000,
       "Maximum number of transactions between checkpoints."},
      {"snapshot-distance-bytes", &c::snapshot_distance_bytes, byte_size{1, pib}, gib,
       "Maximum amount of transaction log between [checkpoints](resources.md#checkpoints). "
       "A lower value shortens the restart of a large tree, and causes more disk writes."},
      {"log-retain", &c::log_retain, integer{0, trillion}, 100'000,
       "Number of transactions before the checkpoint that are retained for lagging nodes."},
      key<c>{"log-retain-bytes", &c::log_retain_bytes, byte_size{0, pib}, gib,
       "Maximum size of the transaction log retained for lagging nodes and for [archiving](backup.md). Unless this key "
       "is set, lagging nodes get at most an eighth of the volume."}
       .printed_if(&c::has_log_retain_bytes),
      {"map-size", &c::map_size_bytes, byte_size{16 * mib, 16 * tib}, 64 * gib,
       "Initial address space (not disk space) of each of the node's two databases. It doubles when a database outgrows "
       "it."},
      {"min-free-space", &c::min_free_bytes, byte_size{0, pib}, 256 * mib,
       "Free space below which the node's disk counts as [nearly full](resources.md#full-disks). Free pages in the "
       "data files count as free. Below twice this value, `log-retain` is treated as 0. On a separate disk for `log/` or "
       "`state/`, at most a quarter of that disk applies."},
      {"slow-disk", &c::slow_disk_ms, duration{0, day_ms}, 500,
       "Duration above which a write of the transaction log is slow. A leader whose [disk stays slow]"
       "(resources.md#slow-disks) transfers leadership. \"0s\" disables that."},
      {"scrub-rate", &c::scrub_bytes, byte_size{0, tib}, mib,
       "Amount of the transaction log and of the checkpoint that is re-read each second, to detect "
       "[corruption](disaster.md) while other nodes still have intact copies. \"0B\" disables scrubbing."},
      {"ballast", &c::ballast, boolean{}, true,
       "Whether to reserve 64 MiB in the file `ballast` in the data directory, which can be deleted when the disk is "
       "full."},
      {"memory", &c::memory_bytes, byte_size{64 * mib, pib}, unset{"the machine's memory, or the cgroup's limit"},
       "[Memory](resources.md#memory) that the node may use. The node warns at 75%, and new znodes are refused "
       "at 90% and new watches at 92%. The limits on the buffers of clients are derived from it."},
      {"fail-refused-writes", &c::fails_refused_writes, boolean{}, false,
       "If true, every client of this node gets SYSTEMERROR at once for a write that is [refused](resources.md#refused-writes) "
       "for lack of disk space or memory. Kafka and Hadoop do not recover from that error."},
      {"backup", &c::backup, backup_map{}, unset{},
       "Destination, schedule and retention of [backups](backup.md), as a map with the keys of `backup`. Set the same "
       "value on all nodes."},

      // ---- limits
      key<c>{"max-client-connections", &c::max_client_connections, integer{0, 1'000'000}, 60,
       "Maximum number of connections from one client address. 0 means no limit, which is what `troupe up` sets."}.reloaded(),
      {"max-connections", &c::max_connections, integer{1, 1'000'000}, 50'000,
       "Maximum total number of client connections. The node lowers it to what `ulimit -n` allows."},
      key<c>{"max-outstanding", &c::max_outstanding, integer{1, 100'000'000}, 20'000,
       "Maximum number of requests in progress on this node. At the limit, the node stops reading from clients. A "
       "sixteenth is reserved for connections with few requests."}.reloaded(),
      {"max-request-size", &c::max_request_bytes, byte_size{kib, gateway::largest_frame}, zk::max_frame,
       "Maximum size of a client's request frame, up to \"60MiB\". ZooKeeper calls it `jute.maxbuffer`. With "
       "`clickhouse-keeper` and without `mirror`, the default is \"16MiB\"."},
      {"max-identities", &c::max_identities, integer{1, 10'000}, 64,
       "Maximum number of identities, of 64 bytes on average, that a connection can add with `addauth`. One more is "
       "refused with AUTHFAILED, which closes the connection and is final for Java clients."},
      key<c>{"limits", &c::limits, limit_list{}, unset{"[]"},
       "[Limits per tenant](limits.md), as a list of maps with the keys `tenant`, `requests`, `bytes`, `watches` and "
       "`connections`."}.reloaded(),
      key<c>{"slow-request", &c::slow_request_ms, duration{1, day_ms}, second_ms,
       "Requests that take longer are reported in the server log, at most one per second."}.reloaded(),
      {"four-letter-words", &c::four_letter_words,
       string_list{"a list of four-letter words such as [\"srvr\", \"mntr\"], or [\"*\"] for all", is_four_letter_word},
       admin::words_without_paths(),
       "Four-letter words that the node answers; \"*\" means all. The default omits dump, wchc and wchp, which show "
       "the paths of znodes to anybody. "
       "`troupe up` needs srvr, and `troupe status` on another machine needs diag."},
      {"max-ephemeral-bytes", &c::max_ephemeral_bytes, byte_size{kib, tib}, 16 * mib,
       "Maximum total size of one session's ephemeral znodes, counting the path, the ACL and 64 bytes for each. Up to "
       "16 MiB of them are deleted in the transaction that ends the session. A session with more "
       "ends first, and its znodes are deleted in the following seconds, a few thousand at a time, with their watch "
       "events. Set the same value on all nodes, because the leader's value applies."},
      {"enforce-quota", &c::enforces_quotas, boolean{}, false,
       "If true, a write that exceeds a hard quota is refused with QUOTAEXCEEDED. Otherwise quotas only cause warnings in "
       "the server log. Set the same value on all nodes, because the leader's value applies."},

      // ---- authentication and audit
      key<c>{"super-digest", &c::super_digest, super_digest{}, unset{},
       "\"USER:HASH\" of the superuser, whom no ACL restricts. As in ZooKeeper's superDigest, HASH is the base64 of the "
       "hash of \"USER:PASSWORD\": `printf super:PASSWORD | openssl sha1 -binary | base64`. The client authenticates "
       "with `addauth digest super:PASSWORD`."}.reloaded().decides_access(superuser),
      key<c>{"digest-algorithm", &c::digest_algorithm,
       string_value{"a hash algorithm such as \"sha1\", \"sha256\" or \"sha3-256\"", is_hash_algorithm}, "sha1",
       "Hash of the identities of scheme digest, such as \"sha256\" or \"sha3-256\". Set the same value on all nodes. After a "
       "change, existing digest ACLs match nobody."}.decides_access(admits),
      key<c>{"digest-auth", &c::digest_auth, boolean{}, true,
       "If false, `addauth digest` fails."}.decides_access(opens),
      key<c>{"skip-acl", &c::skips_acls, boolean{}, false,
       "If true, no ACL restricts the clients of this node."}.decides_access(opens),
      {"bootstrap-acls", &c::bootstrap_acls,
       string_list{"a list of entries such as \"/app=sasl:ann:cdrwa\", for /, its children or /zookeeper/quota", is_bootstrap_acl}, strings{},
       "The ACLs with which a new ensemble begins, each as \"PATH=SCHEME:ID:PERMISSIONS\". PATH is `/`, "
       "`/zookeeper/quota` or a child of `/`, which is created. Existing data is never changed."},
      {"ensemble-auth-names", &c::ensemble_auth_names, string_list{"a list of names"}, strings{},
       "Names by which clients know this ensemble. A client that sends another name with `addauth ensemble NAME` is "
       "disconnected."},
      key<c>{"enforce-auth-schemes", &c::enforced_schemes,
       string_list{"a list of authentication schemes, \"digest\", \"sasl\" and \"x509\"", is_auth_scheme}, strings{},
       "Any of \"digest\", \"sasl\" and \"x509\". If the list is not empty, a client that sends a request before it has "
       "authenticated with one of these schemes is disconnected with SESSIONCLOSEDREQUIRESASLAUTH."}.decides_access(restricts),
      key<c>{"sasl-users", &c::sasl_users, file_path{}, unset{},
       "JAAS file with the users of [SASL DIGEST-MD5](security.md#sasl-with-passwords), or with the keytab for Kerberos. "
       "SIGHUP reloads the users and the superusers."}.reloaded().decides_access(admits),
      key<c>{"sasl-section", &c::sasl_section, string_value{"the name of a section, a string"}, "Server",
       "Section of `sasl-users` that the node reads."}.reloaded().decides_access(admits),
      key<c>{"jaas-properties", &c::jaas_properties, definition_list{{"a list such as [\"NAME=VALUE\"]"}}, unset{},
       "Values for `${NAME}` in JAAS files, as a list of \"NAME=VALUE\"."}.hidden().reloaded().decides_access(admits),
      key<c>{"sasl-allow-failed-clients", &c::allows_failed_sasl, boolean{}, false,
       "If true, a client whose SASL login fails stays connected without that identity, unless `enforce-auth-schemes` has "
       "\"sasl\"."}.decides_access(opens),
      key<c>{"sasl-super-user", &c::sasl_super_user, string_value{"the name of a user, a string"}, unset{},
       "The SASL identity, of DIGEST-MD5 or Kerberos, that is a superuser."}.reloaded().decides_access(superuser),
      key<c>{"sasl-super-users", &c::more_sasl_super_users, string_list{"a list of names of users"}, strings{},
       "Further SASL identities that are superusers."}.reloaded().decides_access(superuser),
      key<c>{"kerberos-keytab", &c::kerberos_keytab, file_path{}, unset{"`keyTab` in `sasl-users`"},
       "Keytab with the key of the service, which enables [Kerberos](security.md#kerberos) logins."}.decides_access(admits),
      key<c>{"kerberos-principal", &c::kerberos_principal, string_value{"a principal such as \"zookeeper/HOST@REALM\""},
       unset{"`principal` in `sasl-users`, or any in the keytab"},
       "Principal of the service for which clients must present a ticket."}.decides_access(restricts),
      {"kerberos-config", &c::kerberos_config, file_path{}, unset{"`KRB5_CONFIG`, or /etc/krb5.conf"},
       "Kerberos configuration file."},
      key<c>{"kerberos-auth-to-local", nested(&c::kerberos_identities, &kerberos::identity_settings::auth_to_local),
       string_value{"rules such as \"DEFAULT\", a string"}, "DEFAULT",
       "[Rules](security.md#kerberos) that map a principal to a short name."}.decides_access(admits),
      {"kerberos-remove-host", nested(&c::kerberos_identities, &kerberos::identity_settings::removes_host), boolean{}, false,
       "If true, a Kerberos identity omits the \"/host\" of its principal."},
      {"kerberos-remove-realm", nested(&c::kerberos_identities, &kerberos::identity_settings::removes_realm), boolean{}, false,
       "If true, a Kerberos identity omits the \"@REALM\" of its principal."},
      key<c>{"x509-super-user", &c::x509_super_user,
       string_value{"a name as whoAmI reports it, such as \"CN=admin,O=Example\"", is_certificate_subject}, unset{},
       "Subject of the [client certificate](security.md#certificates-as-identities) whose owner is a superuser, such as "
       "\"CN=admin\"."}.reloaded().decides_access(superuser),
      {"audit", &c::audit_file, file_path{"the path of a file, or \"log\"", "log"}, unset{},
       "File for the [audit log](security.md#audit-log) of writes, sign-ins and refusals. \"log\" means the server log."},
      {"audit-format", &c::audit_form,
       choice<audit::form>{{{"zookeeper", audit::form::zookeeper}, {"json", audit::form::json}}}, audit::form::zookeeper,
       "Format of the audit log: \"zookeeper\" or \"json\"."},

      // ---- sessions and upgrades
      {"read-only-mode", &c::read_only_mode, boolean{}, false,
       "If true, a node that has had no leader for one tick, and at least 2 seconds, serves "
       "[read-only clients](clients.md#without-a-quorum)."},
      {"linearizable-reads", &c::linearizable_reads, boolean{}, false,
       "If true, all reads at this node are [linearizable](guarantees.md#linearizable-reads): they see every write that was "
       "acknowledged before, at any node."},
      {"local-sessions", &c::local_sessions, boolean{}, false,
       "If true, a new session is known only to the node that it connects to."},
      {"upgrade-local-sessions", &c::upgrades_local_sessions, boolean{}, true,
       "If true, a local session becomes a global session before it creates an ephemeral znode. If false, local sessions "
       "cannot create ephemeral znodes."},
      {"clickhouse-keeper", &c::clickhouse_keeper, boolean{}, false,
       "If true, the znodes below `/keeper` tell ClickHouse that it may use [Keeper's extensions](clickhouse.md)."},
      {"max-feature-level", &c::max_level, level_limit{}, 0,
       "Highest feature level at which a new ensemble begins, or to which it [can be raised](upgrade.md#feature-levels). "
       "It must be 0, or 8 or higher. With 0, there is no limit."},

      // ---- extensions
      {"plugins", &c::plugins, path_list{"a list of shared objects such as [\"libaudit.so\"]"}, unset{"[]"},
       "Shared objects with [plug-ins](request-types.md) to load at startup."},
      {"request-types", &c::request_types, request_type_list{}, unset{"[]"},
       "Overrides for the limits of request types, as a list of maps with the keys `name`, `version`, `time`, "
       "`operations`, `reads`, `request` and `reply`. `default = true` marks the version for calls that name none."},
      {"actors", &c::actors, actor_list{}, unset{"[]"},
       "Custom actors to run in this node, as a list of maps with the keys `name` and `type`, the options of that type, "
       "and [those that the node interprets](actors.md#a-custom-actor-that-writes)."},

      // ---- the process
      {"io-threads", &c::io_threads, integer{1, gateway::max_io_threads},
       unset{"1 on up to 4 CPUs, otherwise a quarter of the CPUs, at most 8"},
       "Number of threads that read and write client connections, from 1 to 16. The default counts the CPUs that the "
       "node's affinity and cgroup allow. A gain from more threads is [not measured](benchmarks.md#many-cores)."},
      {"host-actors-on-io-thread", &c::host_actors_on_io_thread, boolean{}, true,
       "If false, the actors on the request path run on CAF's worker threads instead of the I/O thread."},
      key<c>{"log-level", &c::log_level,
       choice<std::string>{{{"trace", "trace"}, {"debug", "debug"}, {"info", "info"}, {"warn", "warn"}, {"error", "error"}}},
       "info",
       "Level of the server log: \"trace\", \"debug\", \"info\", \"warn\" or \"error\"."}.reloaded(),
      {"log-format", &c::log_format, choice<std::string>{{{"text", "text"}, {"json", "json"}}}, "text",
       "Format of the server log: \"text\", or \"json\" for one object per line with `time` (UTC), `level` and `message`. "
       "Errors in the configuration and crash messages are always text."},
      {"pid-file", &c::pid_file, file_path{}, unset{},
       "File to which the node writes its process id at startup."},
  };
  // clang-format on
}

}  // namespace

const table<node_config>& node_keys() {
  static const auto rows = make_node_keys();
  return rows;
}

bool needs_restart(const std::string& name, const std::string& before, const std::string& after) {
  if (before == after) return false;
  const auto* row = find_key(node_keys(), name);
  if (row == nullptr || row->applied == applied_by::restart) return true;
  if (row->applied == applied_by::reload_while_set) return before.empty() || after.empty();
  // Nodes without data that wait for `--new` must start again before they bootstrap.
  return row->applied == applied_by::restart_to_enable && after != "false";
}

bool narrows_access(const key<node_config>& row, const std::string& before, const std::string& after) {
  if (before == after) return false;
  const auto is_off = [](const std::string& value) {
    return value.empty() || value == "[]" || value == "0" || value == "false";
  };
  switch (row.access) {
    case access_role::opens:
      return is_off(after) && !is_off(before);
    case access_role::address:
      return before != R"("127.0.0.1")" && after != R"("0.0.0.0")" && after != R"("::")";
    case access_role::admits:
    case access_role::superuser:
      return !is_off(before);
    case access_role::restricts:
      return !is_off(after);
    case access_role::none:
      break;
  }
  return false;
}

}  // namespace troupe::keys
