#include "tools/commands/node/ensemble_directory.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <sstream>
#include <system_error>
#include <utility>

#include "actors/peer/secret.hpp"
#include "base/text.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/small_files.hpp"
#include "server/config/configuration_reader.hpp"
#include "server/config/listen_addresses.hpp"
#include "server/config/secret_files.hpp"
#include "tools/deployment/certificates/certificates.hpp"
#include "tools/deployment/certificates/secured_ensemble.hpp"
#include "tools/deployment/files.hpp"

namespace troupe::tools {
namespace {

namespace fs = std::filesystem;

fs::path node_directory(const fs::path& directory, int id) { return directory / ("node-" + std::to_string(id)); }

int port_at(int distance, const ensemble_plan& plan, int id) {
  const int above = plan.base_port + distance + plan.nodes;
  return plan.base_port + (above <= 65535 ? distance : -distance) + id - 1;
}

constexpr const char* secret_name = "link-secret";  ///< beside the nodes' directories

/// Two that create the same ensemble at once have the same: whoever comes first makes it.
void make_secret(const fs::path& directory) {
  const fs::path file = directory / secret_name;
  const fs::path fresh = directory / (secret_name + ("." + std::to_string(::getpid())));
  const int fd = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  const std::string text = peer::new_secret() + "\n";
  const bool good = fd >= 0 && ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  const int failed = errno;
  if (fd >= 0) ::close(fd);
  if (!good) throw std::system_error(failed, std::generic_category(), "cannot write " + fresh.string());
  std::error_code exists;
  fs::create_hard_link(fresh, file, exists);
  fs::remove(fresh);
}

int peer_port(const ensemble_plan& plan, int id) {
  return plan.peer_base_port ? *plan.peer_base_port + id - 1 : port_at(peer_port_distance, plan, id);
}

int actor_port(const ensemble_plan& plan, int id) {
  if (!plan.actor_base_port) return port_at(actor_port_distance, plan, id);
  return *plan.actor_base_port == 0 ? 0 : *plan.actor_base_port + id - 1;
}

int planned_http_port(const ensemble_plan& plan, int id) {
  if (!plan.http_base_port) return port_at(http_port_distance, plan, id);
  return *plan.http_base_port == 0 ? 0 : *plan.http_base_port + id - 1;
}

bool sets(const ensemble_plan& plan, const std::string& key) {
  return std::any_of(plan.settings.begin(), plan.settings.end(),
                     [&](const auto& setting) { return key_of_setting(setting) == key; });
}

std::string node_conf(const ensemble_plan& plan, int id) {
  std::string text =
      "; Written once by `troupe up`; you may edit it. `troupe node --print-config` shows every key with its default.\n"
      "[troupe]\n";
  const auto add_unless_set = [&](const std::string& line) {
    if (!sets(plan, key_of_setting(line))) text += line + "\n";
  };
  const std::string port_prefix = plan.is_secure ? "secure-" : "";
  text += "id = " + std::to_string(id) + "\n";
  text += "data-dir = \"data\"\n";
  add_unless_set("client-address = \"127.0.0.1\"");
  text += port_prefix + "client-port = " + std::to_string(plan.base_port + id - 1) + "\n";
  text += port_prefix + "actor-port = " + std::to_string(actor_port(plan, id)) + "\n";
  text += "http-port = " + std::to_string(planned_http_port(plan, id)) + "\n";
  text += "members = [\n";
  for (int i = 1; i <= plan.nodes; ++i)
    text += "  {id = " + std::to_string(i) + ", address = \"127.0.0.1:" + std::to_string(peer_port(plan, i)) + "\"},\n";
  text += "]\n";
  add_unless_set(std::string("peer-secret = \"../") + secret_name + "\"");
  text += "pid-file = \"pid\"\n";
  if (plan.is_secure) {
    text += "secure-metrics-port = " + std::to_string(port_at(metrics_port_distance, plan, id)) + "\n";
    for (const auto& line : deployment::security_settings()) add_unless_set(line);
  }
  if (!sets(plan, "max-client-connections")) {
    text +=
        "; All clients of a local ensemble come from one address, so connections per address are not limited.\n"
        "max-client-connections = 0\n";
  }
  for (const auto& setting : plan.settings) text += in_file_syntax(setting) + "\n";
  return text;
}

/// The certificates of a planned ensemble do not exist yet, so its ports are checked as ports without TLS.
void remove_tls(node_config& config) {
  config.client_address = config.secure_client_address;
  config.client_port = std::exchange(config.secure_client_port, 0);
  config.actor_port = std::exchange(config.secure_actor_port, 0);
  config.metrics_port = std::exchange(config.secure_metrics_port, 0);
  config.http_tls = false;
  config.link_tls = {};
}

void write_local_certificates(const fs::path& directory, const ensemble_plan& plan) {
  deployment::ensure_directory(directory, deployment::private_directory_mode);
  const directory_lock lock(directory);
  std::vector<deployment::node_place> places;
  places.reserve(static_cast<std::size_t>(plan.nodes));
  // ZooKeeper's client for Java verifies the name to which an address resolves.
  for (int id = 1; id <= plan.nodes; ++id)
    places.push_back({{"127.0.0.1", "localhost"}, node_directory(directory, id)});
  // `up` never renews them, so they last as long as their CA.
  // The clients' certificates also serve for trying out named actors, which accept connections.
  deployment::write_certificates(directory, places, deployment::ca_days, deployment::usage::client_and_server);
}

/// What is wrong with a file that is not written yet can only be one of the settings: "FILE:LINE: " would lead nowhere.
std::string without_place(const std::string& error, const std::string& file) {
  if (!error.starts_with(file)) return error;
  const auto end = error.find(": ", file.size());
  return end == std::string::npos ? error : "--set: " + error.substr(end + 2);
}

}  // namespace

pid_t ensemble_node::pid() const {
  const pid_t owner = read_pid(config.data_dir / "lock");  // stays there when the owner is gone
  return state_of(owner, config_file()) != process_state::absent ? owner : read_pid(pid_file());
}

ensemble plan_ensemble(const fs::path& directory, const ensemble_plan& plan) {
  for (const auto& setting : plan.settings)
    if (const auto refusal = refusal_of_other_group(setting)) throw usage_error(*refusal);
  if (plan.nodes < 1 || plan.nodes > 255) throw usage_error("--nodes must be from 1 to 255");
  if (plan.base_port < 1 || plan.base_port + plan.nodes - 1 > 65535) {
    throw usage_error("--base-port: client ports " + std::to_string(plan.base_port) + " to " +
                      std::to_string(plan.base_port + plan.nodes - 1) + " are not all within 1 to 65535");
  }
  ensemble result;
  for (int id = 1; id <= plan.nodes; ++id) {
    node_actor_config caf;
    const auto at = node_directory(directory, id);
    const auto file = (at / "node.conf").string();
    auto read = parse_configuration(node_conf(plan, id), file, at, caf);
    for (auto& error : read.errors) error = without_place(error, file);
    if (!read.errors.empty()) throw usage_error(joined(read.errors, "\n"));
    if (!sets(plan, "peer-secret")) read.config.link_secret.clear();  // is made with the ensemble
    if (plan.is_secure) remove_tls(read.config);
    result.push_back({at, std::move(read.config)});
  }
  return result;
}

ensemble create_ensemble(const fs::path& directory, const ensemble_plan& plan) {
  if (plan.is_secure) write_local_certificates(directory, plan);
  fs::create_directories(directory);
  make_secret(directory);
  const auto mode =
      has_passwords(plan_ensemble(directory, plan).front().config) ? deployment::secret_mode : deployment::public_mode;
  for (int id = 1; id <= plan.nodes; ++id) {
    const auto at = node_directory(directory, id);
    fs::create_directories(at);
    deployment::write_file(at / "node.conf", node_conf(plan, id), mode);
  }
  auto result = read_ensemble(directory);
  // Beside restored or imported data, a majority of new nodes could bootstrap an empty tree.
  const bool is_new = !has_data(result);
  for (const auto& node : result) {
    persistence::make_directory(node.config.data_dir);
    if (is_new) persistence::mark_new(node.config.data_dir);
  }
  return result;
}

bool has_data(const ensemble& nodes) {
  return std::ranges::any_of(nodes, [](const ensemble_node& node) {
    const auto found = persistence::read_directory(node.config.data_dir);
    return found.has_data() || found.has_next_data;
  });
}

bool holds_ensemble(const fs::path& directory) { return fs::exists(node_directory(directory, 1) / "node.conf"); }

ensemble read_ensemble(const fs::path& directory) {
  if (!holds_ensemble(directory)) {
    throw usage_error(directory.string() + " holds no ensemble (no node-1/node.conf): `troupe up --dir=" +
                      directory.string() + "` creates one");
  }
  ensemble result;
  for (int id = 1; fs::exists(node_directory(directory, id) / "node.conf"); ++id) {
    node_actor_config caf;
    const auto at = node_directory(directory, id);
    auto read = load_configuration(at / "node.conf", caf);
    if (!read.errors.empty()) throw usage_error(joined(read.errors, "\n"));
    result.push_back({at, with_known_addresses(read.config)});
  }
  const std::size_t expected = std::max<std::size_t>(1, result.front().config.members.size());
  if (result.size() < expected) {
    throw usage_error(directory.string() + " is incomplete: " + std::to_string(result.size()) + " of " +
                      std::to_string(expected) + " nodes have a node.conf. Remove it and run `troupe up` again");
  }
  // Since then members may have come and gone.
  for (auto& n : result)
    if (const auto changed = persistence::read_directory(n.config.data_dir).usable_members(n.config.membership()))
      n.config.take_members(*changed);
  return result;
}

bool has_setting(const ensemble& nodes, const std::string& setting) {
  const auto line = "\n" + in_file_syntax(setting) + "\n";
  return std::ranges::all_of(nodes, [&](const ensemble_node& node) {
    std::ostringstream file;
    file << std::ifstream(node.config_file()).rdbuf() << '\n';
    auto text = file.str();
    std::erase(text, '\r');
    return text.find(line) != std::string::npos;
  });
}

endpoint client_endpoint(const node_config& config) {
  if (config.client_port == 0) return {config.secure_client_address, config.secure_client_port};
  return {config.client_address, config.client_port};
}

endpoint actor_endpoint(const node_config& config) {
  const bool has_only_tls = config.client_port == 0 && config.actor_port == 0;
  return {config.actor_address, has_only_tls ? config.secure_actor_port : config.actor_port};
}

std::string connect_string(const ensemble& nodes) {
  return joined(nodes, ",", [](const auto& n) { return client_endpoint(n.config).text(); });
}

// The network namespace, whose ports they are: every user may open it, and nothing is left behind.
free_ports_lock::free_ports_lock() : held_lock("/proc/self/ns/net", O_RDONLY) {}

}  // namespace troupe::tools
