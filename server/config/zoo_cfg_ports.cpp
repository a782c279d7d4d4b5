/// The ports for clients and for HTTP, and TLS at all ports.

#include <algorithm>

#include "base/text.hpp"
#include "server/config/zoo_cfg_translation.hpp"

namespace troupe::zoo {
namespace {

const std::string all_addresses = "0.0.0.0";
constexpr std::int64_t default_admin_port = 8080;
constexpr std::int64_t default_metrics_port = 7000;
constexpr std::int64_t no_metrics_port = -1;

// In the next three, `theirs` is a prefix such as "ssl." or "ssl.quorum.", and `ours` is "tls-", "peer-tls-" or "http-".

/// False if no key store is named.
bool translate_key_store(translation& to, const std::string& theirs, const std::string& ours) {
  to.copy_path(theirs + "keyStore.location", ours + "certificate");
  to.copy_text(theirs + "keyStore.password", ours + "key-password");
  to.copy_path(theirs + "keyStore.passwordPath", ours + "key-password-file");
  return !to.text(theirs + "keyStore.location").empty() || to.is_overridden(ours + "certificate");
}

bool translate_trust_store(translation& to, const std::string& theirs, const std::string& ours) {
  to.copy_path(theirs + "trustStore.location", ours + "ca");
  to.copy_text(theirs + "trustStore.password", ours + "ca-password");
  to.copy_path(theirs + "trustStore.passwordPath", ours + "ca-password-file");
  return !to.text(theirs + "trustStore.location").empty() || to.is_overridden(ours + "ca");
}

void translate_negotiation(translation& to, const std::string& theirs, const std::string& ours) {
  const auto highest = to.text(theirs + "protocol");
  const auto enabled_key = theirs + "enabledProtocols";
  auto protocols = split_list(to.text(enabled_key, highest == "TLSv1.2" ? highest : ""));
  const auto is_obsolete = [](const std::string& name) {
    return name == "TLSv1" || name == "TLSv1.1" || name.starts_with("SSLv");
  };
  // Java disables the older versions too. A list of nothing else is left for the key's own check to refuse.
  if (!std::all_of(protocols.begin(), protocols.end(), is_obsolete)) std::erase_if(protocols, is_obsolete);
  if (!protocols.empty()) to.set_list(ours + "protocols", protocols, enabled_key);
  const auto ciphers = split_list(to.text(theirs + "ciphersuites"));
  if (!ciphers.empty()) to.set_list(ours + "ciphers", ciphers, theirs + "ciphersuites");
}

void translate_plain_port(translation& to, const ensemble_facts& self) {
  const auto* given = to.find("clientPort");
  const auto port = to.number("clientPort");
  if (port && self.client_port != 0 && *port != self.client_port)
    to.refuse(*given, "conflicts with this node's server line, which has the port " + std::to_string(self.client_port) +
                          ": remove one of them");
  if (given == nullptr && self.client_port == 0 && self.secure_client_port == 0 &&
      to.find("secureClientPort") == nullptr)
    to.errors.push_back(to.file().string() + ": clientPort is missing: add a line such as clientPort=2181");
  to.set_number("client-port", port.value_or(self.client_port), "clientPort");
  to.set_text("client-address", to.text("clientPortAddress", self.client_host.value_or(all_addresses)),
              "clientPortAddress");
}

void translate_client_tls(translation& to, const ensemble_facts& self) {
  auto port = to.number("secureClientPort");
  const auto* given = to.find("secureClientPort");
  if (self.secure_client_port != 0) {
    if (port && *port != self.secure_client_port)
      to.refuse(*given, "conflicts with this node's server line, which has the TLS port " +
                            std::to_string(self.secure_client_port) + ": remove one of them");
    port = self.secure_client_port;
    given = self.server_line;
  }
  const bool shares_port = to.is_true("client.portUnification");
  if (!port && !shares_port) return;
  const auto& asked_by = port ? *given : *to.find("client.portUnification");
  if (!translate_key_store(to, "ssl.", "tls-")) {
    const std::string missing = "ssl.keyStore.location is missing: name the store with the node's certificate and key";
    return port ? to.refuse(asked_by, missing) : to.ignore(asked_by, missing);
  }
  if (shares_port) to.set_flag("client-port-tls", true, "client.portUnification");
  if (port) {
    to.set_number("secure-client-port", *port, given->key);
    to.set_text("secure-client-address",
                to.text("secureClientPortAddress", self.secure_client_host.value_or(all_addresses)),
                "secureClientPortAddress");
  }
  const auto demand = lower_case(to.text("ssl.clientAuth", "need"));
  // A node refuses an explicit "need" without a TLS port. With a CA, that value is the default.
  const bool is_closed = !shares_port && to.overridden_number("secure-client-port").value_or(*port) == 0;
  if (!is_closed || demand != "need") to.set_text("tls-client-certificates", demand, "ssl.clientAuth");
  const bool has_server_store = !to.text("ssl.server.trustStore.location").empty();
  // If ssl.server.trustStore is set, only ZooKeeper's clients use ssl.trustStore. So its password does not apply either.
  const std::string unused_store = has_server_store ? "ssl." : "ssl.server.";
  for (const auto* part : {"location", "password", "passwordPath"}) to.find(unused_store + "trustStore." + part);
  if (!translate_trust_store(to, has_server_store ? "ssl.server." : "ssl.", "tls-") && demand != "none")
    to.refuse(asked_by,
              "ssl.trustStore.location is missing: name the store with the CA of the clients' certificates, or set "
              "ssl.clientAuth=none");
  translate_negotiation(to, "ssl.", "tls-");
}

void translate_peer_tls(translation& to) {
  const bool is_required = to.is_true("sslQuorum");
  const bool shares_port = to.is_true("portUnification");
  if (!is_required && !shares_port) return;
  const auto& asked_by = *to.find(is_required ? "sslQuorum" : "portUnification");
  if (!translate_key_store(to, "ssl.quorum.", "peer-tls-"))
    to.refuse(asked_by, "ssl.quorum.keyStore.location is missing: name the store with the node's certificate and key");
  if (!translate_trust_store(to, "ssl.quorum.", "peer-tls-"))
    to.refuse(asked_by, "ssl.quorum.trustStore.location is missing: name the store with the CA of the nodes");
  if (shares_port) to.set_flag("peer-tls-required", false, "portUnification");
  to.copy_flag("ssl.quorum.hostnameVerification", "peer-tls-verify-names");
  translate_negotiation(to, "ssl.quorum.", "peer-tls-");
}

/// An empty value, as from an unset variable, must not open the port to all addresses.
std::string http_address_of(translation& to, const std::string& key, const std::string& fallback) {
  if (const auto* given = to.find(key); given != nullptr && given->value.empty())
    to.refuse(*given, "the value is missing: add it, or remove the line");
  return to.text(key, fallback);
}

/// False if there is no such port.
bool translate_secure_metrics_port(translation& to) {
  const std::string key = "metricsProvider.httpsPort";
  const auto port = to.number(key);
  if (!port || *port == no_metrics_port) return false;
  to.set_number("secure-metrics-port", *port, key);
  if (to.text("metricsProvider.ssl.keyStore.location").empty() && !to.is_overridden("metrics-certificate"))
    to.refuse(*to.find(key),
              "metricsProvider.ssl.keyStore.location is missing: name the store with the port's certificate and key");
  to.copy_path("metricsProvider.ssl.keyStore.location", "metrics-certificate");
  to.copy_text("metricsProvider.ssl.keyStore.password", "metrics-key-password");
  const bool has_trust_store =
      !to.peek("metricsProvider.ssl.trustStore.location").empty() || to.is_overridden("metrics-ca");
  const std::string needs_certificate = "metricsProvider.ssl.need.client.auth";
  if (!to.is_true(needs_certificate, true)) return true;
  if (!has_trust_store)
    to.refuse(*to.find(key),
              "metricsProvider.ssl.trustStore.location is missing: name the store with the callers' CA, or set " +
                  needs_certificate + "=false");
  to.copy_path("metricsProvider.ssl.trustStore.location", "metrics-ca");
  to.copy_text("metricsProvider.ssl.trustStore.password", "metrics-ca-password");
  return true;
}

/// Returns the port without TLS; 0 if there is none.
std::int64_t translate_metrics_port(translation& to) {
  const auto* provider = to.find("metricsProvider.className");
  const bool is_prometheus = provider != nullptr && provider->value.ends_with(".PrometheusMetricsProvider");
  if (provider != nullptr && !is_prometheus && !provider->value.ends_with(".DefaultMetricsProvider"))
    to.ignore(*provider, "Troupe cannot load Java classes; it serves its metrics to Prometheus");
  const bool has_tls = translate_secure_metrics_port(to);
  auto port = to.number("metricsProvider.httpPort").value_or(is_prometheus && !has_tls ? default_metrics_port : 0);
  if (port == no_metrics_port) port = 0;
  if (port == 0 && !has_tls) return 0;
  to.set_number("metrics-port", port, "metricsProvider.httpPort");
  // Left unset, it follows the http-address of --set.
  const auto host =
      http_address_of(to, "metricsProvider.httpHost", to.is_overridden("http-address") ? "" : all_addresses);
  if (!host.empty()) to.set_text("metrics-address", host, "metricsProvider.httpHost");
  return port;
}

/// As in ZooKeeper 3.10, other machines reach the admin port only if ZooKeeper's keys ask for that port.
std::string default_admin_address(translation& to, bool serves_metrics) {
  if (to.find("admin.serverPort") != nullptr) return all_addresses;
  if (serves_metrics) return to.text("metricsProvider.httpHost", all_addresses);
  const bool is_troupes = to.is_overridden("http-port") || to.is_overridden("console");
  return to.find("admin.enableServer") != nullptr && !is_troupes ? all_addresses : "127.0.0.1";
}

void translate_http_ports(translation& to) {
  const auto metrics_port = translate_metrics_port(to);
  // ZooKeeper's admin server shows no data, so an address that hardens that server must not turn the console on.
  to.set_flag("console", false, "");
  if (!to.is_true("admin.enableServer", true)) return;
  const auto given = to.number("admin.serverPort");
  const auto port = given.value_or(default_admin_port);
  const bool serves_metrics = to.overridden_number("http-port").value_or(port) == metrics_port;
  const bool is_asked_for = given || to.find("admin.enableServer") != nullptr || to.is_overridden("http-port");
  if (serves_metrics && !is_asked_for) return;  // The port serves only the metrics.
  if (serves_metrics) to.set_number("metrics-port", 0, "");
  to.set_number("http-port", port, "admin.serverPort");
  to.set_text(
      "http-address",
      http_address_of(to, "admin.serverAddress", default_admin_address(to, serves_metrics && metrics_port != 0)),
      "admin.serverAddress");
  // Several servers on one machine often leave this port at its default, and only one of them gets it.
  if (!given && !serves_metrics && !to.is_overridden("http-port")) to.set_flag("http-port-required", false, "");
  to.copy_text("admin.commandURL", "http-commands-path");
  to.copy_flag("admin.snapshot.enabled", "http-snapshot");
  if (const auto interval_ms = to.number("admin.rateLimiterIntervalInMS"))
    to.set_ms("http-snapshot-interval", *interval_ms, "admin.rateLimiterIntervalInMS");
  const bool only_tls = to.is_true("admin.forceHttps");
  if (!to.is_true("admin.portUnification") && !only_tls) return;
  const auto& asked_by = *to.find(only_tls ? "admin.forceHttps" : "admin.portUnification");
  to.set_flag("http-tls", true, asked_by.key);
  to.set_flag("http-tls-required", only_tls, asked_by.key);
  if (!translate_key_store(to, "ssl.quorum.", "http-"))
    to.refuse(asked_by, "ssl.quorum.keyStore.location is missing: the admin port presents that store's certificate");
}

}  // namespace

void translate_ports(translation& to, const ensemble_facts& self) {
  translate_plain_port(to, self);
  translate_client_tls(to, self);
  translate_peer_tls(to);
  translate_http_ports(to);
}

}  // namespace troupe::zoo
