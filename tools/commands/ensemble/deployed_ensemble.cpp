#include "tools/commands/ensemble/deployed_ensemble.hpp"

#include <sys/wait.h>

#include <algorithm>
#include <format>
#include <iostream>
#include <utility>

#include "base/printable.hpp"
#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "server/config/service_paths.hpp"
#include "tools/deployment/certificates/secured_ensemble.hpp"
#include "tools/deployment/directory/init_directory.hpp"
#include "tools/deployment/remote/remote_machine.hpp"

namespace troupe::tools {

std::filesystem::path use_directory_of_init(ensemble_options& options) {
  if (options.directory.empty() || !std::filesystem::exists(options.directory / deployment::members_file)) return {};
  auto directory = std::exchange(options.directory, {});
  const auto plan = deployment::plan_in_directory({.directory = directory});
  const bool uses_tls = plan.config.secure_client_port != 0 && (plan.config.client_port == 0 || options.wants_tls());
  const auto address = [&](const deployment::machine& one) {
    return endpoint{one.host, uses_tls ? one.config.secure_client_port : one.config.client_port}.text();
  };
  if (options.servers.empty()) options.servers = joined(plan.machines, ",", address);
  if (!uses_tls) {
    options.tls = {};  // The variables of the environment may be those of another ensemble.
    return directory;
  }
  const auto default_to = [&](auto& option, const std::string& name) {
    if (option.empty() && std::filesystem::exists(directory / name)) option = directory / name;
  };
  default_to(options.tls.authorities, "ca.pem");
  default_to(options.tls.certificate, deployment::administrator + ".pem");
  return directory;
}

std::vector<std::string> machines_to_ask(const ensemble_options& given) {
  auto options = given;
  const auto directory = use_directory_of_init(options);
  if (directory.empty() || !given.servers.empty()) return {};
  const auto config = deployment::plan_in_directory({.directory = directory}).config;
  const bool has_word =
      std::ranges::contains(config.four_letter_words, "diag") || std::ranges::contains(config.four_letter_words, "*");
  const bool lacks_files = options.tls.authorities.empty() ||
                           (config.tls.of_clients == tls::demand::need && options.tls.certificate.empty());
  if (has_word && (config.client_port != 0 || !lacks_files)) return {};
  return deployment::listed_hosts(directory);
}

int print_status_of_machines(const std::vector<std::string>& hosts, const std::string& options) {
  constexpr deployment::ssh_limits limits{.timeout_s = 10, .total_s = 3600};
  for (const bool needs_node : {true, false}) {
    for (const auto& host : hosts) {
      // 255 is also the exit code of ssh.
      const auto* condition = needs_node ? "systemctl is-active --quiet troupe || exit 255; " : "";
      const auto result = deployment::run_on(host, std::format("{}sudo troupe status{}", condition, options), limits);
      if (deployment::is_unreachable(result)) continue;
      std::cout << printable_lines(result.output) << std::flush;
      return WIFEXITED(result.status) && std::cout ? WEXITSTATUS(result.status) : 1;
    }
  }
  throw std::runtime_error("the state of the ensemble is unknown: ssh reaches none of " + joined(hosts, ", "));
}

std::string deployment_note(const status::ensemble_status& now, const std::filesystem::path& directory) {
  if (std::ranges::all_of(now.findings, [](const auto& found) { return found.remedies.empty(); })) return {};
  if (!directory.empty())
    return "\nWhere a remedy changes a setting, a certificate or another file in /etc/troupe, make the change in " +
           printable(directory.string()) +
           " instead, and run:\n      troupe deploy --dir=" + printable(status::shell_word(directory.string())) + "\n";
  const auto is_packaged = [](const status::node_entry& node) {
    return node.deployed && node.deployed->started_by == status::deployment::kind::systemd &&
           node.deployed->config_file == service_paths::node_conf;
  };
  if (std::ranges::none_of(now.view.nodes, is_packaged)) return {};
  return "\nIf `troupe deploy` manages these nodes, change no file in /etc/troupe: make the change in its directory, "
         "and "
         "deploy.\n";
}

}  // namespace troupe::tools
