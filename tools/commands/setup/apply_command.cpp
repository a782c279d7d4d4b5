/// The command line of `troupe apply`.

#include <CLI/CLI.hpp>
#include <memory>

#include "server/config/service_paths.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/node_source.hpp"
#include "tools/deployment/machine/apply_run.hpp"

namespace troupe::tools {

run_command add_apply(CLI::App& app) {
  auto options = std::make_shared<deployment::apply_options>();
  auto* command = app.add_subcommand(
      "apply",
      "Checks one node's files of `troupe init`, installs them on this machine, and starts or reloads the node.\n"
      "`troupe deploy` runs it on each machine, and so can a tool such as Ansible. It needs root.");
  auto* from =
      command->add_option("--from", options->source, "the folder nodes/HOST, or - for a tar archive of it on stdin")
          ->type_name("DIR");
  auto* dry_run = command->add_flag("--dry-run", options->is_dry_run, "only checks, and prints what would change");
  command->add_flag("--json", options->prints_json, "with --dry-run: prints one line of JSON")->needs(dry_run);
  command->add_flag("--overwrite", options->consent.overwrites,
                    "also replaces edits by hand, and a deployment from another copy of the directory");
  command->add_flag("--no-peers", options->skips_peers, "does not ask the peers whether they accept the new files");
  command->add_flag("--only-certificate", options->is_only_certificate, "installs only node.pem");
  command->add_flag("--transition", options->is_transition,
                    "the first of two rounds: the node also works with peers that still lack the new\n"
                    "peer secret, TLS or backup key");
  command
      ->add_option("--restart", options->restart,
                   "restarts a running node once it is safe to stop: never (default), if-needed or always")
      ->type_name("WHEN")
      ->check(CLI::IsMember({"never", "if-needed", "always"}).description(""));
  command->add_flag("--force-restart", options->is_forced, "with --restart: also if the node is not safe to stop");
  command->add_flag("--wait", options->waits,
                    "waits until the node is in sync; if the step has harmed it, puts the former files back");
  command
      ->add_flag("--finish", options->finishes,
                 "once all machines have their files: if those withdraw access, stores that in the\n"
                 "ensemble, so that a machine that has missed them serves no clients")
      ->excludes(from)
      ->excludes(dry_run);
  command
      ->add_flag("--create-repository", options->creates_repository,
                 "only creates the backup repository that the new files name")
      ->excludes(dry_run);
  // Hidden from the help, because only `troupe deploy` makes such a folder.
  command->add_option("--package", options->package)->group("");
  command->add_option("--timeout", options->timeout_s, "limit of each wait (default: 300)")
      ->type_name("SECONDS")
      ->check(CLI::PositiveNumber.description(""));
  return [options] {
    const auto service = local_node_source();
    options->uses_other_configuration = !service.empty() && service.file() != service_paths::node_conf;
    return deployment::run_apply(*options);
  };
}

}  // namespace troupe::tools
