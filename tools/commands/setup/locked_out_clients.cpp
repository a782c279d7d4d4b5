#include "tools/commands/setup/locked_out_clients.hpp"

#include <openssl/x509.h>

#include <set>

#include "base/net/tls/distinguished_name.hpp"
#include "base/net/tls/key_store.hpp"
#include "server/config/service_paths.hpp"
#include "server/node/local_status.hpp"
#include "tools/commands/node/process.hpp"
#include "tools/commands/setup/files.hpp"
#include "tools/commands/setup/machine_files.hpp"

namespace troupe::tools::setup {

namespace {

std::set<std::string> ca_names_in(const std::filesystem::path& folder) try {
  const auto store = tls::parse_key_store(content_if_present(folder / "ca.pem"), "", tls::store_part::certificates);
  std::set<std::string> names;
  for (const auto& ca : store.trusted) names.insert(tls::distinguished_name(*X509_get_subject_name(ca.get())));
  return names;
} catch (const std::runtime_error&) {
  return {};  // The ensemble has no CA, or the restart check reports the file.
}

}  // namespace

void describe_locked_out_clients(const std::filesystem::path& staged, deployment::machine_report& report) {
  auto dropped = ca_names_in(service_paths::configuration_dir);
  for (const auto& name : ca_names_in(staged)) dropped.erase(name);
  if (dropped.empty()) return;
  node_actor_config caf;
  const auto data_dir = load_as_installed(service_paths::configuration_dir, caf).config.data_dir;
  const auto clients = actors::read_local_clients(read_pid(data_dir / "lock"));
  if (!clients) {
    report.warnings.emplace_back("the node does not report which of its clients have a certificate of the dropped CA");
    return;
  }
  for (const auto& [issuer, identities] : *clients) {
    if (!dropped.contains(issuer)) continue;
    for (const auto& [identity, connections] : identities) report.locked_out_clients[identity] += connections;
  }
}

}  // namespace troupe::tools::setup
