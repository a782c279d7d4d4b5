#include "tools/deployment/remote/deploy_run.hpp"

#include <sys/wait.h>

#include <format>
#include <iostream>
#include <utility>

#include "base/child_process.hpp"
#include "base/printable.hpp"
#include "base/programs.hpp"
#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "tools/common/complaint.hpp"
#include "tools/common/held_lock.hpp"
#include "tools/deployment/certificates/revocation.hpp"
#include "tools/deployment/directory/init_directory.hpp"
#include "tools/deployment/directory/named_files.hpp"
#include "tools/deployment/directory/node_files.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/machine/machine_service.hpp"
#include "tools/deployment/machine/withdrawal_plan.hpp"
#include "tools/deployment/package.hpp"
#include "tools/deployment/remote/remote_machine.hpp"

namespace troupe::tools::deployment {

namespace {

/// How often `troupe apply` may wait for up to --timeout.
constexpr int waits_of_check = 3;
constexpr int waits_of_step = 8;

/// Renewing nothing must not look like a renewal.
void require_renewable_certificates(const init_plan& plan) {
  for (const auto& one : plan.machines) {
    const auto& own = one.config.tls.certificate.empty() ? one.config.link_tls.certificate : one.config.tls.certificate;
    if (plan.uses_ca && (own.empty() || files_named_by(one.config).contains(certificate_file))) continue;
    throw usage_error(std::format(
        "--renew renews only node.pem, which no setting of {} names. Replace the file of its certificate in the "
        "directory, as `troupe certs` does, and deploy without --renew. Or name node.pem and ca.pem in the settings",
        one.host));
  }
}

class deploy_run {
 public:
  deploy_run(const deploy_options& options, const init_plan& plan) : options_(options) {
    request_.follows_files = plan.config.members_from_file;
    request_.skips_machines = !options.skipped.empty();
    request_.has_served = std::filesystem::exists(options.directory / served_file);
    ends_bootstrap_ = plan.config.auto_bootstrap && !request_.has_served;
    for (const auto& host : options.skipped) {
      if (std::ranges::contains(plan.machines, lower_case(host), &machine::host)) continue;
      throw usage_error("--skip=" + host + ": the machines are " + joined(plan.machines, ", ", &machine::host));
    }
    for (const auto& one : plan.machines)
      if (!std::ranges::contains(options.skipped, one.host, lower_case))
        machines_.push_back({one.id, one.host, one.config.membership()});
    if (machines_.empty()) throw usage_error("deploy: --skip names all machines");
    packages_.resize(machines_.size());
  }

  void run(directory_update update, const deploy_question& ask) {
    pack_files(std::move(update));
    if (options_.package) {
      const auto content = read_package(*options_.package);
      on_each_machine("Sending the package to ", [&](std::size_t index) {
        packages_[index] = send_package(machines_[index].host, content, limits(waits_of_check));
      });
    }
    if (const auto plan = make_plan(); agree_on(plan, ask)) carry_out(plan);
    if (options_.package)
      for (const auto& one : machines_) remove_sent_package(one.host, limits(1));
  }

 private:
  void pack_files(directory_update update) {
    update_ = std::move(update);
    archives_.clear();
    for (const auto& one : machines_) archives_.push_back(node_archive(options_.directory, update_.nodes.at(one.host)));
  }

  deploy_plan make_plan() {
    auto plan = check_machines();
    for (const auto& line : update_.renewals) std::cout << "New certificate: " << printable(line) << "\n";
    for (const auto& line : update_.warnings) std::cout << "Warning: " << printable(line) << "\n";
    for (std::size_t index = 0; index < machines_.size(); ++index) print_findings(machines_[index], packages_[index]);
    if (!options_.package) print_releases();
    if (needs_transition(machines_)) {
      request_.is_transition = true;
      plan = check_machines();
    }
    for (const auto& host : options_.skipped) std::cout << printable(host) << ": skipped\n";
    std::cout << std::flush;
    if (!plan.errors.empty()) throw usage_error(joined(plan.errors, "\n") + "\n" + outcome_);
    return plan;
  }

  bool agree_on(const deploy_plan& plan, const deploy_question& ask) const {
    if (plan.steps.empty() && !ends_bootstrap_ && !request_.is_transition && !withdraws_) {
      if (!options_.is_dry_run) write_update(options_.directory, update_);
      std::cout << "Nothing to do: the nodes have these files, and are in sync.\n";
      return false;
    }
    std::cout << "\nSteps:\n";
    if (request_.is_transition) std::cout << "Round 1 of 2, in which each node still works with unchanged nodes:\n";
    for (const auto& step : plan.steps) std::cout << "  " << step_text(plan, step) << "\n";
    if (request_.is_transition) {
      std::cout << "Round 2 of 2:\n  all machines: install the final files, and restart or reload\n";
      if (!plan.members.changes.empty()) std::cout << "  " << step_text(plan, {step_kind::change_members}) << "\n";
    }
    if (withdraws_)
      std::cout << "  all machines: record that access may be withdrawn, so that a machine without these files serves "
                   "no clients\n";
    if (ends_bootstrap_)
      std::cout << "  all machines: turn auto-bootstrap off once the ensemble serves, unless " << settings_file
                << " sets it\n";
    for (const auto& risk : plan.risks) std::cout << "Warning: " << printable(risk) << "\n";
    if (!plan.lockout.empty()) std::cout << "Warning: " << printable(plan.lockout) << "\n";
    std::cout << std::endl;
    if (!plan.risks.empty() && !options_.allows_downtime)
      refuse_unattended("these steps can interrupt the service, so --yes also needs --allow-downtime");
    if (!plan.lockout.empty() && !options_.allows_lockout && !options_.allows_downtime)
      refuse_unattended("these steps can lock out connected clients, so --yes also needs --allow-lockout");
    return ask(plan.risks.empty() && plan.lockout.empty() ? "Deploy?" : "Deploy despite the warning?");
  }

  /// Whoever wrote --yes into a script could not know that a node would be down, or a client connected, during this run.
  void refuse_unattended(const std::string& reason) const {
    if (options_.yes) throw usage_error(outcome_ + ": " + reason);
    if (options_.is_dry_run) std::cout << "Note: " << reason << ".\n";
  }

  void carry_out(const deploy_plan& plan) {
    // The directory must know these files before any machine has them.
    write_update(options_.directory, update_);
    outcome_ = "the later steps were not taken. Correct the cause, and run this command again";
    const bool was_new = std::ranges::all_of(machines_, [](const auto& one) { return one.report.is_new; });
    take_steps(plan);
    if (request_.is_transition) take_second_round(options_.allows_downtime || !plan.risks.empty());
    finish_withdrawal();
    // Only an ensemble that serves can tell how its members differ from the file.
    if (!plan.knows_members && !was_new) await_members(0);
    if (ends_bootstrap_) turn_bootstrap_off();
    for (const auto& node : plan.members.removed)
      std::cout << "The removed " << printable(node)
                << " may still run. Run `sudo systemctl disable --now troupe` on its machine.\n";
    std::cout << "Deployed to " << joined(machines_, ", ", &checked_machine::host) << ".\n";
  }

  /// The first round has moved the leadership, and a node may have failed meanwhile. So the second round has its own plan.
  void take_second_round(bool accepts_risks) {
    std::cout << "Round 2 of 2:" << std::endl;
    request_.is_transition = false;
    const auto plan = plan_again();
    if (!accepts_risks && !plan.risks.empty()) throw std::runtime_error(joined(plan.risks, "\n") + "\n" + outcome_);
    take_steps(plan);
  }

  deploy_plan plan_again() {
    auto plan = check_machines();
    if (!plan.errors.empty()) throw std::runtime_error(joined(plan.errors, "\n") + "\n" + outcome_);
    return plan;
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
      if (WIFEXITED(result.status) && WEXITSTATUS(result.status) == exit_of_unstored_withdrawal) continue;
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
    pack_files(plan_update(options_.directory, plan_in_directory({.directory = options_.directory}), {}));
    write_update(options_.directory, update_);
    for (std::size_t index = 0; index < machines_.size(); ++index)
      take_step({}, {.kind = step_kind::reload, .machine = index, .asks_peers = false, .waits = false});
  }

  bool is_on_list(const std::string& certificate) const {
    return is_revoked({options_.directory, content_if_present(options_.directory / "ca.pem"), {}}, certificate);
  }

  program_result run_apply_on(std::size_t index, std::string line, bool may_install, int waits) const {
    const auto& package = packages_[index];
    line += std::format(" --timeout={}{}{}", options_.timeout_s, options_.overwrites ? " --overwrite" : "",
                        request_.is_transition ? " --transition" : "");
    if (may_install && !package.folder.empty()) line += " --package=" + package.folder;
    return run_on(machines_[index].host, apply_shell_line(line, package.program), limits(waits), archives_[index]);
  }

  /// The remote command limits its own waits, and explains them better. So this limit applies only if that command hangs.
  ssh_limits limits(std::int64_t waits) const {
    constexpr int login_s = 30;
    return {options_.timeout_s, waits * options_.timeout_s + login_s};
  }

  /// A machine does not know where the directory is, so its remedy has a placeholder.
  void name_directory(std::string& error) const {
    const auto at = error.find(update_command("DIR"));
    if (at == std::string::npos) return;
    error.replace(at, update_command("DIR").size(), update_command(status::shell_word(options_.directory.string())));
  }

  /// A failure on one machine does not hide those on the others.
  void on_each_machine(const char* heading, const std::function<void(std::size_t)>& act) {
    std::vector<std::string> failures;
    for (std::size_t index = 0; index < machines_.size(); ++index) {
      std::cout << heading << machines_[index].host << std::endl;
      try {
        act(index);
      } catch (const machine_failure& failure) {
        failures.push_back(failure.what() + (failure.is_unreachable
                                                 ? ". To go on without it, add --skip=" + machines_[index].host
                                                 : ""));
      }
    }
    if (!failures.empty()) throw std::runtime_error(joined(failures, "\n") + "\n" + outcome_);
  }

  deploy_plan check_machines() {
    on_each_machine("Checking ", [&](std::size_t index) {
      auto& one = machines_[index];
      const auto result = run_apply_on(index, " --dry-run --json", true, waits_of_check);
      const auto report = parse_report(result.output);
      if (!report) throw machine_failure(one.host, result);
      auto former = std::exchange(one.report, *report);
      // The last deployment is the one before this run.
      if (!former.listed_roles.empty()) {
        one.report.listed_members = std::move(former.listed_members);
        one.report.listed_roles = std::move(former.listed_roles);
      }
      withdraws_ = withdraws_ || report->withdraws;
      for (auto& error : one.report.errors) name_directory(error);
      one.is_installed_certificate_revoked = is_on_list(report->certificate);
    });
    return plan_deploy(machines_, request_);
  }

  void await_members(int timeout_s) {
    const auto obstacle = await_no_obstacle(std::int64_t{timeout_s} * 1000, [&] {
      const auto plan = check_machines();
      return plan.knows_members ? joined(plan.members.changes, "; ") : std::string("no quorum serves");
    });
    if (!obstacle.empty())
      throw std::runtime_error(
          std::format("the machines have their files, but the ensemble does not have their members yet ({}); run this "
                      "command again",
                      obstacle));
  }

  void print_releases() const {
    std::map<std::string, std::string> releases;
    for (const auto& one : machines_) releases[one.host] = one.report.release;
    if (const auto text = mixed_releases(releases); !text.empty()) std::cout << "Warning: " << printable(text) << "\n";
  }

  static void print_findings(const checked_machine& one, const sent_package& package) {
    const auto& report = one.report;
    std::cout << one.host << " (node " << one.id
              << "):" << (report.differences.empty() && !report.has_work ? " no differences\n" : "\n");
    if (!package.folder.empty())
      std::cout << "  package: " << printable(package.installed_version + " -> " + package.version) << "\n";
    else if (report.differences.empty() && report.has_work && report.restart_keys.empty())
      std::cout << "  only the record of the deployment changes\n";
    for (const auto& line : report.differences) std::cout << "  " << printable(line) << "\n";
    for (const auto& line : report.warnings) std::cout << "  warning: " << printable(line) << "\n";
  }

  std::string step_text(const deploy_plan& plan, const deploy_step& step) const {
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
      case step_kind::change_members:
        return "the ensemble: " + printable(joined(plan.members.changes, ", "));
      case step_kind::create_repository:
        return one.host + ": create the backup repository, as `troupe backup init` does";
      case step_kind::await_sync:
        break;
    }
    return one.host + ": wait until the node is in sync";
  }

  program_result run_step(const deploy_plan& plan, const deploy_step& step) const {
    if (step.kind == step_kind::change_members) {
      const auto line = std::format("sudo troupe member sync --config-file=/etc/troupe/node.conf --wait={}{}",
                                    options_.timeout_s, plan.members.removed.empty() ? "" : " --yes");
      return run_on(machines_[step.machine].host, line, limits(2));
    }
    std::string line;
    if (step.kind == step_kind::create_repository) line += " --create-repository";
    if (step.kind == step_kind::install_certificate) line += " --only-certificate";
    if (step.kind == step_kind::restart)
      line += step.is_forced ? " --restart=always --force-restart" : " --restart=always";
    // A node in a loop of crashes may happen to run at this moment, with its former settings.
    if (step.kind == step_kind::start) line += " --restart=if-needed --force-restart";
    if (!step.asks_peers || step.kind == step_kind::await_sync) line += " --no-peers";
    if (step.waits) line += " --wait";
    return run_apply_on(step.machine, line, starts_node(step), waits_of_step);
  }

  static bool starts_node(const deploy_step& step) {
    return step.kind == step_kind::start || step.kind == step_kind::restart;
  }

  void take_steps(const deploy_plan& plan) {
    bool has_started_node = false;
    for (auto step : plan.steps) {
      // Consent to an interruption must not skip a wait that can succeed, as when an earlier step has brought the quorum back.
      if (step.kind == step_kind::restart && step.is_forced && has_started_node)
        for (const auto& fresh : plan_again().steps)
          if (fresh.machine == step.machine && fresh.kind == step.kind) step = fresh;
      take_step(plan, step);
      has_started_node |= starts_node(step);
    }
  }

  void take_step(const deploy_plan& plan, const deploy_step& step) {
    std::cout << step_text(plan, step) << std::endl;
    // Such an ensemble may have no login that could change its members.
    if (step.kind == step_kind::change_members && request_.follows_files) return await_members(options_.timeout_s);
    const auto result = run_step(plan, step);
    const auto& host = machines_[step.machine].host;
    if (result.status == 0) {
      if (starts_node(step)) packages_[step.machine] = {.installed_version = packages_[step.machine].installed_version};
      return;
    }
    std::cout << printable_lines(result.output) << std::flush;
    if (is_unreachable(result)) complain(ssh_failure(host, result));
    throw std::runtime_error(std::format("stopped at {} ({}); {}{}", host, exit_status_text(result.status), outcome_,
                                         way_back(packages_[step.machine])));
  }

  /// `package`: of the machine whose step has failed.
  std::string way_back(const sent_package& package) const {
    if (package.version.empty()) return {};
    // An earlier run may have left this machine with the new version.
    auto file = std::string("FORMER.deb");
    for (const auto& one : packages_)
      if (one.installed_version != package.version)
        file = std::format("troupe_{}_{}.deb", one.installed_version, package.architecture);
    const auto skips = joined(options_.skipped, "", [](const auto& host) { return " --skip=" + host; });
    return std::format("\nTo go back, run this with the former package:\n  troupe deploy --dir={} --package={}{}",
                       status::shell_word(options_.directory.string()), status::shell_word(file), skips);
  }

  const deploy_options& options_;
  deploy_request request_ = options_.request;  ///< of the present round
  directory_update update_;
  bool ends_bootstrap_ = false;                  ///< no deployment has seen the ensemble serve yet
  bool withdraws_ = false;                       ///< in either round
  std::string outcome_ = "nothing was changed";  ///< of a failure at this moment
  std::vector<checked_machine> machines_;
  std::vector<std::string> archives_;   ///< packed early, so that each machine installs the files that it has checked
  std::vector<sent_package> packages_;  ///< of each machine; without a folder once it has installed the package
};

}  // namespace

int run_deploy(const deploy_options& options, const deploy_question& ask) {
  const auto& directory = options.directory;
  if (directory.empty() || !std::filesystem::exists(directory / members_file))
    throw usage_error("--dir=" + directory.string() + " is not a directory of `troupe init`: it has no file `members`");
  const directory_lock lock(directory);
  const auto plan = plan_in_directory({.directory = directory});
  refuse_unread_machine_files(directory, plan);
  if (options.renews) require_renewable_certificates(plan);
  deploy_run(options, plan).run(plan_update(directory, plan, {.of_all = options.renews}), ask);
  return std::cout.flush() ? 0 : 1;
}

}  // namespace troupe::tools::deployment
