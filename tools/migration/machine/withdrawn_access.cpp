#include "tools/migration/machine/withdrawn_access.hpp"

#include <openssl/x509.h>

#include <algorithm>
#include <format>
#include <stdexcept>

#include "base/net/tls/distinguished_name.hpp"
#include "base/net/tls/key_store.hpp"
#include "base/printable.hpp"
#include "base/secret_file.hpp"
#include "server/config/credentials.hpp"
#include "server/config/key.hpp"
#include "tools/migration/plan/demanded_access.hpp"

namespace troupe::migration {

namespace {

bool asks_for_client_certificates(const node_config& config) {
  return config.has_tls_for_clients() && config.tls.of_clients != tls::demand::none;
}

std::vector<tls::certificate_ptr> cas_of_clients(const tls::settings& port) {
  const auto& password_file = port.authorities_password_file;
  const auto password =
      password_file.empty() ? port.authorities_password : password_text(read_secret_file(password_file));
  return tls::parse_key_store(read_secret_file(port.authorities), password, tls::store_part::certificates).trusted;
}

void add_dropped_cas(const node_config& node, const node_config& zookeeper, std::vector<std::string>& out) {
  if (!asks_for_client_certificates(node) || !asks_for_client_certificates(zookeeper)) return;
  if (node.tls.authorities == zookeeper.tls.authorities) return;
  const auto trusted = cas_of_clients(node.tls);
  for (const auto& ca : cas_of_clients(zookeeper.tls)) {
    if (std::ranges::any_of(trusted, [&](const auto& one) { return X509_cmp(one.get(), ca.get()) == 0; })) continue;
    out.push_back("another CA than " + printable(tls::distinguished_name(*X509_get_subject_name(ca.get()))));
  }
}

void add_removed_users(const node_config& node, const node_config& zookeeper, std::vector<std::string>& out) {
  if (node.sasl_users == zookeeper.sasl_users && node.sasl_section == zookeeper.sasl_section) return;
  const auto users = sasl_credentials_of(node).users;
  for (const auto& [user, password] : sasl_credentials_of(zookeeper).users) {
    const auto found = users.find(user);
    if (found == users.end())
      out.push_back("another login than that of the removed user " + printable(user));
    else if (found->second != password)
      out.push_back("the new password of the user " + printable(user));
  }
}

}  // namespace

std::vector<std::string> withdrawn_access(const node_config& node, const node_config& zookeeper) {
  std::vector<std::string> withdrawn;
  if (!node.tls.revocation_lists.empty() && asks_for_client_certificates(zookeeper))
    withdrawn.emplace_back(unrevoked_certificate);
  for (const auto& row : keys::node_keys()) {
    if (row.access == keys::access_role::superuser && keys::narrows_access(row, row.print(zookeeper), row.print(node)))
      withdrawn.push_back("another superuser than the former one of " + row.name);
  }
  try {
    add_removed_users(node, zookeeper, withdrawn);
    add_dropped_cas(node, zookeeper, withdrawn);
  } catch (const std::runtime_error& error) {
    withdrawn.push_back(std::format("logins that cannot be compared with ZooKeeper's ({})", error.what()));
  }
  return withdrawn;
}

}  // namespace troupe::migration
