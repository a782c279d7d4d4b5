/// `troupe certs`: a CA, and its certificates for nodes and clients.

#include <openssl/x509v3.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <format>
#include <iostream>
#include <memory>

#include "base/printable.hpp"
#include "cluster/status/commands.hpp"
#include "tools/commands/commands.hpp"
#include "tools/deployment/certificates/certificates.hpp"
#include "tools/deployment/certificates/machine_certificates.hpp"
#include "tools/deployment/certificates/revocation.hpp"
#include "tools/deployment/directory/init_plan.hpp"
#include "tools/deployment/files.hpp"

namespace troupe::tools {

namespace {

struct certs_options {
  std::filesystem::path directory;
  std::vector<std::string> names;
  int days = deployment::default_days;
  bool revokes = false;
  bool is_for_servers = false;
};

void check_names(const std::vector<std::string>& names) {
  for (const auto& name : names) {
    const bool fits =
        !name.empty() && name.find_first_of("/,= \t") == std::string::npos && name[0] != '.' && name != "ca";
    if (!fits)
      throw usage_error("certs: '" + name +
                        "' is not a valid name: give each host name, IP address or client name as a separate argument, "
                        "without '/', ',', '=', blanks or a leading dot; 'ca' is reserved");
  }
}

int revoke_certificates(const certs_options& o) {
  if (deployment::trusted_cas(o.directory).empty())
    throw usage_error("certs: " + (o.directory / "ca.pem").string() +
                      " is missing or has no CA; give the --dir of your CA");
  if (!std::ranges::all_of(o.names, deployment::is_certificate_path)) deployment::learn_certificates(o.directory);
  auto result = deployment::revoke(o.directory, o.names);
  if (auto failure = result.revoked.empty() ? "" : deployment::unused_revocation_list(o.directory); !failure.empty())
    result.failures.push_back(std::move(failure));
  std::vector<std::filesystem::path> files;
  for (const auto& one : result.revoked) {
    std::cout << (one.was_listed ? "Already revoked: " : "Revoked: ") << printable(one.subject) << ", serial number "
              << one.serial << "\n";
    files.insert(files.end(), one.files.begin(), one.files.end());
  }
  std::ranges::sort(files);
  for (const auto& file : files) std::cout << printable(file.string()) << " holds a revoked certificate.\n";
  std::cout << std::flush;
  for (const auto& failure : result.failures) complain(failure);
  if (result.revoked.empty() && !result.failures.empty()) return 1;
  if (result.revoked.empty()) {
    std::cout << "Nothing to revoke: only a CA that is no longer trusted has issued such certificates.\n";
    return 0;
  }
  const auto directory = status::shell_word(o.directory.string());
  std::cout << "\nThe revocation list is " << (o.directory / deployment::revocation_file).string()
            << ". It has no effect until the nodes have it.\n";
  if (std::filesystem::exists(o.directory / deployment::members_file)) {
    std::cout << "Run `troupe deploy --dir=" << directory << "`, which installs the list on the nodes.\n"
              << "It also replaces a revoked certificate of a node, of admin or of app. For any other client,\n"
              << "`troupe certs --dir=" << directory << " NAME` issues a certificate with a new key.\n";
  } else {
    std::cout << "If a node uses a revoked certificate, replace that certificate first:\n`troupe certs --dir="
              << directory << " NAME` issues a certificate with a new key.\n"
              << "Then copy the list to each node, name it in `tls-crl`, and reload the node.\n";
  }
  return std::cout.flush() && result.failures.empty() ? 0 : 1;
}

bool is_for_server(const std::filesystem::path& file) {
  const auto certificates = deployment::parsed_certificates(deployment::content_if_present(file));
  return !certificates.empty() && (X509_get_extended_key_usage(certificates.front().get()) & XKU_SSL_SERVER) != 0;
}

/// Only a directory of `troupe init` shows which names are those of nodes. Elsewhere the former certificate may be a node's, and
/// that node would load a renewal without `serverAuth` at once.
deployment::usage usage_of(const certs_options& o, const std::string& name) {
  if (o.is_for_servers) return deployment::usage::client_and_server;
  if (std::filesystem::exists(o.directory / deployment::members_file))
    return deployment::lists_member(o.directory, name) ? deployment::usage::client_and_server
                                                       : deployment::usage::client;
  const auto file = o.directory / (name + ".pem");
  if (!is_for_server(file)) return deployment::usage::client;
  complain(std::format("{} can still act as a server. If it is a client's, delete it, and run this command again",
                       file.string()));
  return deployment::usage::client_and_server;
}

int certs_command(const certs_options& o) {
  if (o.revokes) return revoke_certificates(o);
  for (const auto& argument : o.names) check_names(deployment::names_in_argument(argument));
  deployment::check_days("certs", o.days);
  deployment::ensure_directory(o.directory, deployment::private_directory_mode);
  const bool had_ca = std::filesystem::exists(o.directory / "ca.pem");
  const auto ca = deployment::read_or_create_ca(o.directory);
  // Scripts read the paths on stdout.
  if (!had_ca)
    complain("created a new CA in " + o.directory.string() +
             ". No existing node trusts it; for an existing ensemble, give the --dir that has its CA" +
             (o.is_for_servers ? "" : ". The certificate of a node needs --server-auth"));
  deployment::check_ca(ca, o.days);
  const auto record_on_machines = deployment::recorder_on_machines(o.directory);
  for (const auto& argument : o.names) {
    const auto names = deployment::names_in_argument(argument);
    const auto file = o.directory / (names.front() + ".pem");
    deployment::write_certificate(file, ca, names, o.days, deployment::existing_key::replace,
                                  usage_of(o, names.front()), record_on_machines);
    std::cout << file.string() << "\n";
    if (const auto note = deployment::unused_certificate(o.directory, names.front()); !note.empty()) complain(note);
  }
  std::cout << (o.directory / "ca.pem").string() << "\n" << std::flush;
  return 0;
}

}  // namespace

run_command add_certs(CLI::App& app) {
  auto options = std::make_shared<certs_options>();
  auto* command =
      app.add_subcommand("certs",
                         "Issues TLS certificates for nodes and clients. The first run creates a CA in the directory.\n"
                         "To renew a certificate, run the command again with its name. To revoke it, add --revoke.");
  command
      ->add_option("--dir", options->directory,
                   "directory for NAME.pem (certificate and key) and the CA's ca.pem and ca.key")
      ->type_name("DIR")
      ->required();
  command->add_option("--days", options->days, "validity of the certificates in days (default: 365)")->type_name("N");
  command
      ->add_flag("--revoke", options->revokes,
                 "adds all certificates of each NAME to the revocation list DIR/ca.crl; if NAME is the path of a "
                 "certificate, adds only the certificates that have the same key")
      ->excludes("--days");
  command
      ->add_flag("--server-auth", options->is_for_servers,
                 "also lets the holder act as a server, as nodes and programs that offer named actors do")
      ->excludes("--revoke");
  command
      ->add_option("name", options->names,
                   "host names or IP addresses of nodes, or names of clients; NAME=OTHER,OTHER adds further names")
      ->type_name("NAME")
      ->required();
  return [options] { return certs_command(*options); };
}

}  // namespace troupe::tools
