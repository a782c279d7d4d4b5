/// `troupe status`: the state of every node of an ensemble, and what is wrong with it.

#include <netdb.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "actors/admin/status_json.hpp"
#include "base/clock.hpp"
#include "base/printable.hpp"
#include "cluster/status/findings.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/ensemble_nodes.hpp"
#include "tools/commands/ensemble/deployed_ensemble.hpp"
#include "tools/commands/ensemble/status_text.hpp"
#include "tools/operations/status/lifecycle.hpp"

namespace troupe::tools {

namespace {

struct status_options {
  ensemble_options ensemble;
  std::filesystem::path directory_of_init;  ///< empty unless --dir has named one
  bool json = false;
  bool watch = false;
  bool strict = false;
  bool wait = false;
  bool skips_restart_check = false;
  std::optional<int> node_to_stop;
};

constexpr auto watch_interval = std::chrono::seconds(2);

std::string status_output(const surveyed_ensemble& surveyed, const status_options& options) {
  if (options.json) return admin::status_json(surveyed.now) + "\n";
  return status_text(surveyed, deployment_note(surveyed.now, options.directory_of_init));
}

/// Has every key of admin::status_json, so that a script needs no special case.
std::string unknown_status_json(const std::string& error) {
  using json = nlohmann::ordered_json;
  const json unknown{{"ensemble", nullptr},    {"node", nullptr},    {"now_ms", system_clock_ms()},
                     {"state", "unknown"},     {"serving", nullptr}, {"leader", nullptr},
                     {"nodes", json::array()}, {"backups", nullptr}, {"findings", json::array()},
                     {"error", error}};
  return printable_json(unknown.dump(-1, ' ', false, json::error_handler_t::replace)) + "\n";
}

int print_status(const status_options& options) try {
  const auto surveyed = survey_ensemble(options.ensemble);
  std::cout << status_output(surveyed, options) << std::flush;
  const bool passes = status::quorum_serves(surveyed.now.view) && !(options.strict && surveyed.now.has_warnings());
  return std::cout && passes ? 0 : 1;
} catch (const usage_error&) {
  throw;
} catch (const std::runtime_error& e) {
  if (options.json) std::cout << unknown_status_json(e.what()) << std::flush;
  throw;
}

status::stop_verdict print_stop_verdict(const status_options& options, const status::ensemble_view& view, int id) {
  if (view.find(static_cast<node_id>(id)) == nullptr)
    throw usage_error("--safe-to-stop: the ensemble has no node " + std::to_string(id) + "; its members are " +
                      zab::ids_text(view.members));
  const bool checks_restart = !options.skips_restart_check;
  const auto survey_after = [&](int pause_ms) {
    std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));
    return survey_ensemble(options.ensemble, checks_restart).now.view;
  };
  auto verdict = operations::confirm_safe_to_stop(view, static_cast<node_id>(id), survey_after, checks_restart);
  std::cout << "node " << id << (verdict.safe ? " is" : " is not") << " safe to stop: " << printable(verdict.reason)
            << std::endl;
  if (verdict.cannot_return)
    complain(
        "correct the files, and repeat this command; `troupe node --check` on the node's machine shows the details. "
        "To stop the node anyway, add --skip-restart-check");
  if (verdict.is_unchecked)
    complain(
        "run this command on the node's machine, as root or as the node's user and without --server, or add diag to "
        "`four-letter-words`. To stop the node unchecked, add --skip-restart-check");
  return verdict;
}

/// False if the name server fails, because the name may still exist.
bool has_unknown_host(const zab::member& member) {
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(member.address.host.c_str(), nullptr, nullptr, &found);
  if (error == 0) ::freeaddrinfo(found);
  return error == EAI_NONAME;
}

int check_safe_to_stop(const status_options& options, int id) {
  operations::stop_delay delay(steady_clock_ms());
  while (true) {
    const auto view = survey_ensemble(options.ensemble).now.view;
    const auto verdict = print_stop_verdict(options, view, id);
    if (verdict.safe) return std::cout ? 0 : 1;
    if (!options.wait || verdict.cannot_return || verdict.is_unchecked ||
        !delay.keeps_waiting(view.members, static_cast<node_id>(id), status::quorum_serves(view), steady_clock_ms()))
      return 1;
    // An uninstall from Kubernetes deletes the names. A caller with --server may be outside, and never know them.
    if (options.ensemble.servers.empty() && std::ranges::all_of(view.members.members, has_unknown_host)) {
      complain("not waiting: the host names of all members are gone, so no voter can come back");
      return 1;
    }
    std::this_thread::sleep_for(watch_interval);
  }
}

/// Runs until a signal ends it, or until its output is closed.
int watch_status(const status_options& options) {
  const bool redraws = !options.json && ::isatty(STDOUT_FILENO) != 0;
  std::vector<status::finding> earlier;
  while (std::cout) {
    std::string text;
    try {
      auto surveyed = survey_ensemble(options.ensemble);
      // While no node answers, only this process knows since when.
      if (surveyed.now.view.self == 0) surveyed.now.findings = status::diagnose(surveyed.now.view, earlier);
      earlier = surveyed.now.findings;
      text = status_output(surveyed, options);
    } catch (const usage_error&) {
      throw;
    } catch (const std::runtime_error& e) {
      if (options.json) complain(e.what());
      text = options.json ? unknown_status_json(e.what()) : complaint(e.what());
    }
    if (!options.json) std::cout << (redraws ? "\x1b[H\x1b[2J" : "\n") << utc_text(system_clock_ms()) << "\n";
    std::cout << text << std::flush;
    std::this_thread::sleep_for(watch_interval);
  }
  return 1;
}

int status_through_ssh(const status_options& options, const std::vector<std::string>& hosts) {
  std::string words = options.node_to_stop ? " --safe-to-stop=" + std::to_string(*options.node_to_stop) : "";
  if (options.json) words += " --json";
  if (options.strict) words += " --strict";
  if (options.wait) words += " --wait";
  if (options.skips_restart_check) words += " --skip-restart-check";
  for (;; std::this_thread::sleep_for(watch_interval)) {
    const int code = print_status_of_machines(hosts, words);
    if (!options.watch || !std::cout) return code;
  }
}

}  // namespace

run_command add_status(CLI::App& app) {
  auto options = std::make_shared<status_options>();
  auto* command =
      app.add_subcommand("status",
                         "Prints the state of every node, what is wrong, and the commands that fix it; exit\n"
                         "code 1 unless a quorum serves. Without options it asks the node of this machine.");
  options->ensemble.add_to(*command);
  command->get_option("--dir")->description("the ensemble in this directory of `troupe init` or `troupe up`");
  auto* json = command->add_flag("--json", options->json, "prints one line of JSON");
  auto* watch = command->add_flag("--watch", options->watch, "prints the status again every 2 seconds");
  auto* strict = command->add_flag("--strict", options->strict, "exit code 1 also for a warning")->excludes(watch);
  command
      ->add_option("--safe-to-stop", options->node_to_stop,
                   "exit code 0 only if a quorum stays in sync without this node, and the node could\n"
                   "start and rejoin with the files that are on its disk now")
      ->type_name("ID")
      ->check(CLI::Range(1, 255).description(""))
      ->excludes(json)
      ->excludes(watch)
      ->excludes(strict);
  command
      ->add_flag("--wait", options->wait,
                 "with --safe-to-stop: waits until the node is safe to stop, unless the ensemble is down\n"
                 "or has too few voters for that")
      ->needs("--safe-to-stop");
  command
      ->add_flag("--skip-restart-check", options->skips_restart_check,
                 "with --safe-to-stop: does not check whether the node could come back")
      ->needs("--safe-to-stop");
  return [options] {
    if (const auto hosts = machines_to_ask(options->ensemble); !hosts.empty())
      return status_through_ssh(*options, hosts);
    options->directory_of_init = use_directory_of_init(options->ensemble);
    if (options->node_to_stop) return check_safe_to_stop(*options, *options->node_to_stop);
    return options->watch ? watch_status(*options) : print_status(*options);
  };
}

}  // namespace troupe::tools
