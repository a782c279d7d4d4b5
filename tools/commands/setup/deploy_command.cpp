/// The command line of `troupe deploy`.

#include <CLI/CLI.hpp>
#include <memory>

#include "tools/commands/commands.hpp"
#include "tools/commands/data/migration_consent.hpp"
#include "tools/deployment/remote/deploy_run.hpp"

namespace troupe::tools {

run_command add_deploy(CLI::App& app) {
  auto options = std::make_shared<deployment::deploy_options>();
  auto* command = app.add_subcommand(
      "deploy",
      "Brings the machines to the state that a directory of `troupe init` describes, through ssh and sudo.\n"
      "It checks all machines, shows what would change, asks, and then changes one machine at a time.");
  command->add_option("--dir", options->directory, "the directory of `troupe init`")->type_name("DIR")->required();
  auto* dry_run = command->add_flag("--dry-run", options->is_dry_run, "only checks, and prints what would change");
  auto* yes = command->add_flag("--yes", options->yes, "does not ask, but stops if the service is at risk");
  yes->excludes(dry_run);
  command
      ->add_flag("--allow-downtime", options->allows_downtime,
                 "with --yes: also goes on if no quorum serves, or if a restart interrupts the service;\n"
                 "includes --allow-lockout")
      ->needs(yes);
  command
      ->add_flag("--allow-lockout", options->allows_lockout,
                 "with --yes: also goes on if connected clients can be locked out")
      ->needs(yes);
  command->add_option("--package", options->package, "also installs this .deb of Troupe, for an upgrade or a rollback")
      ->type_name("FILE");
  command->add_option("--skip", options->skipped, "leaves out this machine, such as a dead one; repeatable")
      ->type_name("HOST")
      ->allow_extra_args(false);
  command->add_flag("--overwrite", options->overwrites,
                    "also replaces edits by hand, and a deployment from another copy of the directory");
  command->add_flag("--renew", options->renews,
                    "renews the certificates of the nodes, admin and app, even if none is due");
  command->add_flag("--restart", options->request.restarts_all, "restarts every node, even if no setting needs that");
  command->add_flag("--no-peers", options->request.skips_peers, "goes on even if peers would refuse the new files");
  command->add_option("--timeout", options->timeout_s, "limit of each wait for a node (default: 300)")
      ->type_name("SECONDS")
      ->check(CLI::PositiveNumber.description(""));
  return [options] {
    return deployment::run_deploy(*options, [&](const char* question) {
      return migration_consent{options->is_dry_run, options->yes}.ask(question);
    });
  };
}

}  // namespace troupe::tools
