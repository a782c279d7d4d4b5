#include "tools/commands/node/node_check.hpp"

#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <iostream>

#include "actors/mirror/login_guard.hpp"
#include "base/base64.hpp"
#include "base/net/kerberos/environment.hpp"
#include "base/printable.hpp"
#include "cluster/status/codec.hpp"
#include "cluster/status/wording.hpp"
#include "migration/mirror/note.hpp"
#include "persistence/directory/pause.hpp"
#include "server/check/restart_check.hpp"
#include "server/check/service_job.hpp"
#include "server/check/service_user.hpp"
#include "server/config/mirror_config.hpp"
#include "server/config/service_paths.hpp"
#include "server/node/local_status.hpp"
#include "server/node/start_record.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/node/process.hpp"

namespace troupe::tools {

namespace {

/// Longer than the waits for the repository, the peers and ZooKeeper together.
constexpr int service_check_timeout_s = 90;

/// A node that was started in the foreground may use the file of the service too.
bool is_run_by_service(const node_source& source, const node_config& config) {
  std::error_code ignored;
  return local_node_source().has_file_of(source) &&
         !std::filesystem::exists(actors::start_record_file(config.data_dir), ignored) &&
         actors::has_packaged_service();
}

/// `given` has only the flags of the command line, because the job finds those of the service in its own environment.
int check_in_service_job(const node_source& given, const node_check_options& options) {
  if (::geteuid() != 0) throw usage_error("--as-service needs root; run the command with sudo");
  actors::service_job job{.arguments = {"node", "--check"}, .timeout_s = service_check_timeout_s};
  auto& words = job.arguments;
  if (options.skips_peers) words.emplace_back("--no-peers");
  if (!given.empty())
    words.push_back((given.zoo_cfg.empty() ? "--config-file=" : "--zoo-cfg=") +
                    std::filesystem::absolute(given.file()).string());
  for (const auto& setting : given.settings) words.push_back("--set=" + setting);
  for (const auto& definition : given.definitions) words.push_back("--property=" + definition);
  const auto result = actors::run_as_service(job);
  if (!result) throw std::runtime_error(actors::check_timeout_text(job.timeout_s));
  std::cerr << result->errors;
  std::cout << result->output;
  return std::cout.flush() ? result->exit_code : 1;
}

/// Nothing: the check runs as the caller.
std::optional<actors::service_user> user_of_node(const node_check_options& options, const node_config& config) {
  if (!options.user.empty()) {
    const auto named = actors::find_user(options.user);
    if (!named) throw usage_error("--user=" + options.user + ": this machine has no such user");
    if (named->id != ::geteuid() && ::geteuid() != 0) throw usage_error("--user needs root; run the command with sudo");
    return named;
  }
  if (::geteuid() != 0 || actors::is_service_job()) return std::nullopt;
  // The node has created its lock file, whereas the directory may be a volume that belongs to root.
  struct stat lock{};
  if (::stat((config.data_dir / "lock").c_str(), &lock) != 0) return std::nullopt;
  return actors::find_user(std::to_string(lock.st_uid)).value_or(actors::service_user{"", lock.st_uid, lock.st_gid});
}

/// Why the node would serve no client as a mirror. Empty if it would serve. A running node leaves this test to its mirror actor.
std::string mirror_obstacle_of(const node_config& config) {
  if (!config.mirrors()) return {};
  const auto note = mirror::read_note(config.data_dir, persistence::system_medium());
  if (note && note->has_cut_over_begun()) return {};
  actors::login_guard guard(ports_to_test(config), config.enforced_schemes);
  guard.test_now();
  return guard.obstacle();
}

/// Why the running node keeps revocations that a start would not find in `tls-crl`. Empty if it keeps none.
std::string rejection_of_revocation_list(const node_config& config) {
  const auto& file = config.tls.revocation_lists;
  if (file.empty() || !persistence::is_used_by_node(config.data_dir)) return {};
  const auto text = actors::read_local_status(read_pid(config.data_dir / "lock"));
  if (!text) return {};
  const auto view = status::decode_status(shared_bytes::copy_of(from_base64(*text).value_or(""))).view;
  const auto* report = view.report_of(view.self);
  return report != nullptr && report->tls.crl_file == file ? report->tls.crl_problem : "";
}

void print_check_problems(const actors::check_result& result) {
  for (const auto& error : result.errors) complain(error);
  for (const auto& error : result.repository_errors) complain(error);
  for (const auto& [peer, reason] : result.refusals)
    complain("the connection with " + status::node_text(peer) + " would be refused: " + reason);
  for (const auto& warning : result.certificate_warnings) complain("warning: " + warning);
}

std::string check_verdict(const actors::check_result& result, bool serves_clients, bool keeps_revocations) {
  if (!result.errors.empty()) return "the node would not start with these files";
  if (!keeps_revocations) return "the node would start, but would admit revoked certificates";
  if (result.is_locked_out) return "the node would start, but could not rejoin";
  if (!result.refusals.empty()) return "the node would start, but could not connect to all peers";
  if (!serves_clients) return "the node would start, but would serve no client";
  if (!result.repository_errors.empty())
    return "the node would start, but could not take backups. If no node has data yet, it would not serve until it can "
           "read the repository";
  if (result.accepting_peers.empty()) return "the node would start";
  return "the node would start, and is accepted by " + status::nodes_text(result.accepting_peers);
}

}  // namespace

void node_check_options::add_to(CLI::App& node_command) {
  auto* check = node_command
                    .add_flag("--check", is_wanted,
                              "checks that the node would start and rejoin with the files on its disk, and exits.\n"
                              "It changes nothing, and the node may be running. The default is this machine's node")
                    ->excludes("--print-config");
  node_command
      .add_flag("--no-peers", skips_peers, "with --check: does not connect to the peers, or to a mirror's ZooKeeper")
      ->needs(check);
  auto* as_service =
      node_command
          .add_flag("--as-service", is_for_service,
                    "with --check, for root: systemd runs the check with the user, environment and sandbox of\n"
                    "the service. This is the default for the service's configuration file")
          ->needs(check);
  node_command
      .add_option("--user", user,
                  "with --check, for root: the user that runs the node. The default is the user of the\n"
                  "service, or else the user that last ran the node")
      ->type_name("NAME")
      ->excludes(as_service)
      ->needs(check);
}

std::vector<std::string> node_check_options::arguments() const {
  std::vector<std::string> words;
  if (is_wanted) words.emplace_back("--check");
  if (skips_peers) words.emplace_back("--no-peers");
  if (is_for_service) words.emplace_back("--as-service");
  if (!user.empty()) words.push_back("--user=" + user);
  return words;
}

int check_node(node_source source, const node_check_options& options) {
  const auto given = source;
  if (options.is_for_service) return check_in_service_job(given, options);
  if (source.empty()) {
    const auto local = local_node_source();
    source.config_file = local.config_file;
    source.zoo_cfg = local.zoo_cfg;
  }
  if (source.empty())
    throw usage_error(std::string("--check: this user cannot read ") + service_paths::node_conf +
                      "; run the command with sudo, or name a file with --config-file=FILE");
  source = with_service_settings(std::move(source));
  node_actor_config caf;
  const auto first = load_node_source(source, caf);
  const auto& config = first.loaded.config;
  if (::geteuid() == 0 && options.user.empty() && !actors::is_service_job() && is_run_by_service(source, config))
    return check_in_service_job(given, options);
  for (const auto& remark : first.remarks) complain(remark);
  kerberos::use_configuration(config.kerberos_config);
  spdlog::set_level(spdlog::level::off);  // The code of the start logs its progress.

  const actors::check_options how{.asks_peers = !options.skips_peers, .loads_plugins = true};
  const auto rejection = rejection_of_revocation_list(config);
  // The node's user may control the code of the plug-ins, so the process drops root's privileges permanently.
  if (const auto user = user_of_node(options, config); user && user->id != ::geteuid()) actors::become(*user);
  const auto load = [&] {
    node_actor_config unused;
    return load_node_source(source, unused).loaded;
  };
  const auto result = actors::check_restart(load, how);
  const auto mirror_obstacle = result.errors.empty() && how.asks_peers ? mirror_obstacle_of(config) : std::string();

  print_check_problems(result);
  if (!mirror_obstacle.empty()) complain(mirror_obstacle);
  if (result.errors.empty() && !rejection.empty())
    complain(rejection + ". Put the current list of each CA into that file");
  for (const auto& [peer, reason] : result.unchecked)
    std::cout << status::node_text(peer) << " is unchecked: " << printable(reason) << "\n";
  std::cout << printable(source.file().string()) << ": "
            << check_verdict(result, mirror_obstacle.empty(), rejection.empty()) << std::endl;
  if (!result.errors.empty()) return 2;
  return result.passes() && mirror_obstacle.empty() && rejection.empty() && std::cout ? 0 : 1;
}

}  // namespace troupe::tools
