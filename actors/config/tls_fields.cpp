#include "actors/config/tls_fields.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "actors/config/configuration_value.hpp"

namespace troupe {
namespace {

using tls::demand;

constexpr std::array names_of_demands{std::pair{"none", demand::none}, std::pair{"want", demand::want},
                                      std::pair{"need", demand::need}};

configuration_field pem_file(const char* key, tls::settings node_config::*of, std::filesystem::path tls::settings::*to,
                             const char* meaning) {
  return {key, meaning,
          [of, to](const caf::config_value& v, node_config& c) -> std::optional<std::string> {
            const auto* name = caf::get_if<std::string>(&v);
            if (name == nullptr || name->empty()) return "the path of a PEM file, a string";
            c.*of.*to = *name;
            return {};
          },
          [of, to](const node_config& c) { return (c.*of.*to).empty() ? "" : quoted((c.*of.*to).string()); }};
}

std::optional<std::string> read_demand(const caf::config_value& v, node_config& c) {
  const auto* name = caf::get_if<std::string>(&v);
  const auto* found = std::find_if(names_of_demands.begin(), names_of_demands.end(),
                                   [&](const auto& one) { return name != nullptr && *name == one.first; });
  if (found == names_of_demands.end()) return "\"need\", \"want\" or \"none\"";
  c.tls.of_clients = found->second;
  return {};
}

std::string print_demand(const node_config& c) {
  if (!c.speaks_tls()) return {};
  const auto* found = std::find_if(names_of_demands.begin(), names_of_demands.end(),
                                   [&](const auto& one) { return one.second == c.tls.of_clients; });
  return quoted(found->first);
}

}  // namespace

std::vector<configuration_field> tls_fields() {
  constexpr auto of = &node_config::tls;
  return {
      pem_file("tls-certificate", of, &tls::settings::certificate,
               "of this node, with those between it and the authority"),
      pem_file("tls-key", of, &tls::settings::key, "of that certificate; default: the same file"),
      pem_file("tls-authorities", of, &tls::settings::authorities,
               "certificates of those who sign clients' certificates"),
      {"tls-client-certificates", "\"need\", \"want\" or \"none\"; default: need, if there are tls-authorities",
       read_demand, print_demand},
  };
}

std::vector<configuration_field> link_tls_fields() {
  constexpr auto of = &node_config::link_tls;
  return {
      pem_file("link-certificate", of, &tls::settings::certificate,
               "of this node, for TLS between nodes; default: they speak without"),
      pem_file("link-key", of, &tls::settings::key, "of that certificate; default: the same file"),
      pem_file("link-authorities", of, &tls::settings::authorities,
               "certificates of those who sign the nodes' certificates"),
      {"link-tls-required", "false: nodes without TLS are linked too, while they get certificates",
       [](const caf::config_value& v, node_config& c) -> std::optional<std::string> {
         const auto* b = caf::get_if<bool>(&v);
         if (b == nullptr) return "true or false";
         c.link_tls_required = *b;
         return {};
       },
       [](const node_config& c) { return c.link_tls_required ? "true" : "false"; }},
  };
}

void derive_tls(node_config& c, bool demand_is_set) {
  if (c.tls.key.empty()) c.tls.key = c.tls.certificate;
  if (!demand_is_set && !c.tls.authorities.empty()) c.tls.of_clients = demand::need;
  if (c.link_tls.key.empty()) c.link_tls.key = c.link_tls.certificate;
  c.link_tls.of_clients = demand::need;
}

std::vector<tls_complaint> wrong_with_tls(const node_config& c) {
  std::vector<tls_complaint> result;
  const bool asks_clients = c.secure_client_port != 0 || c.secure_actor_port != 0;
  const auto* port = c.secure_client_port != 0  ? "secure-client-port"
                     : c.secure_actor_port != 0 ? "secure-actor-port"
                                                : "http-tls";
  if (c.speaks_tls() && c.tls.certificate.empty())
    result.push_back({port, "'tls-certificate' is missing: '" + std::string(port) + "' needs one"});
  else if (asks_clients && c.tls.of_clients != demand::none && c.tls.authorities.empty())
    result.push_back({port,
                      "'tls-authorities' is missing: say who signs the certificates of clients, or set "
                      "tls-client-certificates = \"none\""});
  if (!c.link_tls.certificate.empty() && c.link_tls.authorities.empty())
    result.push_back({"link-certificate", "'link-authorities' is missing: say who signs the certificates of nodes"});
  if (c.link_tls.certificate.empty() && !c.link_tls.authorities.empty())
    result.push_back({"link-authorities", "'link-certificate' is missing: say which certificate this node shows"});
  return result;
}

}  // namespace troupe
