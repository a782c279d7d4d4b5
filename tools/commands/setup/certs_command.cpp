/// `troupe certs`: a CA, and its certificates for nodes and clients.

#include <CLI/CLI.hpp>
#include <iostream>
#include <memory>

#include "tools/commands/commands.hpp"
#include "tools/commands/setup/certificates.hpp"
#include "tools/commands/setup/files.hpp"

namespace troupe::tools {

namespace {

struct certs_options {
  std::filesystem::path directory;
  std::vector<std::string> names;
  int days = setup::default_days;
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

int certs_command(const certs_options& o) {
  check_names(o.names);
  setup::check_days("certs", o.days);
  setup::ensure_directory(o.directory, setup::private_directory_mode);
  const auto ca = setup::read_or_create_ca(o.directory);
  for (const auto& name : o.names) {
    const auto file = o.directory / (name + ".pem");
    setup::write_certificate(file, ca, {name}, o.days, setup::existing_key::replace);
    std::cout << file.string() << "\n";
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
                         "To renew a certificate, run the command again with its name.");
  command
      ->add_option("--dir", options->directory,
                   "directory for NAME.pem (certificate and key) and the CA's ca.pem and ca.key")
      ->type_name("DIR")
      ->required();
  command->add_option("--days", options->days, "validity of the certificates in days (default: 365)")->type_name("N");
  command->add_option("name", options->names, "host names or IP addresses of nodes, or names of clients")
      ->type_name("NAME")
      ->required();
  return [options] { return certs_command(*options); };
}

}  // namespace troupe::tools
