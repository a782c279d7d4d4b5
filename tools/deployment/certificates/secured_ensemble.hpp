#pragma once
/// What `troupe init` and `troupe up --secure` have in common: TLS on every port, client certificates as logins, and a locked root.

#include <filesystem>
#include <string>
#include <vector>

#include "tools/deployment/certificates/certificates.hpp"

namespace troupe::tools::deployment {

/// The names of the two clients. Each has the identity CN=NAME, and its certificate and key in NAME.pem.
inline const std::string administrator = "admin";
inline const std::string application = "app";

/// The lines of node.conf that depend on no address or port. They name the files of `write_certificates`.
std::vector<std::string> security_settings();

struct node_place {
  std::vector<std::string> names;  ///< the host names or addresses by which peers and clients reach the node
  std::filesystem::path directory;
};

/// Writes the CA and the certificates of both clients to `directory`, and node.pem and ca.pem to the directory of each
/// node. An existing CA and all existing private keys are kept.
void write_certificates(const std::filesystem::path& directory, const std::vector<node_place>&, int days,
                        usage of_clients);

/// The options with which a command logs in as the administrator.
std::string administrator_options(const std::filesystem::path& directory);

}  // namespace troupe::tools::deployment
