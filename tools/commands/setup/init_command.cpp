/// `troupe init`: writes the files of a secured ensemble, and prints how to install them.

#include <CLI/CLI.hpp>
#include <iostream>
#include <memory>

#include "actors/peer/secret.hpp"
#include "base/secret_file.hpp"
#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "server/config/secret_files.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/node/ensemble_directory.hpp"
#include "tools/commands/setup/ca_rotation.hpp"
#include "tools/commands/setup/certificates.hpp"
#include "tools/commands/setup/files.hpp"
#include "tools/commands/setup/init_directory.hpp"
#include "tools/commands/setup/named_files.hpp"
#include "tools/commands/setup/revocation.hpp"
#include "tools/commands/setup/secured_ensemble.hpp"

namespace troupe::tools::setup {

namespace {

const std::string days_file = "days";

struct init_options {
  init_request request;
  std::optional<int> days;
  std::string rotation_step;  ///< empty: none
};

int remembered_days(const std::filesystem::path& directory) {
  const auto file = directory / days_file;
  if (!std::filesystem::exists(file)) return default_days;
  const auto days = parse_integer<int>(secret_text(read_text_file(file))).value_or(0);
  check_days(file.string(), days);
  return days;
}

/// A new CA or secret would cut a machine off from the others, and a new key would make the backups unreadable.
void require_earlier_secrets(const std::filesystem::path& directory, const init_plan& plan) {
  std::vector<std::string> names;
  if (plan.uses_ca && !plan.is_ca_new) names = {"ca.pem", "ca.key"};
  for (const auto& secret : plan.secrets)
    if (!secret.is_new) names.push_back(secret.file_name);
  for (const auto& name : names) {
    if (std::filesystem::exists(directory / name)) continue;
    throw usage_error((directory / name).string() +
                      " is missing, and `troupe init` never replaces a secret that nodes may use: put the file back");
  }
}

void write_plan(const std::filesystem::path& directory, const init_plan& plan, int days) {
  std::vector<node_place> places;
  places.reserve(plan.machines.size());
  for (const auto& one : plan.machines) {
    auto names = one.further_names;
    names.insert(names.begin(), one.host);
    if (std::ranges::count(names, one.member.address.host) == 0) names.push_back(one.member.address.host);
    // A browser reaches the console through a tunnel.
    if (std::ranges::count(names, "localhost") == 0) names.emplace_back("localhost");
    places.push_back({names, one.directory});
  }
  if (plan.uses_ca) write_certificates(directory, places, days, usage::client);
  copy_named_files(directory, plan);
  for (const auto& secret : plan.secrets) {
    const auto file = directory / secret.file_name;
    if (!std::filesystem::exists(file)) write_file(file, peer::new_secret() + "\n", secret_mode);
    const auto bytes = read_secret_file(file);
    for (const auto& one : plan.machines) write_file(one.directory / secret.file_name, bytes, secret_mode);
  }
  if (plan.uses_ca && std::filesystem::exists(directory / revocation_file)) {
    const auto list = read_secret_file(directory / revocation_file);
    for (const auto& one : plan.machines) write_file(one.directory / revocation_file, list, public_mode);
  }
  const auto settings_mode = has_passwords(plan.config) ? secret_mode : public_mode;
  for (const auto& one : plan.machines)
    write_file(one.directory / "node.conf", one.node_conf, has_passwords(one.config) ? secret_mode : public_mode);
  if (!plan.prometheus_job.empty()) write_file(directory / "prometheus.yml", plan.prometheus_job, public_mode);
  write_history(directory, plan);
  // These two files come last: once they exist, a later run refuses to create a missing secret.
  write_file(directory / members_file, plan.members, public_mode);
  write_file(directory / settings_file, plan.settings, settings_mode);
}

/// A later run only adds machines. Without this list, a misspelled host of an earlier run would stay a member unnoticed.
void print_machines(std::ostream& out, const std::filesystem::path& directory, const init_plan& plan) {
  const auto name = [](const machine& one) { return one.host + (one.is_new ? " (new)" : ""); };
  out << "\nThe machines are " << joined(plan.machines, ", ", name) << ". To drop one, delete its line in "
      << (directory / members_file).string() << ", and run this command again.\n"
      << "If that node has already run, first remove it with `troupe member remove`.\n";
}

void print_instructions(std::ostream& out, const init_options& options, const init_plan& plan, int days) {
  const auto& directory = options.request.directory;
  const auto file = [&](const std::string& name) { return (directory / name).string(); };
  out << (plan.is_first_run ? "Wrote the files of a secured ensemble to " : "Updated the files in ")
      << directory.string() << ". "
      << (!plan.uses_ca ? "No setting needs a certificate.\n"
          : days < 0    ? "No certificate is valid, because the CA has expired.\n"
                        : "All certificates are valid for " + std::to_string(days) + (days == 1 ? " day" : " days") +
                           " from now.\n")
      << "Keep that directory secret, and keep a copy of it: it has the keys of the ensemble.\n";
  if (const auto& repository = options.request.repository) {
    out << (repository->starts_with('/')
                ? "Each machine must mount " + *repository +
                      ", and the user troupe must be able to write there.\n"
                      "That user needs the same numeric id on all machines; compare `id -u troupe`.\n"
                : "Each machine needs credentials for " + *repository + ", such as AWS keys in /etc/default/troupe.\n");
  }
  if (!plan.is_first_run) print_machines(out, directory, plan);
  out << "\nInstall Troupe's package on each machine. Then check and change one machine at a time:\n\n"
      << "  troupe deploy --dir=" << status::shell_word(directory.string()) << "\n";

  const auto port = plan.config.secure_client_port;
  if (port == 0 || !plan.uses_ca) return;
  const auto servers = joined(plan.machines, ",", [&](const machine& one) { return endpoint{one.host, port}.text(); });
  out << "\nThen check the ensemble as its administrator:\n\n"
      << "  troupe status --server=" << status::shell_word(servers) << " " << administrator_options(directory) << "\n\n"
      << "An application needs " << file(application + ".pem") << " and " << file("ca.pem") << ".\n";
  if (!plan.prometheus_job.empty()) out << "Prometheus needs the job in " << file("prometheus.yml") << ".\n";
}

int init_command(const init_options& options) {
  const auto& directory = options.request.directory;
  if (options.days) check_days("init", *options.days);
  if (directory.empty()) throw usage_error("init: --dir is empty; name the directory for the files");
  // An invalid request must not leave a directory behind.
  if (plan_in_directory(options.request).is_first_run && !options.rotation_step.empty())
    throw usage_error("--rotate-ca: " + directory.string() + " has no ensemble yet; give the --dir of your ensemble");
  ensure_directory(directory, private_directory_mode);
  const directory_lock lock(directory);
  const auto plan = plan_in_directory(options.request);
  require_earlier_secrets(directory, plan);
  const auto days = options.days ? *options.days : remembered_days(directory);
  const auto advice = options.rotation_step.empty() ? "" : rotate_ca(directory, options.rotation_step);
  const auto valid_days = plan.uses_ca ? check_ca(read_or_create_ca(directory), days) : days;
  if (valid_days < 0 && options.rotation_step.empty())
    throw usage_error("nothing was changed: run this command with --rotate-ca=trust, and then with --rotate-ca=switch");
  write_plan(directory, plan, days);
  if (options.days) write_file(directory / days_file, std::to_string(days) + "\n", public_mode);
  for (const auto& one : plan.machines) {
    if (one.is_new && one.host.find('_') != std::string::npos)
      complain("warning: ZooKeeper's Java client cannot connect to " + one.host +
               " with TLS, because the name has '_'");
  }
  print_instructions(std::cout, options, plan, valid_days);
  if (!advice.empty()) std::cout << "\nRotation of the CA: deploy these files, and " << advice << ".\n";
  return std::cout.flush() ? 0 : 1;
}

}  // namespace

}  // namespace troupe::tools::setup

namespace troupe::tools {

run_command add_init(CLI::App& app) {
  auto options = std::make_shared<setup::init_options>();
  auto& request = options->request;
  auto* command = app.add_subcommand(
      "init",
      "Writes the files of a secured ensemble, which `troupe deploy` then installs on the machines.\n"
      "A later run adds the machines that it names and renews all certificates. It never replaces a secret.");
  command->add_option("--dir", request.directory, "directory for the files, the CA and the secrets")
      ->type_name("DIR")
      ->required();
  command
      ->add_option("--repository", request.repository,
                   "turns on encrypted backups to this directory, which all machines mount, or to s3://BUCKET/PREFIX")
      ->type_name("PLACE");
  command
      ->add_option("--set", request.settings, "sets a configuration key of all nodes, such as memory=4GiB; repeatable")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  command->add_option("--days", options->days, "validity of the certificates in days (default: as last time, or 365)")
      ->type_name("N");
  command
      ->add_option("--rotate-ca", options->rotation_step,
                   "takes one step of replacing the CA: trust, switch or finish; deploy after each step")
      ->type_name("STEP")
      ->check(CLI::IsMember({"trust", "switch", "finish"}).description(""));
  command
      ->add_option("host", request.hosts,
                   "host names or IP addresses by which clients and nodes reach the machines;\n"
                   "HOST=NAME,NAME adds further names to a machine's certificate")
      ->type_name("HOST");
  return [options] { return setup::init_command(*options); };
}

}  // namespace troupe::tools
