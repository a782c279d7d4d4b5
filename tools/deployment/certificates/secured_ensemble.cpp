#include "tools/deployment/certificates/secured_ensemble.hpp"

#include "cluster/status/commands.hpp"
#include "tools/deployment/certificates/certificates.hpp"
#include "tools/deployment/files.hpp"

namespace troupe::tools::deployment {

std::vector<std::string> security_settings() {
  return {
      "client-port = 0",
      R"(tls-certificate = "node.pem")",
      R"(tls-ca = "ca.pem")",
      R"(peer-tls-certificate = "node.pem")",
      R"(peer-tls-ca = "ca.pem")",
      "http-tls = true",
      R"(metrics-certificate = "node.pem")",
      R"(enforce-auth-schemes = ["x509"])",
      "x509-super-user = \"CN=" + administrator + "\"",
      R"(bootstrap-acls = ["/=world:anyone:r", "/zookeeper=world:anyone:r", "/zookeeper/quota=world:anyone:r", "/)" +
          application + "=x509:CN=" + application + ":cdrwa\"]"};
}

void write_certificates(const std::filesystem::path& directory, const std::vector<node_place>& nodes, int days,
                        usage of_clients) {
  const auto ca = read_or_create_ca(directory);
  for (const auto& client : {administrator, application})
    write_certificate(directory / (client + ".pem"), ca, {client}, days, existing_key::keep, of_clients);
  for (const auto& node : nodes) {
    ensure_directory(node.directory, public_directory_mode);
    write_certificate(node.directory / "node.pem", ca, node.names, days, existing_key::keep, usage::client_and_server);
    write_file(node.directory / "ca.pem", ca.certificate, public_mode);
  }
}

std::string administrator_options(const std::filesystem::path& directory) {
  return "--tls-ca=" + status::shell_word((directory / "ca.pem").string()) +
         " --tls-certificate=" + status::shell_word((directory / (administrator + ".pem")).string());
}

}  // namespace troupe::tools::deployment
