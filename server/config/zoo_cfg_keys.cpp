/// After a change here, run `troupe --update-reference=docs/zoo-cfg.md`.

#include "server/config/zoo_cfg_keys.hpp"

#include <algorithm>
#include <vector>

namespace troupe::zoo {
namespace {

using enum source;
using enum verdict;

// clang-format off
constexpr key_row all_rows[] = {
    // ---- data and members
    {"dataDir", file, honoured, "`data-dir` is its folder `troupe`; its file `myid` has the node's id"},
    {"datadir.autocreate", file_or_flag, honoured, "with `false`, the node refuses to start if `dataDir` does not exist"},
    {"db.autocreate", file_or_flag, honoured, "`auto-bootstrap`; with `false`, start a new ensemble once with `--new`"},
    {"server.*", file, honoured, "`members`; peers use the first of the two ports. In `;2181;2281`, 2281 is `secure-client-port`, which a reconfig does not change. `server.0` becomes node 254"},
    {"group.* weight.* dynamicConfigFile peerType", file, honoured, "the groups, weights and roles in `members`"},
    {"standaloneEnabled", file, honoured, "a single server opens a peer port only with `false`"},
    {"quorumListenOnAllIPs", file, honoured, "`peer-address`"},
    {"reconfigEnabled", file, honoured, "`reconfig`; the default is `false`, which sets [`members-from-file`](ensembles.md#by-editing-the-files)"},

    // ---- ports, timeouts and limits
    {"clientPort clientPortAddress", file, honoured, "`client-port`, `client-address`; the default is all addresses"},
    {"secureClientPort secureClientPortAddress", file, honoured, "`secure-client-port`, `secure-client-address`"},
    {"client.portUnification", file_or_flag, honoured, "`client-port-tls`"},
    {"tickTime initLimit syncLimit", file, honoured, "`tick`, `init-timeout`, `sync-timeout`"},
    {"minSessionTimeout maxSessionTimeout", file, honoured, "`min-session-timeout`, `max-session-timeout`"},
    {"znode.container.checkIntervalMs", flag_or_file, honoured, "`container-check-interval`"},
    {"znode.container.maxNeverUsedIntervalMs", flag, honoured, "`unused-container-timeout`"},
    {"maxClientCnxns", file, honoured, "`max-client-connections`"},
    {"maxCnxns", file_or_flag, honoured, "`max-connections`"},
    {"globalOutstandingLimit request_throttle_max_requests", file_or_flag, honoured, "`max-outstanding`: the lower of the two"},
    {"snapCount snapSizeLimitInKb", file_or_flag, honoured, "`snapshot-distance`, `snapshot-distance-bytes`"},
    {"jute.maxbuffer", flag_or_file, honoured, "`max-request-size`; a value above 60 MiB is lowered to that"},
    {"enforceQuota", file_or_flag, honoured, "`enforce-quota`"},
    {"localSessionsEnabled localSessionsUpgradingEnabled", file, honoured,
     "`local-sessions`, `upgrade-local-sessions`; not on a standalone server"},
    {"readonlymode.enabled", flag_or_file, honoured, "`read-only-mode`"},

    // ---- monitoring
    {"4lw.commands.whitelist", file_or_flag, honoured, "`four-letter-words`, always with `srvr`"},
    {"admin.enableServer admin.serverPort admin.serverAddress", file_or_flag, honoured,
     "`http-port`, `http-address`. Without these keys, port 8080 listens on loopback, if it is free"},
    {"admin.commandURL", file_or_flag, honoured, "`http-commands-path`"},
    {"admin.snapshot.enabled admin.rateLimiterIntervalInMS", file_or_flag, honoured, "`http-snapshot`, `http-snapshot-interval`"},
    {"admin.forceHttps admin.portUnification", file_or_flag, honoured,
     "`http-tls`, `http-tls-required`, with the key store of `ssl.quorum.keyStore.location`"},
    {"metricsProvider.className metricsProvider.httpPort metricsProvider.httpHost", file, honoured,
     "`metrics-port`, `metrics-address`; Prometheus is the only provider"},
    {"metricsProvider.httpsPort metricsProvider.ssl.keyStore.location metricsProvider.ssl.keyStore.password "
     "metricsProvider.ssl.trustStore.location metricsProvider.ssl.trustStore.password metricsProvider.ssl.need.client.auth",
     file, honoured, "`secure-metrics-port`, `metrics-certificate`, `metrics-ca` and their passwords"},
    {"audit.enable", file_or_flag, honoured, "`audit`, to the server log"},

    // ---- authentication
    {"java.security.auth.login.config", flag, honoured, "`sasl-users`: the users of DIGEST-MD5, or the keytab for Kerberos"},
    {"java.security.krb5.conf", flag, honoured, "`kerberos-config`"},
    {"sasl.serverconfig", file_or_flag, honoured, "`sasl-section`"},
    {"security.auth_to_local kerberos.removeHostFromPrincipal kerberos.removeRealmFromPrincipal", file_or_flag, honoured,
     "`kerberos-auth-to-local`, `kerberos-remove-host`, `kerberos-remove-realm`"},
    {"authProvider authProvider.*", file_or_flag, honoured,
     "the providers of the schemes digest, ip, sasl, x509 and ensemble are built in; any other class is refused"},
    {"sessionRequireClientSASLAuth enforce.auth.enabled enforce.auth.schemes", file_or_flag, honoured,
     "`enforce-auth-schemes`; the first key overrides the other two"},
    {"allowSaslFailedClients", file_or_flag, honoured, "`sasl-allow-failed-clients`"},
    {"superUser superUser.*", file_or_flag, honoured, "`sasl-super-user`, `sasl-super-users`"},
    {"X509AuthenticationProvider.superUser", file_or_flag, honoured, "`x509-super-user`"},
    {"DigestAuthenticationProvider.superDigest DigestAuthenticationProvider.digestAlg DigestAuthenticationProvider.enabled",
     file_or_flag, honoured, "`super-digest`, `digest-algorithm`, `digest-auth`"},
    {"ensembleAuthName", file_or_flag, honoured, "`ensemble-auth-names`"},
    {"skipACL", file_or_flag, honoured, "`skip-acl`, if the value is `yes`"},
    {"quorum.auth.enableSasl quorum.auth.serverRequireSasl quorum.auth.server.saslLoginContext", file, honoured,
     "`peer-secret`, [derived from the JAAS file](security.md#a-secret), and `peer-secret-required`"},

    // ---- TLS
    {"ssl.keyStore.location ssl.keyStore.password ssl.keyStore.passwordPath", file_or_flag, honoured,
     "`tls-certificate`, `tls-key-password`, `tls-key-password-file`"},
    {"ssl.trustStore.location ssl.trustStore.password ssl.trustStore.passwordPath", file_or_flag, honoured,
     "`tls-ca`, `tls-ca-password`, `tls-ca-password-file`"},
    {"ssl.server.trustStore.location ssl.server.trustStore.password ssl.server.trustStore.passwordPath", file_or_flag,
     honoured, "`tls-ca`, `tls-ca-password`, `tls-ca-password-file`; they take precedence over `ssl.trustStore.*`"},
    {"ssl.clientAuth", file_or_flag, honoured, "`tls-client-certificates`; the default is `need`"},
    {"ssl.protocol ssl.enabledProtocols ssl.ciphersuites", file_or_flag, honoured, "`tls-protocols`, `tls-ciphers`"},
    {"sslQuorum", file_or_flag, honoured, "[TLS between nodes](security.md#peer-connections)"},
    {"portUnification", file, honoured, "the same, with `peer-tls-required = false`"},
    {"ssl.quorum.keyStore.location ssl.quorum.keyStore.password ssl.quorum.keyStore.passwordPath", file_or_flag, honoured,
     "`peer-tls-certificate`, `peer-tls-key-password`, `peer-tls-key-password-file`"},
    {"ssl.quorum.trustStore.location ssl.quorum.trustStore.password ssl.quorum.trustStore.passwordPath", file_or_flag,
     honoured, "`peer-tls-ca`, `peer-tls-ca-password`, `peer-tls-ca-password-file`"},
    {"ssl.quorum.protocol ssl.quorum.enabledProtocols ssl.quorum.ciphersuites", file_or_flag, honoured,
     "`peer-tls-protocols`, `peer-tls-ciphers`"},
    {"ssl.quorum.hostnameVerification", file_or_flag, honoured, "`peer-tls-verify-names`"},

    // ---- refused
    {"ssl.crl ssl.ocsp ssl.quorum.crl ssl.quorum.ocsp", file_or_flag, refused,
     "Troupe does not check whether a certificate was revoked, except against the lists in a file; remove the key, and name that file with `--set=tls-crl=FILE`"},
    {"ssl.clientHostnameVerification", file_or_flag, refused,
     "Troupe does not compare a client's certificate with its address; remove the key to run without that check"},
    {"ssl.context.supplier.class ssl.quorum.context.supplier.class", file_or_flag, refused,
     "Troupe cannot load Java classes; name a key store and a trust store instead", ""},
    {"ssl.authProvider", file_or_flag, refused,
     "Troupe cannot load Java classes; remove the key to use a certificate's subject as the identity", "x509"},
    {"admin.needClientAuth", file_or_flag, refused,
     "the HTTP port does not require client certificates; restrict it with `admin.serverAddress`, and remove the key"},
    {"SASLAuthenticationProvider.superPassword", file_or_flag, refused,
     "write the password as `user_super` in the JAAS file instead", ""},
    {"letAnySaslUserDoX", file_or_flag, refused, "an ACL of scheme sasl matches only the user that it names; remove the key", ""},
    {"oraclePath", file, refused, "Troupe has no quorum oracle; add a third voter, and remove the key", ""},

    // ---- without effect, and not reported
    {"ssl.keyStore.type ssl.trustStore.type ssl.quorum.keyStore.type ssl.quorum.trustStore.type "
     "ssl.server.trustStore.type ssl.quorum.server.trustStore.type ssl.quorum.client.keyStore.type", file_or_flag, implied,
     "the format of a key store is detected from its content"},
    {"client.certReload sslQuorumReloadCertFiles", file_or_flag, implied, "certificates are always reloaded when they change"},
    {"ssl.hostnameVerification ssl.client.keyStore.location ssl.client.keyStore.password ssl.client.keyStore.passwordPath "
     "ssl.client.keyStore.type", file_or_flag, implied, "only clients use it"},
    {"quorum.auth.learnerRequireSasl quorum.auth.learner.saslLoginContext quorum.auth.kerberos.servicePrincipal "
     "kerberos.canonicalizeHostNames quorum.cnxn.threads.size", file_or_flag, implied,
     "both ends of a peer connection prove the same `peer-secret`"},
    {"serverCnxnFactory clientCnxnSocket ssl.sslProvider watchManagerName electionAlg", file_or_flag, implied,
     "Troupe has one implementation"},
    {"tcpKeepAlive clientTcpKeepAlive", file_or_flag, implied, "dead connections are always detected"},
    {"syncEnabled observer.syncEnabled", file_or_flag, implied, "observers always write their transaction log"},
    {"metricsProvider.ssl.keyStore.type metricsProvider.ssl.trustStore.type", file, implied,
     "the content of a store shows its format"},
    {"metricsProvider.exportJvmInfo jvm.pause.* jmx.* log.* root.logger console.threshold", file_or_flag, implied,
     "there is no JVM"},
    {"version", file, implied, "the ensemble keeps the version of its membership itself"},

    // ---- without effect
    {"dataLogDir", file, no_effect,
     "the transaction log is in the folder `troupe/log` of `dataDir`; mount a dedicated disk there, or give `--log-dir` to `troupe migrate in`"},
    {"autopurge.snapRetainCount autopurge.purgeInterval", file, no_effect,
     "Troupe trims its transaction log by itself (`log-retain`) and keeps one checkpoint"},
    {"forceSync", file_or_flag, no_effect, "every write is on disk before it is acknowledged"},
    {"flushDelay maxWriteQueuePollTime maxBatchSize", file_or_flag, no_effect, "each sync takes all writes that are waiting"},
    {"fsync.warningthresholdms", file_or_flag, no_effect, "slow requests are logged (`slow-request`), and sync times are metrics"},
    {"preAllocSize txnLogSizeLimitInKb commitLogCount snapshotSizeFactor snapshot.compression.method snapshot.trust.empty "
     "serializeLastProcessedZxid.enabled jute.maxbuffer.extrasize", file_or_flag, no_effect,
     "it tunes ZooKeeper's file formats"},
    {"digest.enabled", file_or_flag, no_effect, "the nodes always compare checksums of their trees"},
    {"extendedTypesEnabled emulate353TTLNodes", file_or_flag, no_effect, "znodes with a TTL are always available"},
    {"znode.container.maxPerMinute", flag, no_effect, "each check deletes up to 5,000 znodes"},
    {"leaderServes", file_or_flag, no_effect, "the leader always serves clients"},
    {"observerMasterPort follower.skipLearnerRequestToNextProcessor", file_or_flag, no_effect,
     "observers always connect to the leader"},
    {"multiAddress.enabled multiAddress.reachabilityCheckEnabled multiAddress.reachabilityCheckTimeoutMs", file_or_flag,
     no_effect, "peers use the first address of each member"},
    {"cnxTimeout quorumCnxnTimeoutMs connectToLearnerMasterLimit electionPortBindRetry fastleader.minNotificationInterval "
     "fastleader.maxNotificationInterval leader.maxTimeToWaitForEpoch maxTimeToWaitForEpoch observer.reconnectDelayMs "
     "observer.election.DelayMs", file_or_flag, no_effect,
     "elections and peer connections have their own timers (`peer-timeout`, `election-finalize-wait`)"},
    {"leader.maxConcurrentSnapSyncs leader.maxConcurrentDiffSyncs maxConcurrentSnapSyncs maxConcurrentDiffSyncs "
     "leader.closeSocketAsync learner.closeSocketAsync learner.asyncSending", file_or_flag, no_effect,
     "peer connections never block, and each learner is sent its data in pieces"},
    {"nio.numSelectorThreads nio.numWorkerThreads commitProcessor.numWorkerThreads commitProcessor.maxReadBatchSize "
     "commitProcessor.maxCommitBatchSize forward_learner_requests_to_commit_processor_disabled enableEagerACLCheck",
     file_or_flag, no_effect, "it tunes ZooKeeper's threads; `io-threads` sets the number of Troupe's"},
    {"maxResponseCacheSize maxGetChildrenResponseCacheSize bitHashCacheSize watcherCleanThreadsNum watcherCleanThreshold "
     "watcherCleanIntervalInSeconds maxInProcessingDeadWatchers messageTracker.Enabled messageTracker.BufferSize",
     file_or_flag, no_effect, "it tunes a data structure that Troupe does not have"},
    {"connection_throttle_* connectionMaxTokens connectionTokenFillTime connectionTokenFillCount connectionFreezeTime "
     "connectionDropIncrease connectionDropDecrease connectionDecreaseRatio", file_or_flag, no_effect,
     "new connections are accepted in small batches, up to `max-connections` and `max-client-connections`"},
    {"clientPortListenBacklog", file, no_effect, "the backlog is 4,096"},
    {"request_throttle_stall_time request_throttle_drop_stale request_stale_latency_check request_stale_connection_check "
     "request_throttler.shutdownTimeout throttled_op_wait_time requestThrottleLimit requestThrottleStallTime "
     "requestThrottleDropStale requestStaleLatencyCheck requestStaleConnectionCheck throttledOpWaitTime "
     "netty.advancedFlowControl.enabled advancedFlowControlEnabled", file_or_flag, no_effect,
     "at `max-outstanding` the node stops reading from clients, and drops no request"},
    {"largeRequestMaxBytes largeRequestThreshold", file_or_flag, no_effect,
     "the bytes of all requests in progress are limited by `memory`"},
    {"multiRead.maxOps multiRead.maxResponseBytes", file_or_flag, no_effect,
     "a multiRead may have any number of operations, and its reply has [a fixed limit](clients.md#connection-limits)"},
    {"netty.server.outstandingHandshake.limit outstandingHandshake.limit netty.server.earlyDropSecureConnectionHandshakes "
     "ssl.handshakeDetectionTimeoutMillis ssl.quorum.handshakeDetectionTimeoutMillis", file_or_flag, no_effect,
     "TLS handshakes run on a separate thread, with their own limits on number and time"},
    {"ssl.quorum.clientAuth ssl.quorum.clientHostnameVerification", file_or_flag, no_effect,
     "both ends of a peer connection always present a certificate, and both follow `ssl.quorum.hostnameVerification`"},
    {"ssl.quorum.client.keyStore.location ssl.quorum.client.keyStore.password ssl.quorum.client.keyStore.passwordPath "
     "ssl.quorum.server.trustStore.location ssl.quorum.server.trustStore.password ssl.quorum.server.trustStore.passwordPath",
     file_or_flag, no_effect,
     "both ends of a peer connection use `ssl.quorum.keyStore` and `ssl.quorum.trustStore`; a node's certificate does not "
     "need the key usage clientAuth"},
    {"fips-mode", file_or_flag, no_effect, "OpenSSL's configuration decides which algorithms are allowed"},
    {"audit.impl.class", file_or_flag, no_effect, "the audit log goes to the server log, or to the file in `audit`"},
    {"admin.restore.enabled", file_or_flag, no_effect,
     "the admin command `restore` does not exist; [import the snapshot](backup.md#a-backup-as-one-file)"},
    {"IPAuthenticationProvider.usexforwardedfor", file_or_flag, no_effect, "the scheme `ip` uses the address of the connection"},
    {"admin.idleTimeout metricsProvider.numWorkerThreads metricsProvider.maxQueueSize metricsProvider.workerShutdownTimeoutMs",
     file_or_flag, no_effect, "the HTTP ports have fixed timeouts and threads"},
    {"admin.httpVersion", file_or_flag, no_effect, "the HTTP port speaks HTTP/1.1"},
    {"requireClientAuthScheme", file_or_flag, no_effect,
     "ZooKeeper ignores it too; `sessionRequireClientSASLAuth=true` rejects clients that have not logged in"},
    {"jaasLoginRenew", file_or_flag, no_effect, "a node needs no ticket of its own"},
};
// clang-format on

std::vector<std::string_view> names_of(const key_row& row) {
  std::vector<std::string_view> names;
  for (auto rest = row.names; !rest.empty();) {
    names.push_back(rest.substr(0, rest.find(' ')));
    rest.remove_prefix(std::min(names.back().size() + 1, rest.size()));
  }
  return names;
}

std::string table_line(const key_row& row) {
  std::string line;
  for (const auto name : names_of(row)) {
    line += line.empty() ? "| `" : ", `";
    line += (row.where == flag || row.where == flag_or_file ? "-D" : "") + std::string(name) + "`";
  }
  return line + " | " + std::string(row.note) + " |\n";
}

}  // namespace

std::span<const key_row> key_rows() { return all_rows; }

const key_row* find_row(std::string_view name) {
  for (const auto& row : all_rows) {
    for (const auto pattern : names_of(row))
      if (pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1)) : name == pattern)
        return &row;
  }
  return nullptr;
}

std::string key_tables() {
  std::string honoured_rows = "## Honoured keys\n\n| ZooKeeper | Troupe |\n|---|---|\n";
  std::string refused_rows = "\n## Refused keys\n\n| key | reason and remedy |\n|---|---|\n";
  std::string other_rows = "\n## Keys without effect\n\n| key | reason |\n|---|---|\n";
  for (const auto& row : key_rows())
    (row.what == honoured ? honoured_rows : row.what == refused ? refused_rows : other_rows) += table_line(row);
  return honoured_rows + refused_rows + other_rows;
}

}  // namespace troupe::zoo
