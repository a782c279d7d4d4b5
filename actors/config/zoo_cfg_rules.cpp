#include "actors/config/zoo_cfg_rules.hpp"

#include <algorithm>
#include <array>
#include <cctype>

namespace troupe {
namespace {

using verdict = zoo_cfg_rule::verdict;

enum class applies {
  always,
  unless_false,  ///< "false" asks for nothing
};

struct rule {
  std::string_view key;  ///< a '*' at its end stands for everything that begins so
  applies when;
  zoo_cfg_rule then;
};

constexpr std::string_view no_shared_port =
    "a port is for clients with TLS or for those without: remove it, and give each a port by clientPort and "
    "secureClientPort";
constexpr std::string_view own_secret = "nodes show each other a secret instead (link-secret): remove it";
constexpr std::string_view of_tls = "nothing that this file asks for needs it";
constexpr std::string_view of_link_tls =
    "of it, TLS between nodes has the two PEM files only, and needs sslQuorum=true or portUnification=true";
constexpr std::string_view own_http = "of it, Troupe's HTTP port has a port and an address only (http-port)";
constexpr std::string_view trims_itself = "Troupe removes by itself what it no longer needs (log-retain)";
constexpr std::string_view own_threads = "io-threads says how many threads serve clients";
constexpr std::string_view on_disk_first = "every write is on disk before it is acknowledged";

/// The first that fits holds.
constexpr std::array rules{
    rule{"client.portUnification", applies::unless_false, {verdict::refused, no_shared_port}},
    rule{"ssl.quorum.*", applies::always, {verdict::ignored, of_link_tls}},
    rule{"ssl.*", applies::always, {verdict::ignored, of_tls}},
    rule{"secureClientPortAddress", applies::always, {verdict::ignored, of_tls}},
    rule{"sslQuorumReloadCertFiles", applies::always, {verdict::silent, {}}},

    rule{"quorum.auth.enableSasl", applies::unless_false, {verdict::refused, own_secret}},
    rule{"quorum.auth.learnerRequireSasl", applies::unless_false, {verdict::refused, own_secret}},
    rule{"quorum.auth.serverRequireSasl", applies::unless_false, {verdict::refused, own_secret}},
    rule{"requireClientAuthScheme",
         applies::always,
         {verdict::refused, "say sessionRequireClientSASLAuth=true to let in only who has authenticated"}},
    rule{"authProvider.*",
         applies::always,
         {verdict::refused, "Troupe knows digest, sasl, x509, ip and world only: remove it"}},

    rule{"admin.*", applies::always, {verdict::ignored, own_http}},
    rule{"metricsProvider.exportJvmInfo", applies::always, {verdict::silent, {}}},
    rule{"metricsProvider.*", applies::always, {verdict::ignored, own_http}},
    rule{"autopurge.*", applies::always, {verdict::ignored, trims_itself}},
    rule{"nio.num*", applies::always, {verdict::ignored, own_threads}},
    rule{"forceSync", applies::always, {verdict::ignored, on_disk_first}},
    rule{"extendedTypesEnabled", applies::always, {verdict::ignored, "znodes with a time to live are always served"}},
    rule{"znode.container.*", applies::always, {verdict::ignored, "up to 5,000 go at each check"}},
    rule{"skipACL", applies::always, {verdict::ignored, "ACLs are always checked"}},
    rule{"leaderServes", applies::always, {verdict::ignored, "the leader serves clients too"}},
    rule{"reconfigEnabled", applies::unless_false, {verdict::ignored, "the super user may always do it"}},
    rule{"audit.impl.class", applies::always, {verdict::ignored, "the trail goes where the key audit says"}},
    rule{"standaloneEnabled", applies::always, {verdict::silent, {}}},  // in a file without server lines
    rule{"serverCnxnFactory", applies::always, {verdict::silent, {}}},
    rule{"electionAlg", applies::always, {verdict::silent, {}}},
    rule{"syncEnabled", applies::always, {verdict::silent, {}}},
    rule{"version", applies::always, {verdict::silent, {}}},  // of a dynamic file
};

/// Those that ask for something by "true" alone.
constexpr std::array switches{"audit.enable",
                              "enforce.auth.enabled",
                              "enforceQuota",
                              "localSessionsEnabled",
                              "localSessionsUpgradingEnabled",
                              "portUnification",
                              "quorumListenOnAllIPs",
                              "readonlymode.enabled",
                              "sessionRequireClientSASLAuth",
                              "ssl.crl",
                              "ssl.ocsp",
                              "ssl.quorum.crl",
                              "ssl.quorum.ocsp",
                              "sslQuorum"};

bool matches_pattern(std::string_view pattern, std::string_view key) {
  if (!pattern.ends_with('*')) return pattern == key;
  pattern.remove_suffix(1);
  return key.starts_with(pattern);
}

bool is_shipped_scheme(std::string_view key, std::string_view value) {
  return key.starts_with("authProvider.") &&
         (value.ends_with(".DigestAuthenticationProvider") || value.ends_with(".IPAuthenticationProvider") ||
          value.ends_with(".X509AuthenticationProvider") || value.ends_with(".SASLAuthenticationProvider"));
}

}  // namespace

bool is_switch(std::string_view key) { return std::find(switches.begin(), switches.end(), key) != switches.end(); }

std::string plain_value(std::string_view key, const std::string& value) {
  std::string small = value;
  std::transform(small.begin(), small.end(), small.begin(), [](unsigned char c) { return std::tolower(c); });
  const bool is_word = small == "true" || small == "false" || key == "peerType" || key == "ssl.clientAuth";
  return is_word ? small : value;
}

zoo_cfg_rule rule_for(std::string_view key, std::string_view value) {
  if (is_shipped_scheme(key, value)) return {verdict::silent, {}};
  for (const auto& one : rules) {
    if (!matches_pattern(one.key, key)) continue;
    if (one.when == applies::unless_false && value == "false") return {verdict::silent, {}};
    return one.then;
  }
  return {verdict::ignored, "Troupe has no such setting"};
}

}  // namespace troupe
