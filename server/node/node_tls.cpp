#include "server/node/node_tls.hpp"

#include <ctime>
#include <tuple>
#include <utility>

#include "actors/gateway/gateway.hpp"
#include "base/net/tls/trust.hpp"
#include "base/printable.hpp"
#include "server/config/credentials.hpp"

namespace troupe {
namespace {

/// Of several CAs that expire soon, the report has a used one, and among those the first to expire.
void add_other_ca(const tls::other_ca& ca, std::int64_t now_s, status::tls_report& to) {
  if (now_s < ca.expires.warning_from_s) return;
  const bool was_used = ca.was_used();
  const bool is_more_urgent =
      std::tuple(!was_used, ca.expires.at_s) < std::tuple(!to.other_ca_was_used, to.other_ca_expires_s);
  if (!to.other_ca.empty() && !is_more_urgent) return;
  to.other_ca = printable(ca.expires.what);
  to.other_ca_expires_s = ca.expires.at_s;
  to.other_ca_was_used = was_used;
}

status::tls_report report_files(const tls::certificate_keeper::list& all, const tls::live_revocations& revoked,
                                const tls::expiry& first_to_expire, const tls::expiry& first_to_warn) {
  const auto now_s = std::time(nullptr);
  status::tls_report report;
  const auto& warned = first_to_expire.at_s <= now_s ? first_to_expire : first_to_warn;
  if (warned.is_ca) report.needed_ca = printable(warned.what);
  for (const auto& one : all) {
    const auto context = one->context();
    for (const auto& ca : tls::trust_of(*context).other_cas) add_other_ca(ca, now_s, report);
  }
  const auto lists = revoked.state();
  report.crl_file = lists.file.string();
  report.crl_problem = lists.problem;
  report.crl_next_update_s = revoked.current()->next_update_s();
  return report;
}

}  // namespace

node_tls::node_tls(const node_config& c, node_stats& stats, audit::trail* audit,
                   std::shared_ptr<tls::live_revocations> lists)
    : config_(c), stats_(stats), audit_(audit), revoked_(std::move(lists)) {
  auto of_ports = c.tls;
  of_ports.ticket_secret = link_secret_of(c);
  const auto make = [&](const char* whose, const tls::settings& files, tls::other_end who) {
    return all_.emplace_back(std::make_shared<tls::live_certificates>(whose, files, who, revoked_));
  };
  if (c.has_tls_for_clients()) of_clients_ = make("TLS for clients", of_ports, tls::other_end::client);
  if (c.peer_address && !c.link_tls.certificate.empty())
    of_links_ = make("TLS between nodes", c.link_tls, tls::other_end::node);
  if (c.http_port != 0 && c.http_tls) of_http_ = make("TLS for HTTP", c.http_tls_settings(), tls::other_end::http);
  if (c.secure_metrics_port != 0) of_metrics_ = make("TLS for metrics", c.metrics_tls, tls::other_end::client);
  if (!all_.empty()) revoked_->read(c.tls.revocation_lists, tls::authorities_of(all_));
  keeper_ = std::make_unique<tls::certificate_keeper>(
      all_, revoked_, [this, &stats](const tls::expiry& first_to_expire, const tls::expiry& first_to_warn) {
        stats.tls.set_files(report_files(all_, *revoked_, first_to_expire, first_to_warn));
        stats.certificate_warning_from_s = first_to_warn.warning_from_s;
        stats.warned_certificate_expires_s = first_to_warn.at_s;
        stats.certificate_ends_s = first_to_expire.at_s;
      });
}

void node_tls::add_hooks(reloader& reload) const {
  if (of_clients_) {
    const auto apply = [certificates = of_clients_](const node_config& fresh) { certificates->reload(fresh.tls); };
    reload.add("TLS for clients", apply);
  }
  if (of_http_) {
    const auto apply = [certificates = of_http_, console = config_.has_console()](node_config fresh) {
      fresh.console = console;  // changes only with a restart
      certificates->reload(fresh.http_tls_settings());
    };
    reload.add("TLS for HTTP", apply);
  }
  if (of_metrics_) {
    const auto apply = [certificates = of_metrics_](const node_config& fresh) {
      certificates->reload(fresh.metrics_tls);
    };
    reload.add("TLS for metrics", apply);
  }
  if (of_links_) {
    const auto apply = [certificates = of_links_](const node_config& fresh) { certificates->reload(fresh.link_tls); };
    reload.add("TLS between nodes", apply);
  }
  if (all_.empty()) return;
  // This hook comes last, because the lists are verified with the CAs that the others have loaded.
  const auto read_lists = [revoked = revoked_, all = all_](const node_config& fresh) {
    revoked->read(fresh.tls.revocation_lists, tls::authorities_of(all));
  };
  reload.add("the revocation lists", read_lists);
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
