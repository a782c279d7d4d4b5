#include "tools/deployment/machine/apply_run.hpp"

#include <poll.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <format>
#include <iostream>

#include "base/printable.hpp"
#include "base/programs.hpp"
#include "base/text.hpp"
#include "persistence/directory/small_files.hpp"
#include "server/check/service_check.hpp"
#include "server/check/service_user.hpp"
#include "server/config/service_paths.hpp"
#include "server/config/zookeeper_folders.hpp"
#include "server/node/running_settings.hpp"
#include "tools/common/complaint.hpp"
#include "tools/common/held_lock.hpp"
#include "tools/deployment/certificates/certificates.hpp"
#include "tools/deployment/directory/init_directory.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/machine/file_modes.hpp"
#include "tools/deployment/machine/locked_out_clients.hpp"
#include "tools/deployment/machine/machine_files.hpp"
#include "tools/deployment/machine/machine_service.hpp"
#include "tools/deployment/machine/step_watch.hpp"
#include "tools/deployment/machine/transition_files.hpp"
#include "tools/deployment/machine/withdrawal_plan.hpp"
#include "tools/deployment/machine/withdrawal_step.hpp"
#include "tools/deployment/package.hpp"

namespace troupe::tools::deployment {

namespace {

const std::filesystem::path service_folder = service_paths::configuration_dir;
const std::filesystem::path apply_run_folder = "/run/troupe-apply";

/// Without a terminal, the end of ssh sends no signal to its remote command. It only closes the pipes.
void require_caller() {
  std::array<pollfd, 2> outputs{{{STDOUT_FILENO, 0, 0}, {STDERR_FILENO, 0, 0}}};
  if (::poll(outputs.data(), outputs.size(), 0) > 0)
    throw std::runtime_error("nothing was changed, because the caller has closed the output of this command");
}

std::vector<std::string> names_to_install(const apply_options& options, const std::filesystem::path& source) {
  if (!std::filesystem::exists(source / node_conf_file))
    throw usage_error("--from=" + options.source.string() +
                      " has no node.conf; give a folder nodes/HOST of `troupe init`, or its tar archive");
  if (options.is_only_certificate) return {certificate_file};
  return file_names_in(source);
}

class apply_run {
 public:
  apply_run(const apply_options& options, staged_folder& staged, const std::vector<std::string>& names, gid_t group)
      : options_(options),
        group_(group),
        names_(names),
        staged_(staged),
        wanted_(read_file_set(staged.path(), names)),
        modes_(group, wanted_.settings) {}

  int run(const std::filesystem::path& source) {
    for (const auto& name : names_) modes_.set(staged_.path(), name);
    wanted_.history = read_history(source);
    read_machine();
    make_report();
    if (options_.prints_json) return print_report();
    for (const auto& line : report_.differences) std::cout << printable(line) << std::endl;
    for (const auto& warning : report_.warnings) complain("warning: " + warning);
    auto errors = report_.errors;
    for (const auto& [peer, refusal] : report_.peer_refusals)
      errors.push_back(refusal + "; --no-peers skips this check");
    if (!report_.missing_repository.empty() && !options_.creates_repository)
      errors.push_back(report_.missing_repository);
    if (!errors.empty()) throw usage_error(joined(errors, "\n") + "\nFAILED: nothing was changed on this machine");
    if (options_.is_dry_run)
      std::cout << "Dry run: nothing was changed.\n";
    else if (!options_.creates_repository)
      install_and_activate();
    else if (const auto failure = init_repository(false); !failure.empty())
      throw std::runtime_error(failure);
    return std::cout.flush() ? 0 : 1;
  }

 private:
  void make_report() {
    plan_ = plan_apply(machine_, wanted_, options_.consent);
    report_.differences = plan_.differences;
    report_.errors = plan_.refusals;
    report_.warnings = plan_.warnings;
    report_.restart_keys = plan_.restart_keys;
    report_.has_work = !plan_.changed_files.empty() || plan_.has_outdated_node || needs_reload_ || !machine_.record ||
                       machine_.changes_release;
    report_.is_new = machine_.origin != configured_by::init;
    report_.is_running = machine_.is_running;
    add_wrong_modes();
    add_withdrawal();
    if (!options_.package.empty() && report_.errors.empty()) {
      const auto level = report_of_service().value_or(status::node_report{}).ensemble_level;
      const auto obstacle = package_obstacle(options_.package, staged_.path(), level, options_.timeout_s);
      if (!obstacle.empty()) report_.errors.push_back(obstacle);
    }
    // The operator must learn that a new data directory is unusable before the data is moved there.
    if (stays_installed() && (report_.errors.empty() || machine_.data_dir)) check_new_files();
  }

  /// Whether this program's release will run the node. In a rollback, its opinion of the files must not count.
  bool stays_installed() const { return options_.package.empty() || is_own_package(options_.package); }

  void read_machine() {
    machine_.installed = read_file_set(service_folder, names_);
    machine_.origin = origin_of_installed(machine_.installed, wanted_);
    machine_.uses_other_configuration = options_.uses_other_configuration;
    node_actor_config caf;
    const auto installed = load_as_installed(service_folder, caf);
    // The place of the data is unknown if the file has errors.
    machine_.has_data =
        !installed.errors.empty() || std::filesystem::exists(installed.config.data_dir / persistence::identity_file);
    if (installed.errors.empty() && machine_.origin == configured_by::package) {
      const auto data = persistence::read_directory(installed.config.data_dir);
      machine_.has_standalone_data = data.has_data() && !data.is_unassigned() && !*data.origin;
    }
    if (installed.errors.empty() && machine_.origin == configured_by::init) {
      report_.listed_members = addresses_of(installed.config.membership());
      report_.listed_roles = roles_of(installed.config.membership());
    }
    invocation_ = service_invocation();
    machine_.is_running = !invocation_.empty();
    std::error_code no_process;
    const auto executable = std::filesystem::read_symlink(std::format("/proc/{}/exe", service_process()), no_process);
    machine_.changes_release = !options_.package.empty() || executable.string().ends_with(" (deleted)");
    read_running_node(installed.errors.empty() ? installed.config.data_dir : "");
    read_withdrawals();
    const auto record = read_record(service_folder);
    if (!record) return;
    narrowed_after_ = record->narrowed_after;
    machine_.record = record->files;
    if (record->invocation != invocation_) return;
    machine_.pending_keys = record->restart_keys;
    needs_reload_ = record->needs_reload;
  }

  void read_withdrawals() {
    const auto own = read_deployed_history(service_folder);
    machine_.ended_withdrawal = own.ended;
    const auto report = machine_.is_running ? report_of_service() : std::nullopt;
    if (report && report->access && report->access->withdrawal.entry != own.undone)
      machine_.stored_withdrawal = report->access->withdrawal.entry;
  }

  /// An undone withdrawal counts as a new one, which then takes its place in the ensemble.
  void add_withdrawal() {
    const bool undoes = !plan_.undone_withdrawal.empty();
    const auto& history = machine_.installed.history;
    if (!history.empty() && !access_withdrawal(machine_.installed, wanted_).empty()) narrowed_after_ = history.back();
    if (undoes) narrowed_after_ = plan_.undone_withdrawal;
    report_.has_work = report_.has_work || undoes;
    report_.withdraws = !narrowed_after_.empty();
    report_.can_finish = stays_installed();
  }

  /// `data_dir`: as the installed file names it; empty if that has errors.
  void read_running_node(std::filesystem::path data_dir) {
    const auto running = machine_.is_running ? actors::read_running_settings(service_process()) : std::nullopt;
    if (running) flags_ = running->flags;
    node_actor_config caf;
    const auto next = load_as_installed(staged_.path(), caf, flags_);
    if (!next.errors.empty()) return;
    if (running) {
      machine_.running = {running->settings, effective_settings(next.config, caf_settings_of(caf))};
      data_dir = running->data_dir;
    }
    const auto& next_dir = next.config.data_dir;
    if (data_dir.empty() || without_links(data_dir) == without_links(next_dir)) return;
    const bool leaves_data = std::filesystem::exists(data_dir / persistence::identity_file) &&
                             !std::filesystem::exists(next_dir / persistence::identity_file);
    machine_.data_dir = {data_dir.string(), next_dir.string(), leaves_data};
  }

  /// The right mode of node.conf depends on its content, so a node.conf that is replaced is left out.
  std::vector<std::string> files_with_known_mode() const {
    auto names = names_;
    if (std::ranges::count(plan_.changed_files, node_conf_file) != 0) std::erase(names, node_conf_file);
    return names;
  }

  void add_wrong_modes() {
    const auto lines = modes_.differences(service_folder, files_with_known_mode());
    report_.differences.insert(report_.differences.end(), lines.begin(), lines.end());
    report_.has_work = report_.has_work || !lines.empty();
  }

  actors::check_result check_files(bool is_staged) const {
    const bool has_backups =
        !value_of(wanted_.settings, "backup.to").empty() || !value_of(wanted_.settings, "backup.put").empty();
    std::vector<actors::bound_folder> folders;
    if (is_staged) folders.push_back({staged_.path(), service_folder});
    return actors::check_as_service({.settings = flags_,
                                     .replaces_server = machine_.is_running && machine_.data_dir,
                                     .asks_peers = !options_.skips_peers && report_.errors.empty(),
                                     .reports_revoked_peers = is_staged,
                                     .checks_repository = is_staged && has_backups},
                                    folders, options_.timeout_s);
  }

  bool changes(const std::string& key) const {
    return value_of(machine_.installed.settings, key) != value_of(wanted_.settings, key);
  }

  /// Runs `troupe backup init` as the service, which may be the only one to have the credentials. Returns the failure, or an empty text.
  std::string init_repository(bool is_dry_run) const {
    constexpr int max_timeout_s = 60;
    actors::service_job job{.arguments = {"backup", "init", std::format("--config-file={}", service_paths::node_conf)},
                            .folders = {{staged_.path(), service_folder}},
                            .timeout_s = std::min(options_.timeout_s, max_timeout_s)};
    if (is_dry_run) job.arguments.emplace_back("--dry-run");
    const auto result = actors::run_as_service(job);
    if (!result) return std::format("the backup repository has not answered within {} seconds", job.timeout_s);
    if (result->exit_code == 0) return {};
    constexpr std::string_view prefix = "troupe: ";  // The caller prints its own.
    return result->errors.substr(result->errors.starts_with(prefix) ? prefix.size() : 0) +
           "the backup repository was not created";
  }

  void add_repository_error(const std::string& error) {
    const auto is_changed = [&](const auto& one) { return one.first.starts_with("backup.") && changes(one.first); };
    // The outage of a repository that is already in use must not block other changes, such as a renewal.
    if (std::ranges::none_of(wanted_.settings, is_changed))
      report_.warnings.push_back(error);
    else if (!changes("backup.to"))
      report_.errors.push_back(error);
    else if (const auto failure = init_repository(true); !failure.empty())
      report_.errors.push_back(error + "\n" + failure);
    else
      report_.missing_repository = error;
  }

  void check_new_files() {
    const auto result = check_files(true);
    for (const auto& error : result.errors) report_.errors.push_back("the node would not start: " + error);
    if (!result.errors.empty()) return;
    for (const auto& error : result.repository_errors) add_repository_error(error);
    report_.warnings.insert(report_.warnings.end(), result.certificate_warnings.begin(),
                            result.certificate_warnings.end());
    if (result.refusals.empty()) return;
    const auto accepting = check_files(false).accepting_peers;
    for (const auto& [peer, reason] : result.refusals) {
      const bool stops = restarts() || is_new_refusal(machine_, peer, {accepting.begin(), accepting.end()});
      const auto text = "the connection with node " + std::to_string(peer) + " would be refused: " + reason;
      if (stops)
        report_.peer_refusals[std::to_string(peer)] = text;
      else
        report_.warnings.push_back(text);
    }
  }

  int print_report() {
    const auto installed = certificates_of(content_if_present(service_folder / certificate_file));
    if (!installed.empty()) report_.certificate = installed.front().pem;
    if (report_.is_running && !report_.is_new && report_.errors.empty()) describe_ensemble(report_);
    if (report_.is_running) report_.locked_out_clients = locked_out_clients(service_process(), machine_, wanted_);
    if (!report_.is_new) describe_transition(staged_.path(), report_);
    std::cout << report_json(report_) << std::endl;
    return std::cout && report_.errors.empty() && report_.peer_refusals.empty() ? 0 : 2;
  }

  bool restarts() const {
    const bool is_wanted =
        options_.restart == "always" || (options_.restart == "if-needed" && !plan_.restart_keys.empty());
    return machine_.is_running && is_wanted;
  }

  std::string node_text() const { return "node " + value_of(wanted_.settings, "id"); }

  std::int64_t timeout_ms() const { return std::int64_t{options_.timeout_s} * 1000; }

  void install_and_activate() {
    if (restarts() && !options_.is_forced) {
      const auto why = await_no_obstacle(timeout_ms(), [] {
        require_caller();
        return stop_obstacle();
      });
      if (!why.empty())
        throw std::runtime_error("nothing was changed: " + node_text() + " is not safe to stop after " +
                                 std::to_string(options_.timeout_s) + " seconds: " + why +
                                 "\n`sudo troupe status` on that machine shows the details");
    }
    judged_step step{.has_former_files = !plan_.changed_files.empty(),
                     .withdrawal = access_withdrawal(machine_.installed, wanted_)};
    if (options_.waits && machine_.is_running) step.before = observe_node();
    require_caller();
    // From here on the step is completed and judged, even if nobody reads its output.
    std::signal(SIGHUP, SIG_IGN);
    // The former files are repaired too, because they may come back.
    for (const auto& name : files_with_known_mode()) modes_.set(service_folder, name);
    deployment_record record{machine_.record.value_or(machine_.installed.files), invocation_, plan_.restart_keys, true,
                             narrowed_after_};
    for (const auto& [name, checksum] : wanted_.files) record.files[name] = checksum;
    if (step.has_former_files) {
      former_ = staged_.install(plan_.changed_files, record);
      std::cout << "The former files are in " << former_.string() << "." << std::endl;
    }
    if (!plan_.undone_withdrawal.empty()) record_undone_withdrawal(plan_.undone_withdrawal, group_);
    control_service("enable");
    const bool is_start = !machine_.is_running || restarts();
    auto watch =
        is_start ? step_watch::restart(options_.timeout_s, options_.package) : step_watch::reload(options_.timeout_s);
    if (watch.failure().empty()) {
      print_activation(is_start);
      record.needs_reload = false;
      write_record(service_folder, record);
      // The copy of the former files has it, in case the step is undone.
      if (keys_naming(wanted_.settings, former_secret_file).empty())
        std::filesystem::remove(service_folder / former_secret_file);
    }
    if (options_.waits) return judge(step, watch);
    if (!watch.failure().empty()) throw std::runtime_error(node_text() + " " + watch.failure() + watch.logged_errors());
  }

  void print_activation(bool is_start) const {
    if (is_start) {
      std::cout << (machine_.is_running ? "Restarted " : "Started ") << node_text() << ".\n";
      return;
    }
    std::cout << (report_.has_work ? "Reloaded " + node_text() + ".\n" : "No file has changed.\n");
    if (!plan_.restart_keys.empty())
      std::cout << "The node needs a restart for " << printable(joined(plan_.restart_keys, ", ")) << ".\n";
  }

  void judge(const judged_step& step, step_watch& watch) {
    const auto verdict = watch.await_verdict(step);
    if (verdict.outcome == step_outcome::accept) {
      // Without an earlier observation, all findings would count as new.
      if (!step.before.is_in_sync) return;
      for (const auto& summary : new_findings(step.before, watch.last())) complain("warning: " + summary);
      return;
    }
    complain(node_text() + " " + verdict.problem + watch.logged_errors());
    if (verdict.outcome == step_outcome::stop)
      throw std::runtime_error(
          (step.has_former_files ? "the new files stay installed, because " + verdict.why_files_stay + "; " : "") +
          "`sudo troupe status` and `journalctl -u troupe` on that machine show the details");
    staged_.put_back(former_, plan_.changed_files);
    const auto problem = activate_former_files(step, service_invocation() == invocation_, watch.last().is_in_sync);
    throw std::runtime_error("the former files are installed again, " + (problem.empty()
                                                                             ? "and " + node_text() + " is in sync"
                                                                             : "but " + node_text() + " " + problem));
  }

  /// Returns what is still wrong with the node.
  std::string activate_former_files(const judged_step& step, bool only_reloads, bool is_in_sync) const {
    if (!only_reloads && is_in_sync && !options_.is_forced) {
      if (const auto why = await_no_obstacle(timeout_ms(), stop_obstacle); !why.empty())
        return "needs a restart, and is not safe to stop: " + why;
    }
    auto watch = only_reloads ? step_watch::reload(options_.timeout_s) : step_watch::restart(options_.timeout_s);
    const auto problem = watch.await_verdict(step).problem;
    return problem.empty() ? "" : problem + watch.logged_errors();
  }

  const apply_options& options_;
  gid_t group_;                     ///< of the node's user
  std::vector<std::string> names_;  ///< of the files to install
  staged_folder& staged_;
  file_set wanted_;
  file_modes modes_;
  machine_state machine_;
  std::vector<std::string> flags_;  ///< the --set flags of the running node
  std::filesystem::path former_;    ///< the copy of the files that this run has replaced
  std::string invocation_;
  std::string narrowed_after_;  ///< as in deployment_record, once these files are installed
  bool needs_reload_ = false;   ///< An earlier run was interrupted after it had installed its files.
  apply_plan plan_;
  machine_report report_{.release = TROUPE_VERSION};
};

}  // namespace

int run_apply(const apply_options& options) {
  const bool is_archive = options.source == "-";
  if (!options.finishes && options.source.empty())
    throw usage_error("apply: --from is required; give nodes/HOST of `troupe init`");
  if (!options.finishes && !is_archive && !std::filesystem::is_directory(options.source))
    throw usage_error("--from=" + options.source.string() + " is not a folder; give nodes/HOST of `troupe init`");
  if (::geteuid() != 0) throw usage_error("apply: only root can install a node's files; run the command with sudo");
  const auto user = actors::find_user("troupe");
  if (!user || !std::filesystem::exists(service_folder))
    throw usage_error("apply: this machine lacks the user troupe or /etc/troupe; install Troupe's package first");
  spdlog::set_level(spdlog::level::off);  // The code of the start logs its progress.
  ::umask(S_IRWXG | S_IRWXO);
  std::signal(SIGPIPE, SIG_IGN);
  ensure_directory(apply_run_folder, private_directory_mode);
  const directory_lock lock(apply_run_folder);
  if (options.finishes) return finish_deployment(user->group, options.timeout_s);
  const scratch_folder unpacked(apply_run_folder / "files");
  if (is_archive) output_of_program({"tar", "-xpmf", "-", "-C", unpacked.path().string()}, std::nullopt);
  const auto source = is_archive ? unpacked.path() : options.source;
  const scratch_folder transition(apply_run_folder / "transition");
  if (options.is_transition) write_transition(source, transition.path());
  const auto files = options.is_transition ? transition.path() : source;
  const auto names = names_to_install(options, files);
  staged_folder staged(files, names);
  return apply_run(options, staged, names, user->group).run(files);
}

}  // namespace troupe::tools::deployment
