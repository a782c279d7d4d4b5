#pragma once
/// The options that name a running ensemble and log in to it. Every command that talks to an ensemble takes all of them.

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "actors/zkclient/client.hpp"
#include "tools/commands/common/node_source.hpp"

namespace troupe::tools {

struct ensemble_options {
  std::string servers;              ///< --server; overrides the addresses that the next two give
  std::filesystem::path directory;  ///< --dir, of `troupe up`
  node_source node;                 ///< --config-file or --zoo-cfg

  std::vector<std::string> digests;  ///< --auth, each USER:PASSWORD
  std::string sasl;                  ///< USER:PASSWORD
  std::string kerberos_service;      ///< empty: no Kerberos
  std::filesystem::path jaas;
  zkclient::client_options::tls_files tls;

  /// This object must outlive the parsing.
  void add_to(CLI::App& command);

  bool is_named() const { return !servers.empty() || !directory.empty() || !node.empty(); }

  bool wants_tls() const { return !tls.authorities.empty() || !tls.certificate.empty(); }

  /// Addresses, logins and TLS files. A configuration with a peer-secret also makes the client a superuser.
  /// Throws usage_error, also if no ensemble is named.
  zkclient::client_options connection() const;
};

/// For client ports. Throws usage_error.
void require_ca_for_certificate(const zkclient::client_options::tls_files&);

}  // namespace troupe::tools
