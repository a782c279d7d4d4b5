/// `troupe init`: writes the files of a secured ensemble, and prints how to install them.

#include <CLI/CLI.hpp>
#include <iostream>
#include <memory>

#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "server/config/secret_files.hpp"
#include "tools/commands/commands.hpp"
#include "tools/common/held_lock.hpp"
#include "tools/deployment/certificates/ca_rotation.hpp"
#include "tools/deployment/certificates/certificates.hpp"
#include "tools/deployment/certificates/secured_ensemble.hpp"
#include "tools/deployment/directory/init_directory.hpp"
#include "tools/deployment/directory/node_files.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/remote/adopt_run.hpp"

namespace troupe::tools::deployment {

namespace {

struct init_options {
  init_request request;
  std::optional<int> days;
  std::string rotation_step;  ///< empty: none
  bool adopts = false;
};

/// A later run only adds machines. Without this list, a misspelled host of an earlier run would stay a member unnoticed.
void print_machines(std::ostream& out, const std::filesystem::path& directory, const init_plan& plan) {
  const auto name = [](const machine& one) { return one.host + (one.is_new ? " (new)" : ""); };
  out << "\nThe machines are " << joined(plan.machines, ", ", name) << ". To drop one, delete its line in "
      << (directory / members_file).string() << ".\n";
}

std::string validity_text(const init_plan& plan, std::optional<int> days) {
  if (!plan.uses_ca) return "No setting names node.pem, so no certificate was issued.\n";
  if (!days) return "The certificates stay as they are.\n";
  if (*days < 0) return "No certificate is valid, because the CA has expired.\n";
  return "All certificates are valid for " + std::to_string(*days) + (*days == 1 ? " day" : " days") + " from now.\n";
}

void print_instructions(std::ostream& out, const init_options& options, const init_plan& plan,
                        std::optional<int> days) {
  const auto& directory = options.request.directory;
  const auto file = [&](const std::string& name) { return (directory / name).string(); };
  out << (plan.is_first_run ? "Wrote the files of a secured ensemble to " : "Updated the files in ")
      << directory.string() << ". " << validity_text(plan, days)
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
  if (options.adopts) return run_adopt(directory, options.request.hosts);
  // An invalid request must not leave a directory behind.
  if (plan_in_directory(options.request).is_first_run && !options.rotation_step.empty())
    throw usage_error("--rotate-ca: " + directory.string() + " has no ensemble yet; give the --dir of your ensemble");
  ensure_directory(directory, private_directory_mode);
  const directory_lock lock(directory);
  const auto plan = plan_in_directory(options.request);
  refuse_unread_machine_files(directory, plan);
  require_secrets(directory, plan);
  const auto advice = options.rotation_step.empty() ? "" : rotate_ca(directory, options.rotation_step);
  // The first step of a rotation is also the remedy for a lost key.
  const bool renews = options.rotation_step != "trust" || std::filesystem::exists(directory / "ca.key");
  const auto update = plan_update(directory, plan, {renews, options.days});
  if (update.valid_days.value_or(0) < 0 && options.rotation_step.empty())
    throw usage_error("nothing was changed: run this command with --rotate-ca=trust, and then with --rotate-ca=switch");
  write_update(directory, update);
  if (options.days) write_file(directory / days_file, std::to_string(*options.days) + "\n", public_mode);
  // These two files come last: once they exist, a later run refuses to create a missing secret.
  write_file(directory / members_file, plan.members, public_mode);
  write_file(directory / settings_file, plan.settings, has_passwords(plan.config) ? secret_mode : public_mode);
  for (const auto& warning : update.warnings) complain("warning: " + warning);
  for (const auto& one : plan.machines) {
    if (one.is_new && one.host.find('_') != std::string::npos)
      complain("warning: ZooKeeper's Java client cannot connect to " + one.host +
               " with TLS, because the name has '_'");
  }
  print_instructions(std::cout, options, plan, update.valid_days);
  if (!advice.empty()) std::cout << "\nRotation of the CA: deploy these files, and " << advice << ".\n";
  return std::cout.flush() ? 0 : 1;
}

}  // namespace

}  // namespace troupe::tools::deployment

namespace troupe::tools {

run_command add_init(CLI::App& app) {
  auto options = std::make_shared<deployment::init_options>();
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
      ->add_flag("--adopt", options->adopts,
                 "reads the machines through ssh and sudo: takes over a running ensemble, updates an outdated copy\n"
                 "of the directory, or rebuilds a lost one; without HOST, it reads the directory's machines")
      ->excludes("--repository", "--set", "--days", "--rotate-ca");
  command
      ->add_option("host", request.hosts,
                   "host names or IP addresses by which clients and nodes reach the machines;\n"
                   "HOST=NAME,NAME adds further names to a machine's certificate")
      ->type_name("HOST");
  return [options] { return deployment::init_command(*options); };
}

}  // namespace troupe::tools
