#include "actors/node/node_tls.hpp"

#include <caf/send.hpp>
#include <utility>

#include "actors/gateway/gateway.hpp"
#include "actors/http/server.hpp"
#include "actors/peer/secret.hpp"

namespace troupe {

node_tls::node_tls(actors::node_context& ctx) : ctx_(ctx) {
  const auto& c = ctx.config;
  auto of_ports = c.tls;
  if (!c.link_secret.empty()) of_ports.ticket_secret = peer::read_secret(c.link_secret);
  tls::certificate_keeper::list all;
  const auto make = [&](const char* whose, const tls::settings& files, tls::other_end who) {
    return all.emplace_back(std::make_shared<tls::live_certificates>(whose, files, who));
  };
  if (c.secure_client_port != 0 || c.secure_actor_port != 0)
    of_clients_ = make("TLS for clients", of_ports, tls::other_end::client);
  if (c.peer_address && !c.link_tls.certificate.empty())
    of_links_ = make("TLS between nodes", c.link_tls, tls::other_end::node);
  if (c.http_port != 0 && c.http_tls) {
    auto files = of_ports;
    // Prometheus and probes have no certificate. Whoever uses the console may sign in with one.
    const bool signs_in = http::has_console(c) && files.of_clients != tls::demand::none && !files.authorities.empty();
    files.of_clients = signs_in ? tls::demand::want : tls::demand::none;
    of_http_ = make("TLS for HTTP", files, tls::other_end::client);
  }
  keeper_ = std::make_unique<tls::certificate_keeper>(
      std::move(all), [&stats = ctx.stats](std::int64_t first_end_s) { stats.certificate_ends_s = first_end_s; });
}

void node_tls::serve(caf::actor_system& system, node_ports& ports) {
  if (ports.secure_clients.fd) clients_ = open(system, ports.secure_clients, "secure client port", ctx_.gateway);
  if (ports.secure_actors.fd) actors_ = open(system, ports.secure_actors, "secure actor port", ctx_.actor_gateway);
}

std::unique_ptr<tls::tls_port> node_tls::open(caf::actor_system& system, io::listener& at, const char* name,
                                              const caf::actor& gateway) {
  tls::tls_port::surroundings around;
  around.name = name;
  around.take = [to = gateway](tls::shaken client, io::peer_name from, std::string certificate) {
    caf::anon_send(to, box(gateway::adopted{.fd = std::move(client.fd),
                                            .peer = std::move(from),
                                            .certificate = std::move(certificate),
                                            .secured = std::move(client.secured)}));
  };
  around.refused = [&ctx = ctx_](const io::peer_name& from, const std::string& why) {
    ++ctx.stats.handshakes_refused;
    if (!ctx.audit) return;
    const auto who = std::make_shared<const tree::credentials>(tree::credentials{{"ip", from.address}});
    ctx.audit->add({{.operation = "handshake", .who = who, .why = why}});
  };
  return std::make_unique<tls::tls_port>(system, std::move(at), of_clients_, std::move(around));
}

}  // namespace troupe
