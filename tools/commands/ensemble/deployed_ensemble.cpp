#include "tools/commands/ensemble/deployed_ensemble.hpp"

#include <algorithm>
#include <utility>

#include "base/printable.hpp"
#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "server/config/service_paths.hpp"
#include "tools/commands/setup/init_directory.hpp"
#include "tools/commands/setup/secured_ensemble.hpp"

namespace troupe::tools {

std::filesystem::path use_directory_of_init(ensemble_options& options) {
  if (options.directory.empty() || !std::filesystem::exists(options.directory / setup::members_file)) return {};
  auto directory = std::exchange(options.directory, {});
  const auto plan = setup::plan_in_directory({.directory = directory});
  const bool uses_tls = plan.config.secure_client_port != 0 && (plan.config.client_port == 0 || options.wants_tls());
  const auto address = [&](const setup::machine& one) {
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
  default_to(options.tls.certificate, setup::administrator + ".pem");
  return directory;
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
