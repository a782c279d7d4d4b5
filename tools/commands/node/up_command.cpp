/// `troupe up`: makes an ensemble on this machine, or starts what does not run of one, and waits until it serves.

#include <sys/wait.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <chrono>
#include <format>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <system_error>
#include <thread>

#include "base/text.hpp"
#include "persistence/backup/operations/maintenance.hpp"
#include "server/backup/any_backup.hpp"
#include "server/backup/backup_repository.hpp"
#include "server/check/own_files.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/network_access.hpp"
#include "tools/commands/common/progress_bar.hpp"
#include "tools/commands/node/ensemble_directory.hpp"
#include "tools/commands/node/process.hpp"
#include "tools/deployment/certificates/secured_ensemble.hpp"
#include "tools/operations/status/node_words.hpp"

namespace troupe::tools {
namespace {

struct up_options {
  std::filesystem::path directory;
  std::optional<int> nodes;            ///< default 3; on an existing directory it must agree
  std::optional<int> base_port;        ///< default 2181; on an existing directory it must agree
  std::optional<int> actor_base_port;  ///< default: base_port + 1000; 0: none
  std::optional<int> peer_base_port;   ///< default: base_port + 500
  bool is_secure = false;              ///< on an existing directory it must agree
  bool next_free = false;              ///< a new ensemble takes the next base port whose ports are all free
  std::vector<std::string> settings;   ///< KEY=VALUE for group troupe of a new ensemble's nodes
};

using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;

constexpr auto quorum_patience = 60s;
constexpr auto rest_patience = 3s;    ///< for the nodes that a quorum does not need
constexpr auto dying_patience = 30s;  ///< for the kernel to take a killed node apart
constexpr auto listing_timeout = 30s;
constexpr int probe_timeout_ms = 200;
constexpr int default_base_port = 2181;
constexpr int default_secure_base_port = 2281;

void check_agreement(const up_options& options, const ensemble& nodes) {
  const auto in_dir = "but " + options.directory.string() + " holds an ensemble ";
  if (options.nodes && *options.nodes != static_cast<int>(nodes.size())) {
    throw usage_error("--nodes=" + std::to_string(*options.nodes) + ", " + in_dir + "of " +
                      std::to_string(nodes.size()) + ": leave --nodes out, or choose another --dir");
  }
  const auto& first = nodes.front().config;
  if (options.is_secure && (first.client_port != 0 || first.enforced_schemes.empty())) {
    throw usage_error("--secure is for a new ensemble, " + in_dir +
                      "that admits clients without TLS or without a login: choose another --dir");
  }
  const int first_actor_port = actor_endpoint(first).port;
  const bool has_other_peer_port =
      options.peer_base_port && first.peer_address && *options.peer_base_port != first.peer_address->port;
  if (options.actor_base_port.value_or(first_actor_port) != first_actor_port || has_other_peer_port) {
    throw usage_error("--actor-base-port and --peer-base-port are for a new ensemble, " + in_dir +
                      "with other ports: edit its node-*/node.conf");
  }
  if (options.base_port && *options.base_port != client_endpoint(first).port) {
    throw usage_error("--base-port=" + std::to_string(*options.base_port) + ", " + in_dir + "at " +
                      std::to_string(client_endpoint(first).port) + ": leave --base-port out, or choose another --dir");
  }
}

std::string obstacles_of(const ensemble& nodes, std::int64_t patience_ms) {
  std::string result;
  for (const auto& n : nodes) {
    for (const auto& e : actors::start_obstacles(n.config, patience_ms)) append_item(result, "\n", n.name() + ": " + e);
  }
  return result;
}

/// Those that `up` gives each node itself.
constexpr std::array keys_of_up{"id", "data-dir", "client-port", "members", "peer-address", "pid-file"};
constexpr std::array keys_of_secure_up{"secure-client-port", "secure-actor-port", "secure-metrics-port"};

void take_setting(const std::string& setting, ensemble_plan& plan) {
  const auto equals = setting.find('=');
  if (equals == std::string::npos) throw usage_error("--set=" + setting + " is not KEY=VALUE");
  const std::string key = setting.substr(0, equals);
  const std::string value = setting.substr(equals + 1);
  if (std::ranges::count(keys_of_up, key) != 0 || (plan.is_secure && std::ranges::count(keys_of_secure_up, key) != 0)) {
    throw usage_error(
        "--set=" + key +
        ": this key differs for each node; --base-port, --peer-base-port and --actor-base-port choose ports");
  }
  if (key != "actor-port" && key != "http-port") {
    plan.settings.push_back(key + " = " + value);
    return;
  }
  // Each node has its own here too, but one number says what is meant.
  const auto port = parse_integer<std::uint16_t>(value);
  if (!port) {
    throw usage_error("--set=" + setting + ": '" + key + "' must be a whole number from 0 to 65535");
  }
  (key == "actor-port" ? plan.actor_base_port : plan.http_base_port) = *port;
}

/// The command that created an ensemble may be repeated, but it changes no file.
void check_settings_agree(const up_options& options, const ensemble& nodes) {
  const auto& first = nodes.front().config;
  const int first_actor_port = actor_endpoint(first).port;
  for (const auto& setting : options.settings) {
    ensemble_plan plan;
    take_setting(setting, plan);
    const bool agrees = plan.actor_base_port.value_or(first_actor_port) == first_actor_port &&
                        plan.http_base_port.value_or(first.http_port) == first.http_port &&
                        (plan.settings.empty() || has_setting(nodes, plan.settings.front()));
    if (agrees) continue;
    throw usage_error("--set is for a new ensemble, but " + options.directory.string() +
                      " holds an ensemble without this value of '" + setting.substr(0, setting.find('=')) +
                      "': edit its node-*/node.conf, or leave that --set out");
  }
}

/// All ports of the next try, those that were chosen too.
void move_on(ensemble_plan& plan) {
  ++plan.base_port;
  if (plan.actor_base_port && *plan.actor_base_port != 0) ++*plan.actor_base_port;
  if (plan.peer_base_port) ++*plan.peer_base_port;
  if (plan.http_base_port && *plan.http_base_port != 0) ++*plan.http_base_port;
}

backup::store open_without_key(const backup_config& config) {
  const auto is_late = [deadline = steady::now() + listing_timeout] { return steady::now() > deadline; };
  return {backup_service::open_repository_files(config, {}, is_late), {}};
}

/// Empty also if the repository cannot be read, because it may not have been created yet.
std::string any_backup_of(const backup_config& config) try {
  const progress_line listing("listing the backup repository");
  return backup_service::any_backup_file(open_without_key(config));
} catch (const std::exception&) {
  return {};
}

/// The ensemble serves without its repository, and its status then names the command.
void create_repository_of(const node_config& node) try {
  const auto& config = node.backup;
  const progress_line creating("creating the backup repository");
  if (config.in_directory()) backup::create_repository_directory(config.to, node.data_dir);
  auto repository = open_without_key(config);
  backup::initialize_repository(repository, persistence::system_medium().fresh_id());
} catch (const std::exception& e) {
  complain(
      std::format("the backup repository was not created: {}. Correct that, and run `troupe backup init`", e.what()));
}

/// The nodes of a new ensemble are marked as new, so they do not look for backups themselves.
void refuse_empty_tree_beside_backups(const ensemble& planned) {
  const auto& first = planned.front().config;
  if (!first.backup.on() || has_data(planned)) return;
  const auto file = any_backup_of(first.backup);
  if (file.empty()) return;
  throw usage_error("the backup repository has " + file +
                    ", so a new ensemble would serve an empty tree beside those backups. To get their data, run "
                    "`troupe restore --repository=WHERE --into=" +
                    first.data_dir.string() + "`, and repeat this command. Otherwise name another repository");
}

ensemble make_ensemble(const up_options& options) {
  ensemble_plan plan;
  plan.nodes = options.nodes.value_or(plan.nodes);
  plan.is_secure = options.is_secure;
  plan.base_port = options.base_port.value_or(plan.is_secure ? default_secure_base_port : default_base_port);
  for (const auto& setting : options.settings) take_setting(setting, plan);
  if (options.actor_base_port) plan.actor_base_port = options.actor_base_port;
  plan.peer_base_port = options.peer_base_port;
  const bool named = std::any_of(options.settings.begin(), options.settings.end(),
                                 [](const auto& setting) { return setting.starts_with("ensemble"); });
  // Nodes of two directories that were given the same ports must not take each other for peers. Two that create the same
  // directory at once write the same.
  const auto name = std::hash<std::string>{}(options.directory.string());
  if (!named) plan.settings.push_back("ensemble = \"troupe-" + std::to_string(name) + "\"");
  auto planned = plan_ensemble(options.directory, plan);
  auto obstacles = obstacles_of(planned, 0);
  while (!obstacles.empty() && options.next_free) {
    move_on(plan);
    planned = plan_ensemble(options.directory, plan);  // ends with a usage_error at the last port
    obstacles = obstacles_of(planned, 0);
  }
  if (!obstacles.empty()) throw usage_error(obstacles + "\nIf ports are in use, --next-free takes the next free ones");
  refuse_empty_tree_beside_backups(planned);
  const bool starts_empty = !has_data(planned);
  auto created = create_ensemble(options.directory, plan);
  if (starts_empty && created.front().config.backup.on()) create_repository_of(created.front().config);
  return created;
}

/// Where clients that are actors connect, and peers: what `up` prints before its last line.
void print_other_ports(std::ostream& out, const ensemble& nodes) {
  std::string actors;
  std::string peers;
  std::string pages;
  std::string metrics;
  for (const auto& n : nodes) {
    const auto& c = n.config;
    if (c.http_port != 0)
      append_item(pages, " ", (c.http_tls ? "https://" : "http://") + endpoint{c.http_address, c.http_port}.text());
    if (actor_endpoint(c).port != 0) append_item(actors, ",", actor_endpoint(c).text());
    if (c.secure_metrics_port != 0)
      append_item(metrics, " ", "https://" + endpoint{c.metrics_address, c.secure_metrics_port}.text() + "/metrics");
    if (c.peer_address) append_item(peers, ",", c.peer_address->text());
  }
  if (!peers.empty()) out << "peers:  " << peers << "\n";
  if (!actors.empty()) out << "actors: " << actors << "\n";
  if (!pages.empty()) out << "console: " << pages << "\n";
  if (!metrics.empty()) out << "metrics: " << metrics << "\n";
}

/// Why a node ended, as its log says it last.
std::string last_words(const std::filesystem::path& log) {
  std::string line = tail(log, 1);
  const auto first = line.find_first_not_of(' ');
  line = first == std::string::npos ? "" : line.substr(first, line.find('\n') - first);
  const std::string program = "troupe: ";
  if (line.starts_with(program)) line.erase(0, program.size());
  return line.empty() ? "its server log is empty" : line;
}

class starter {
 public:
  explicit starter(const ensemble& nodes) : nodes_(nodes) {}

  void start_missing() {
    for (const auto& n : nodes_) {
      if (n.state() != process_state::dying) continue;
      const auto deadline = steady::now() + dying_patience;
      while (n.state() == process_state::dying && steady::now() < deadline) std::this_thread::sleep_for(poll_interval);
    }
    ensemble missing;
    for (const auto& n : nodes_) {
      if (n.state() != process_state::running) missing.push_back(n);
    }
    const auto obstacles = obstacles_of(missing, 1000);
    if (!obstacles.empty()) throw usage_error(obstacles);
    for (const auto& n : missing) start(n);
  }

  /// True once a quorum serves; false if it cannot, or did not in time.
  bool wait() {
    const progress_line waiting("waiting for a quorum to serve");
    const auto deadline = steady::now() + quorum_patience;
    while (steady::now() < deadline) {
      look_around();
      if (serves()) {
        wait_for_rest();
        return true;
      }
      if (!possible()) return false;
      std::this_thread::sleep_for(poll_interval);
    }
    return false;
  }

  /// Whether there were any.
  bool report_failed() const {
    for (const auto& [id, why] : failed_) complain(why);
    return !failed_.empty();
  }

  void report_all() const {
    for (const auto& n : nodes_) {
      if (serving_.count(n.config.id) != 0) continue;
      std::cerr << n.name() << " does not serve; the end of " << n.log().string() << ":\n" << tail(n.log(), 15);
    }
  }

 private:
  void start(const ensemble_node& n) {
    const pid_t pid = start_node(n.config_file(), n.log());
    write_pid(n.pid_file(), pid);
    children_[n.config.id] = pid;
  }

  /// Who serves, and which of those that we started ended. One that we found running but that was being killed is
  /// started again.
  void look_around() {
    serving_.clear();
    led_ = false;
    for (const auto& n : nodes_) {
      const auto port = port_of(n.config);
      network_access access({port}, probe_timeout_ms);
      if (const auto role = operations::serving_role(access, port.where, n.config.data_dir.string())) {
        serving_.insert(n.config.id);
        led_ = led_ || role == status::node_role::leader || role == status::node_role::standalone;
      }
      const auto child = children_.find(n.config.id);
      if (child == children_.end()) {
        if (n.state() == process_state::absent) start(n);
      } else if (int status = 0; failed_.count(n.config.id) == 0 && ::waitpid(child->second, &status, WNOHANG) > 0) {
        failed_[n.config.id] = n.name() + " ended (" + (WIFSIGNALED(status) ? "signal " : "exit code ") +
                               std::to_string(WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status)) +
                               "): " + last_words(n.log()) + "; see " + n.log().string();
      }
    }
  }

  bool quorum_of(const std::set<node_id>& ids) const {
    return nodes_.front().config.membership().quorum(std::vector<node_id>(ids.begin(), ids.end()));
  }
  bool serves() const { return led_ && quorum_of(serving_); }
  bool possible() const {
    std::set<node_id> alive;
    for (const auto& n : nodes_) {
      if (failed_.count(n.config.id) == 0) alive.insert(n.config.id);
    }
    return quorum_of(alive);
  }

  void wait_for_rest() {
    const auto deadline = steady::now() + rest_patience;
    while (serving_.size() + failed_.size() < nodes_.size() && steady::now() < deadline) {
      std::this_thread::sleep_for(poll_interval);
      look_around();
    }
  }

  const ensemble& nodes_;
  std::map<node_id, pid_t> children_;
  std::map<node_id, std::string> failed_;
  std::set<node_id> serving_;
  bool led_ = false;
};

int up_command(const up_options& options) {
  std::optional<free_ports_lock> ports;  // before the look at the directory, which whoever has it may be filling
  try {
    if (options.next_free) ports.emplace();
  } catch (const std::system_error&) {
    // A sandbox without it: two at once may get into each other's way.
  }
  const bool existed = holds_ensemble(options.directory);
  ensemble nodes;
  if (existed) {
    nodes = read_ensemble(options.directory);
    check_agreement(options, nodes);
    check_settings_agree(options, nodes);
  } else {
    nodes = make_ensemble(options);
  }
  const directory_lock lock(options.directory);
  starter s(nodes);
  s.start_missing();
  const bool good = s.wait();
  const bool any_failed = s.report_failed();
  if (!good) {
    s.report_all();
    complain("no quorum serves; `troupe down --dir=" + options.directory.string() + "` stops the running nodes");
    return 1;
  }
  print_other_ports(std::cout, nodes);
  if (options.is_secure) std::cout << "login: " << deployment::administrator_options(options.directory) << "\n";
  std::cout << connect_string(nodes) << std::endl;
  return std::cout && !any_failed ? 0 : 1;
}

}  // namespace

run_command add_up(CLI::App& app) {
  auto options = std::make_shared<up_options>();
  auto* command =
      app.add_subcommand("up",
                         "Starts an ensemble on this machine in the background, waits until it serves, and\n"
                         "prints its connect string as the last line. In an existing directory, restarts the\n"
                         "stopped nodes with their data.");
  command
      ->add_option("--dir", options->directory,
                   "directory for the configuration, data, server log and pid file of each node")
      ->type_name("DIR")
      ->required();
  command->add_option("--nodes", options->nodes, "number of nodes (default for a new ensemble: 3)")->type_name("N");
  command
      ->add_option("--base-port", options->base_port,
                   "client port of node 1; the other nodes use the next ports (default for a new ensemble: 2181, "
                   "with --secure 2281)")
      ->type_name("P");
  command
      ->add_option("--actor-base-port", options->actor_base_port,
                   "actor port of node 1 in a new ensemble (default: --base-port + 1000; 0 disables actor ports)")
      ->type_name("P");
  command
      ->add_option("--peer-base-port", options->peer_base_port,
                   "peer port of node 1 in a new ensemble (default: --base-port + 500)")
      ->type_name("P");
  command->add_flag("--secure", options->is_secure,
                    "a new ensemble gets the configuration of `troupe init`: TLS on every port, and clients log in "
                    "with DIR/admin.pem or DIR/app.pem");
  command->add_flag("--next-free", options->next_free,
                    "a new ensemble takes the next base port whose ports are all free");
  command
      ->add_option("--set", options->settings,
                   "sets a configuration key of a new ensemble, such as tick=500ms; repeatable")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  return [options] {
    // The nodes get another working directory.
    options->directory = std::filesystem::absolute(options->directory).lexically_normal();
    return up_command(*options);
  };
}

}  // namespace troupe::tools
