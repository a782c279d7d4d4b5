/// `troupe deploy`: runs `troupe apply` through ssh, first as a check on all machines, and then on one machine at a time.

#include <sys/wait.h>

#include <CLI/CLI.hpp>
#include <format>
#include <iostream>
#include <memory>

#include "base/child_process.hpp"
#include "base/printable.hpp"
#include "base/programs.hpp"
#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/data/migration_consent.hpp"
#include "tools/commands/node/ensemble_directory.hpp"
#include "tools/commands/setup/files.hpp"
#include "tools/commands/setup/init_directory.hpp"
#include "tools/commands/setup/node_files.hpp"
#include "tools/commands/setup/remote_machine.hpp"
#include "tools/commands/setup/revocation.hpp"
#include "tools/deployment/deploy_plan.hpp"
#include "tools/deployment/withdrawal_plan.hpp"

namespace troupe::tools::setup {

namespace {

using deployment::step_kind;

/// How often `troupe apply` may wait for up to --timeout.
constexpr int waits_of_check = 2;
constexpr int waits_of_step = 5;

struct deploy_options {
  std::filesystem::path directory;
  std::vector<std::string> skipped;
  deployment::deploy_request request;
  migration_consent consent;
  bool renews = false;
  bool overwrites = false;
  bool allows_downtime = false;
  int timeout_s = 300;
};

class deploy_run {
 public:
  deploy_run(const deploy_options& options, const init_plan& plan)
      : options_(options),
        update_(plan_update(options.directory, plan, {.of_all = options.renews})),
        ends_bootstrap_(plan.config.auto_bootstrap && !std::filesystem::exists(options.directory / served_file)) {
    for (const auto& host : options.skipped) {
      if (std::ranges::count(plan.machines, lower_case(host), &machine::host) != 0) continue;
      throw usage_error("--skip=" + host + ": the machines are " + joined(plan.machines, ", ", &machine::host));
    }
    for (const auto& one : plan.machines) {
      if (std::ranges::count(options.skipped, one.host, lower_case) != 0) continue;
      machines_.push_back({one.id, one.host, one.member.address.text()});
      machines_.back().is_observer = one.member.observer;
      machines_.back().member_options = member_add_options(one.member);
    }
    if (machines_.empty()) throw usage_error("deploy: --skip names all machines");
    pack_files();
  }

  int run() {
    auto plan = check_machines();
    for (const auto& line : update_.renewals) std::cout << "New certificate: " << printable(line) << "\n";
    for (const auto& line : update_.warnings) std::cout << "Warning: " << printable(line) << "\n";
    for (const auto& one : machines_) print_findings(one);
    print_releases();
    if (deployment::needs_transition(machines_)) {
      request_.is_transition = true;
      plan = check_machines();
    }
    for (const auto& host : options_.skipped) std::cout << printable(host) << ": skipped\n";
    if (!plan.errors.empty()) {
      std::cout << std::flush;
      throw usage_error(joined(plan.errors, "\n") + "\nnothing was changed");
    }
    if (plan.steps.empty() && !ends_bootstrap_ && !request_.is_transition && !withdraws_) {
      if (!options_.consent.is_dry_run) write_update(options_.directory, update_);
      std::cout << "Nothing to do: the nodes have these files, and are in sync.\n";
      return 0;
    }
    std::cout << "\nSteps:\n";
    if (request_.is_transition) std::cout << "Round 1 of 2, in which each node still works with unchanged nodes:\n";
    for (const auto& step : plan.steps) std::cout << "  " << step_text(step) << "\n";
    if (request_.is_transition)
      std::cout << "Round 2 of 2:\n  all machines: install the final files, and restart or reload\n";
    if (withdraws_)
      std::cout << "  all machines: record that access may be withdrawn, so that a machine without these files serves "
                   "no clients\n";
    if (ends_bootstrap_)
      std::cout << "  all machines: turn auto-bootstrap off once the ensemble serves, unless " << settings_file
                << " sets it\n";
    for (const auto& risk : plan.risks) std::cout << "Warning: " << printable(risk) << "\n";
    std::cout << std::endl;
    if (!plan.risks.empty() && !options_.allows_downtime) refuse_unattended_risk();
    if (!options_.consent.ask(plan.risks.empty() ? "Deploy?" : "Deploy despite the warning?")) return 0;
    // The directory must know these files before any machine has them.
    write_update(options_.directory, update_);
    for (const auto& step : plan.steps) take_step(step);
    if (request_.is_transition) take_second_round(options_.allows_downtime || !plan.risks.empty());
    finish_withdrawal();
    // Only an ensemble that serves can tell which machines are not its members yet.
    const bool was_new = std::ranges::all_of(machines_, [](const auto& one) { return one.report.is_new; });
    if (!plan.knows_members && !was_new) require_all_members();
    if (ends_bootstrap_) turn_bootstrap_off();
    std::cout << "Deployed to " << joined(machines_, ", ", &deployment::checked_machine::host) << ".\n";
    return std::cout.flush() ? 0 : 1;
  }

 private:
  void pack_files() {
    archives_.clear();
    for (const auto& one : machines_) archives_.push_back(node_archive(options_.directory, update_.nodes.at(one.host)));
  }

  /// The first round has moved the leadership, and a node may have failed meanwhile. So the second round has its own plan.
  void take_second_round(bool accepts_risks) {
    const std::string outcome = "stopped after the first round. Correct the cause, and run this command again";
    std::cout << "Round 2 of 2:" << std::endl;
    request_.is_transition = false;
    const auto plan = check_machines(outcome);
    const auto& obstacles = plan.errors.empty() && !accepts_risks ? plan.risks : plan.errors;
    if (!obstacles.empty()) throw std::runtime_error(joined(obstacles, "\n") + "\n" + outcome);
    for (const auto& step : plan.steps) take_step(step);
  }

  /// This comes after all other steps, because the nodes that lack these files then refuse their clients. Each machine keeps the
  /// withdrawal, so that any of them can store it again after a restore.
  void finish_withdrawal() const {
    // An earlier release neither reports a withdrawal nor stores one.
    bool is_stored = std::ranges::all_of(machines_, [](const auto& one) { return one.report.can_finish; });
    const auto line = std::format("sudo troupe apply --finish --timeout={}", options_.timeout_s);
    for (const auto& one : machines_) {
      if (!withdraws_ || !one.report.can_finish) continue;
      const auto result = run_on(one.host, line, limits(waits_of_step));
      if (result.status == 0) continue;
      is_stored = false;
      if (WIFEXITED(result.status) && WEXITSTATUS(result.status) == deployment::exit_of_unstored_withdrawal) continue;
      throw std::runtime_error(std::format(
          "stopped at {} ({}). The machines have their files, but a machine without them may still admit the clients "
          "that they lock out. Correct the cause, and run this command again",
          one.host, exit_status_text(result.status)));
    }
    if (options_.skipped.empty()) return;
    const auto skipped = printable(joined(options_.skipped, ", "));
    if (!is_stored)
      std::cout << std::format(
          "Warning: the ensemble is below feature level {}, so these machines still admit any client that the new "
          "files lock out: {}. Keep their nodes stopped until you have deployed to them.\n",
          doors::withdrawal_level, skipped);
    else if (withdraws_)
      std::cout << std::format(
          "A skipped machine that lacks this withdrawal serves no clients until you deploy to it: {}.\n", skipped);
  }

  /// The earlier steps have waited until the nodes are in sync, so the ensemble serves. The key needs no restart.
  void turn_bootstrap_off() {
    write_file(options_.directory / served_file, "", public_mode);
    update_ = plan_update(options_.directory, plan_in_directory({.directory = options_.directory}), {});
    write_update(options_.directory, update_);
    pack_files();
    for (std::size_t index = 0; index < machines_.size(); ++index)
      take_step({.kind = step_kind::reload, .machine = index, .asks_peers = false, .waits = false});
  }

  /// Whoever wrote --yes into a script could not know that a node would be down during this run.
  void refuse_unattended_risk() const {
    const std::string reason = "these steps can interrupt the service, so --yes also needs --allow-downtime";
    if (options_.consent.yes) throw usage_error("nothing was changed: " + reason);
    if (options_.consent.is_dry_run) std::cout << "Note: " << reason << ".\n";
  }

  bool is_on_list(const std::string& certificate) const {
    return is_revoked({options_.directory, content_if_present(options_.directory / "ca.pem"), {}}, certificate);
  }

  std::string apply_options() const {
    return " --timeout=" + std::to_string(options_.timeout_s) + (options_.overwrites ? " --overwrite" : "") +
           (request_.is_transition ? " --transition" : "");
  }

  /// The remote command limits its own waits, and explains them better. So this limit applies only if that command hangs.
  ssh_limits limits(std::int64_t waits) const {
    constexpr int login_s = 30;
    return {options_.timeout_s, waits * options_.timeout_s + login_s};
  }

  /// A machine does not know where the directory is, so its remedy has a placeholder.
  void name_directory(std::string& error) const {
    const auto at = error.find(deployment::update_command("DIR"));
    if (at == std::string::npos) return;
    error.replace(at, deployment::update_command("DIR").size(),
                  deployment::update_command(status::shell_word(options_.directory.string())));
  }

  deployment::deploy_plan check_machines(const std::string& outcome_of_failure = "nothing was changed") {
    std::vector<std::string> failures;
    for (std::size_t index = 0; index < machines_.size(); ++index) {
      auto& one = machines_[index];
      std::cout << "Checking " << one.host << std::endl;
      const auto result = run_on(one.host, apply_shell_line(apply_options() + " --dry-run --json"),
                                 limits(waits_of_check), archives_[index]);
      if (const auto report = deployment::parse_report(result.output)) {
        one.report = *report;
        withdraws_ = withdraws_ || report->withdraws;
        for (auto& error : one.report.errors) name_directory(error);
        one.is_installed_certificate_revoked = is_on_list(report->certificate);
        continue;
      }
      failures.push_back(ssh_failure(one.host, result) +
                         (is_unreachable(result) ? ". To go on without it, add --skip=" + one.host : ""));
    }
    if (!failures.empty()) throw std::runtime_error(joined(failures, "\n") + "\n" + outcome_of_failure);
    return deployment::plan_deploy(machines_, request_);
  }

  void require_all_members() {
    for (const auto& step : check_machines().steps) {
      if (step.kind != step_kind::add_member) continue;
      throw std::runtime_error("the ensemble serves again, but " + machines_[step.machine].host +
                               " is not a member yet; run this command again to add it");
    }
  }

  void print_releases() const {
    std::map<std::string, std::string> releases;
    for (const auto& one : machines_) releases[one.host] = one.report.release;
    if (const auto text = deployment::mixed_releases(releases); !text.empty())
      std::cout << "Warning: " << printable(text) << "\n";
  }

  static void print_findings(const deployment::checked_machine& one) {
    const auto& report = one.report;
    std::cout << one.host << " (node " << one.id
              << "):" << (report.differences.empty() && !report.has_work ? " no differences\n" : "\n");
    if (report.differences.empty() && report.has_work) std::cout << "  only the record of the deployment changes\n";
    for (const auto& line : report.differences) std::cout << "  " << printable(line) << "\n";
    for (const auto& line : report.warnings) std::cout << "  warning: " << printable(line) << "\n";
  }

  std::string step_text(const deployment::deploy_step& step) const {
    const auto& one = machines_[step.machine];
    const auto& keys = one.report.restart_keys;
    switch (step.kind) {
      case step_kind::install_certificate:
        return one.host + ": replace the revoked certificate";
      case step_kind::reload:
        return one.host + ": install and reload";
      case step_kind::restart:
        return one.host + ": install and restart" + (keys.empty() ? "" : ", for " + printable(joined(keys, ", ")));
      case step_kind::start:
        return one.host + ": install and start";
      case step_kind::add_member:
        return one.host + ": add to the ensemble as node " + std::to_string(one.id) +
               (one.is_observer ? ", an observer" : "");
      case step_kind::await_sync:
        break;
    }
    return one.host + ": wait until the node is in sync";
  }

  program_result run_step(const deployment::deploy_step& step) const {
    const auto& one = machines_[step.machine];
    const auto timeout = std::to_string(options_.timeout_s);
    if (step.kind == step_kind::add_member) {
      const auto line = "sudo troupe member add " + std::to_string(one.id) + " " +
                        status::shell_word(one.peer_address) +
                        " --config-file=/etc/troupe/node.conf --wait=" + timeout + one.member_options;
      return run_on(machines_[step.through].host, line, limits(1));
    }
    auto line = apply_options();
    if (step.kind == step_kind::install_certificate) line += " --only-certificate";
    if (step.kind == step_kind::restart)
      line += step.is_forced ? " --restart=always --force-restart" : " --restart=always";
    // A node in a loop of crashes may happen to run at this moment, with its former settings.
    if (step.kind == step_kind::start) line += " --restart=if-needed --force-restart";
    if (!step.asks_peers || step.kind == step_kind::await_sync) line += " --no-peers";
    if (step.waits) line += " --wait";
    return run_on(one.host, apply_shell_line(line), limits(waits_of_step), archives_[step.machine]);
  }

  void take_step(const deployment::deploy_step& step) const {
    std::cout << step_text(step) << std::endl;
    const auto result = run_step(step);
    if (result.status == 0) return;
    std::cout << printable_lines(result.output) << std::flush;
    if (is_unreachable(result))
      complain(ssh_failure(machines_[step.kind == step_kind::add_member ? step.through : step.machine].host, result));
    throw std::runtime_error("stopped at " + machines_[step.machine].host + " (" + exit_status_text(result.status) +
                             "); the later steps were not taken. Correct the cause, and run this command again");
  }

  const deploy_options& options_;
  deployment::deploy_request request_ = options_.request;  ///< of the present round
  directory_update update_;
  bool ends_bootstrap_;     ///< no deployment has seen the ensemble serve yet
  bool withdraws_ = false;  ///< in either round
  std::vector<deployment::checked_machine> machines_;
  std::vector<std::string> archives_;  ///< packed early, so that each machine installs the files that it has checked
};

int deploy_command(deploy_options options) {
  const auto& directory = options.directory;
  if (directory.empty() || !std::filesystem::exists(directory / members_file))
    throw usage_error("--dir=" + directory.string() + " is not a directory of `troupe init`: it has no file `members`");
  const directory_lock lock(directory);
  const auto plan = plan_in_directory({.directory = directory});
  refuse_unread_machine_files(directory, plan);
  options.request.follows_files = plan.config.members_from_file;
  return deploy_run(options, plan).run();
}

}  // namespace

}  // namespace troupe::tools::setup

namespace troupe::tools {

run_command add_deploy(CLI::App& app) {
  auto options = std::make_shared<setup::deploy_options>();
  auto* command = app.add_subcommand(
      "deploy",
      "Brings the machines to the state that a directory of `troupe init` describes, through ssh and sudo.\n"
      "It checks all machines, shows what would change, asks, and then changes one machine at a time.");
  command->add_option("--dir", options->directory, "the directory of `troupe init`")->type_name("DIR")->required();
  auto* dry_run =
      command->add_flag("--dry-run", options->consent.is_dry_run, "only checks, and prints what would change");
  auto* yes = command->add_flag("--yes", options->consent.yes, "does not ask, but stops if the service is at risk");
  yes->excludes(dry_run);
  command
      ->add_flag("--allow-downtime", options->allows_downtime,
                 "with --yes: also goes on if no quorum serves, if a restart interrupts the service,\n"
                 "or if connected clients lose their CA")
      ->needs(yes);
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
  return [options] { return setup::deploy_command(*options); };
}

}  // namespace troupe::tools
