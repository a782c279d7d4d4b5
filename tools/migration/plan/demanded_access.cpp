#include "tools/migration/plan/demanded_access.hpp"

#include "server/config/door_table.hpp"

namespace troupe::migration {

std::vector<std::string> dropped_demands(const node_config& former, const node_config& next) {
  return doors::dropped_demands(demands_of(former), demands_of(next));
}

std::vector<std::string> demanded_logins(const node_config& config) {
  auto demanded = doors::dropped_demands(demands_of(config), {});
  if (!config.tls.revocation_lists.empty()) demanded.emplace_back(unrevoked_certificate);
  return demanded;
}

bool has_open_peers(const node_config& config) {
  const bool demands_secret = !config.link_secret.empty() && config.link_secret_required;
  const bool demands_tls = !config.link_tls.certificate.empty() && config.link_tls_required;
  return !config.members.empty() && !demands_secret && !demands_tls;
}

}  // namespace troupe::migration
