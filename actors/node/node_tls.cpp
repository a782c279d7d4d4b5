#include "actors/node/node_tls.hpp"

#include <utility>

#include "actors/config/credentials.hpp"
#include "actors/gateway/gateway.hpp"

namespace troupe {

node_tls::node_tls(const node_config& c, node_stats& stats, audit::trail* audit)
    : config_(c), stats_(stats), audit_(audit) {
  auto of_ports = c.tls;
  of_ports.ticket_secret = link_secret_of(c);
  tls::certificate_keeper::list all;
  const auto make = [&](const char* whose, const tls::settings& files, tls::other_end who) {
    return all.emplace_back(std::make_shared<tls::live_certificates>(whose, files, who));
  };
  if (c.has_tls_for_clients()) of_clients_ = make("TLS for clients", of_ports, tls::other_end::client);
  if (c.peer_address && !c.link_tls.certificate.empty())
    of_links_ = make("TLS between nodes", c.link_tls, tls::other_end::node);
  if (c.http_port != 0 && c.http_tls) of_http_ = make("TLS for HTTP", c.http_tls_settings(), tls::other_end::http);
  if (c.secure_metrics_port != 0) of_metrics_ = make("TLS for metrics", c.metrics_tls, tls::other_end::client);
  keeper_ = std::make_unique<tls::certificate_keeper>(
      std::move(all), [&stats](const tls::expiry& first_to_expire, const tls::expiry& first_to_warn) {
        stats.certificate_warning_from_s = first_to_warn.warning_from_s;
        stats.warned_certificate_expires_s = first_to_warn.at_s;
        stats.certificate_ends_s = first_to_expire.at_s;
      });
}

void node_tls::add_hooks(reloader& reload) const {
  std::vector<std::string> keys{"tls-certificate", "tls-key",         "tls-key-password",     "tls-key-password-file",
                                "tls-ca",          "tls-ca-password", "tls-ca-password-file", "tls-client-certificates",
                                "tls-protocols",   "tls-ciphers"};
  if (of_clients_) {
    const auto apply = [certificates = of_clients_](const node_config& fresh) { certificates->reload(fresh.tls); };
    reload.add("TLS for clients", apply, keys);
  }
  if (of_http_) {
    const auto apply = [certificates = of_http_, console = config_.has_console()](node_config fresh) {
      fresh.console = console;  // changes only with a restart
      certificates->reload(fresh.http_tls_settings());
    };
    keys.insert(keys.end(), {"http-certificate", "http-key", "http-key-password", "http-key-password-file"});
    reload.add("TLS for HTTP", apply, keys);
  }
  if (of_metrics_) {
    const auto apply = [certificates = of_metrics_](const node_config& fresh) {
      certificates->reload(fresh.metrics_tls);
    };
    reload.add("TLS for metrics", apply,
               {"metrics-certificate", "metrics-key-password", "metrics-ca", "metrics-ca-password"});
  }
  if (of_links_) {
    const auto apply = [certificates = of_links_](const node_config& fresh) { certificates->reload(fresh.link_tls); };
    reload.add(
        "TLS between nodes", apply,
        {"peer-tls-certificate", "peer-tls-key", "peer-tls-key-password", "peer-tls-key-password-file", "peer-tls-ca",
         "peer-tls-ca-password", "peer-tls-ca-password-file", "peer-tls-protocols", "peer-tls-ciphers"});
  }
}

void node_tls::serve(caf::actor_system& system, node_ports& ports, const gateway_inbox& of_clients,
                     const gateway_inbox& of_actors) {
  if (ports.secure_clients.fd) clients_ = open(system, ports.secure_clients, "secure client port", of_clients);
  if (ports.secure_actors.fd) actors_ = open(system, ports.secure_actors, "secure actor port", of_actors);
  io::listener none;  // the gateway keeps the client port, which a reconfiguration may move
  if (config_.client_port_tls) shared_ = open(system, none, "client port", of_clients);
}

std::unique_ptr<tls::tls_port> node_tls::open(caf::actor_system& system, io::listener& at, const char* name,
                                              const gateway_inbox& gateway) {
  tls::tls_port::surroundings around;
  around.name = name;
  around.take = [to = gateway](tls::shaken client, io::peer_name from, std::string certificate) {
    to.send(gateway::adopted{.fd = std::move(client.fd),
                             .peer = std::move(from),
                             .certificate = std::move(certificate),
                             .secured = std::move(client.secured)});
  };
  around.refused = [this](const io::peer_name& from, const std::string& why) {
    ++stats_.handshakes_refused;
    if (!audit_) return;
    const auto who = std::make_shared<const tree::credentials>(tree::credentials{{"ip", from.address}});
    audit_->add({{.operation = "handshake", .who = who, .why = why}});
  };
  return std::make_unique<tls::tls_port>(system, std::move(at), of_clients_, std::move(around));
}

}  // namespace troupe
