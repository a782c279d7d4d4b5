#include "tools/deployment/directory/init_plan.hpp"

#include <algorithm>
#include <format>
#include <nlohmann/json.hpp>
#include <sstream>
#include <utility>

#include "base/plain_text.hpp"
#include "base/printable.hpp"
#include "base/text.hpp"
#include "server/config/configuration_reader.hpp"
#include "server/config/configuration_source.hpp"
#include "server/config/configuration_value.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/certificates/certificates.hpp"
#include "tools/deployment/certificates/revocation.hpp"
#include "tools/deployment/certificates/secured_ensemble.hpp"
#include "tools/deployment/directory/members_text.hpp"
#include "tools/deployment/directory/named_files.hpp"
#include "tools/deployment/directory/settings_text.hpp"
#include "tools/deployment/files.hpp"

namespace troupe::tools::deployment {

namespace {

constexpr std::uint16_t default_peer_port = 2681;
const std::filesystem::path installed_directory = "/etc/troupe";
const std::string peer_secret_file = "peer-secret";
const std::string backup_key_file = "backup.key";

// ---- machines

bool has_host(const std::vector<machine>& machines, const std::string& host) {
  return std::ranges::count(machines, host, &machine::host) != 0;
}

/// A second id for the same machine would cost the quorum, so a name that looks like another name of a listed machine is refused.
void refuse_other_name(const std::string& host, const std::vector<machine>& machines) {
  const auto is_short_for = [](const std::string& name, const std::string& full) {
    return name.find('.') == std::string::npos && full.starts_with(name + ".");
  };
  for (const auto& one : machines) {
    const bool is_same = is_short_for(host, one.host) || is_short_for(one.host, host) ||
                         std::ranges::count(one.further_names, host) != 0;
    if (one.is_new || !is_same) continue;
    throw usage_error("init: '" + host + "' seems to be the machine " + one.host + ", which is node " +
                      std::to_string(one.id) + ". To give that machine a further name, write " + one.host + "=" + host +
                      ". If it is another machine, add its line to the file `members`");
  }
}

/// `echo '4 10.0.0.4' >>` after the line `3 10.0.0.3` without a line end gives a valid line, which moves node 3 to another host.
void refuse_joined_lines(const std::vector<machine>& machines, const std::set<std::string>& written_hosts,
                         const std::filesystem::path& directory) {
  for (const auto& one : machines) {
    if (one.further_names.empty() || written_hosts.contains(one.host)) continue;
    for (const auto& former : written_hosts) {
      if (has_host(machines, former) || !one.host.starts_with(former)) continue;
      const auto id = one.host.substr(former.size());
      if (!parse_integer<std::uint8_t>(id)) continue;
      throw usage_error(std::format(
          "{0}: the line of node {1} seems to be two lines without a line end between them: write `{1} {2}` and "
          "`{3} {4}` on separate lines. If node {1} does move to {5}, delete {6}",
          (directory / members_file).string(), one.id, former, id, one.further_names.front(), one.host,
          (directory / "nodes" / former).string()));
    }
  }
}

void add_further_name(const std::string& name, machine& to, std::string& members) {
  if (name == to.host || std::ranges::count(to.further_names, name) != 0) return;
  to.further_names.push_back(name);
  members = with_further_name(members, to.id, name);
}

void add_machine(const std::string& host, init_plan& plan) {
  refuse_other_name(host, plan.machines);
  machine added;
  added.host = host;
  added.id = plan.machines.empty() ? 1 : std::ranges::max(plan.machines, {}, &machine::id).id + 1;
  if (added.id > max_machine_id)
    throw usage_error("init: '" + host + "' would get an id above 255, the highest node id");
  added.is_new = true;
  plan.members += std::to_string(added.id) + " " + host + "\n";
  plan.machines.push_back(added);
}

void add_machines(const std::vector<std::string>& hosts, init_plan& plan) {
  std::vector<std::string> seen;
  for (const auto& given : hosts) {
    const auto names = names_in_argument(given);
    const auto host = checked_host(names.front(), "init");
    if (std::ranges::count(seen, host) != 0)
      throw usage_error("init: '" + given + "' is named twice; each node needs its own machine");
    seen.push_back(host);
    if (!has_host(plan.machines, host)) add_machine(host, plan);
    auto& named = *std::ranges::find(plan.machines, host, &machine::host);
    for (const auto& name : names) add_further_name(checked_host(name, "init"), named, plan.members);
  }
  if (plan.machines.empty())
    throw usage_error("init: name the machines of the ensemble, as in `troupe init --dir=prod zoo1 zoo2 zoo3`");
}

// ---- settings

std::string backup_setting(const std::string& repository) {
  if (!repository.starts_with('/') && !repository.starts_with("s3://"))
    throw usage_error("--repository=" + repository +
                      ": give the absolute path at which all machines mount the directory, or s3://BUCKET/PREFIX");
  return "backup = {to = " + troupe::quoted(repository) + ", key-file = " + troupe::quoted(backup_key_file) + "}";
}

/// The lines that the command line asks for.
std::vector<std::string> requested_settings(const init_request& request) {
  std::vector<std::string> lines;
  for (const auto& setting : request.settings) {
    if (setting.find('=') == std::string::npos) throw usage_error("--set=" + setting + " is not KEY=VALUE");
    if (const auto refusal = refusal_of_other_group(setting)) throw usage_error(*refusal);
    const auto key = key_of_setting(setting);
    if (key == "backup" && request.repository) throw usage_error("give --repository or --set=backup, not both");
    const auto line = in_file_syntax(setting);
    lines.push_back(key + " = " + line.substr(std::min(line.find_first_not_of(' ', line.find('=') + 1), line.size())));
  }
  if (request.repository) lines.push_back(backup_setting(*request.repository));
  return lines;
}

std::string first_settings(const std::vector<std::string>& requested) {
  std::vector<std::string> lines{R"(data-dir = "/var/lib/troupe")",
                                 R"(client-address = "0.0.0.0")",
                                 "secure-client-port = 2281",
                                 "secure-actor-port = 3281",
                                 "peer-address = \"0.0.0.0:" + std::to_string(default_peer_port) + "\"",
                                 "peer-secret = " + troupe::quoted(peer_secret_file),
                                 "http-port = 3681",
                                 R"(metrics-address = "0.0.0.0")",
                                 "secure-metrics-port = 7000"};
  for (const auto& line : security_settings()) lines.push_back(line);
  std::erase_if(lines, [&](const std::string& line) {
    return std::ranges::count(requested, key_of_setting(line), key_of_setting) != 0;
  });
  lines.insert(lines.end(), requested.begin(), requested.end());
  return "[troupe]\n" + joined(lines, "\n") + "\n";
}

/// The user may have added CAF's groups, so only the place after the header is certain to be in the group `troupe`.
std::string with_lines(std::string settings, const std::string& lines, const std::filesystem::path& file) {
  const auto header = ("\n" + settings).find("\n[troupe]");
  if (header == std::string::npos) throw usage_error(file.string() + " must have a line that starts with [troupe]");
  return settings.insert(settings.find('\n', header) + 1, lines);
}

bool has_key(const std::string& settings, const std::string& key) {
  return find_keys(plain_syntax(settings)).lines.contains("troupe." + key);
}

/// The nodes may already run with the earlier settings, so the command line can add a key but cannot change one.
std::string extended_settings(std::string settings, const std::vector<std::string>& requested,
                              const std::filesystem::path& file) {
  for (const auto& line : requested) {
    if (settings.find("\n" + line + "\n") != std::string::npos) continue;
    if (has_key(settings, key_of_setting(line)))
      throw usage_error(file.string() + " already has another value of '" + key_of_setting(line) +
                        "': edit that file, and run `troupe init` without this option");
    settings = with_lines(settings, line + "\n", file);
  }
  return settings;
}

std::string members_setting(const std::vector<machine>& machines, const machine& reader) {
  std::string text = "members = [\n";
  for (const auto& one : machines) {
    const auto& member = one.member;
    const auto address = one.id == reader.id ? one.own_address.value_or(member.address) : member.address;
    text += "  {id = " + std::to_string(one.id) + ", address = " + troupe::quoted(address.text());
    if (member.observer) text += R"(, role = "observer")";
    if (member.weight != 1) text += ", weight = " + std::to_string(member.weight);
    if (member.group != 0) text += ", group = " + std::to_string(member.group);
    if (member.election_port != 0) text += ", election-port = " + std::to_string(member.election_port);
    if (member.clients.port != 0) text += ", clients = " + troupe::quoted(member.clients.text());
    text += "},\n";
  }
  return text + "]";
}

/// Makes each machine's node.conf from the directory's files, and reads it as the node will.
class node_conf_maker {
 public:
  node_conf_maker(const std::filesystem::path& directory, const std::string& settings, const earlier_run& earlier)
      : directory_(directory), settings_(settings), earlier_(earlier) {}

  void make_all(std::vector<machine>& machines) const {
    check_texts(machines);
    // A line without an address takes the port from `peer-address`, so the settings are read twice.
    const auto first_port = machines.front().member.address.port;
    auto provisional = machines;
    for (auto& one : provisional)
      if (one.member.address.port == 0)
        one.member.address = {one.host, first_port != 0 ? first_port : default_peer_port};
    for (auto& one : machines) {
      one.member.id = static_cast<node_id>(one.id);
      if (one.member.address.port != 0) continue;
      make(one, provisional);
      one.member.address = {one.host, one.config.peer_address.value_or(endpoint{}).port};
    }
    for (auto& one : machines) make(one, machines);
  }

 private:
  std::filesystem::path own_file(const std::string& host) const {
    return directory_ / machines_folder / (host + ".conf");
  }

  static void check_text(const std::string& text, const std::filesystem::path& file) {
    check_syntax(text, file);
    for (const auto& entry : settings_in(text)) {
      if (entry.key != "troupe.id" && entry.key != "troupe.members") continue;
      throw usage_error("'" + entry.key.substr(entry.key.find('.') + 1) +
                        "' is derived from the list of machines: do not set it with --set or in " + file.string());
    }
  }

  void check_texts(const std::vector<machine>& machines) const {
    check_text(settings_, directory_ / settings_file);
    for (const auto& [host, text] : earlier_.own_settings) {
      if (!has_host(machines, host))
        throw usage_error(printable(own_file(host).string()) + " belongs to none of the machines, which are " +
                          joined(machines, ", ", &machine::host) + ": rename or delete that file");
      check_text(text, own_file(host));
    }
  }

  void make(machine& one, const std::vector<machine>& machines) const {
    const auto file = directory_ / settings_file;
    const auto found = earlier_.own_settings.find(one.host);
    const auto own = found == earlier_.own_settings.end() ? "" : found->second;
    auto settings = overridden(settings_, own);
    // Only the first of two rounds needs an optional secret, and `troupe apply --transition` adds that line itself.
    if (has_key(settings, "peer-secret")) settings = without_keys(settings, {"troupe.peer-secret-required"});
    auto lines = "id = " + std::to_string(one.id) + "\n" + members_setting(machines, one) + "\n";
    // The list exists only after the first revocation.
    const bool has_ca = has_key(settings, "tls-ca") || has_key(settings, "peer-tls-ca") ||
                        has_key(settings, "metrics-ca") || has_key(settings, "mirror-tls-ca");
    if (earlier_.has_revocation_list && has_ca && !has_key(settings, "tls-crl"))
      lines += "tls-crl = " + troupe::quoted(revocation_file) + "\n";
    // Machines that have lost their disks must not serve an empty tree.
    if (earlier_.has_served && !has_key(settings, "auto-bootstrap")) lines += "auto-bootstrap = false\n";
    one.directory = directory_ / "nodes" / one.host;
    one.node_conf = node_conf_heading + " The next installation replaces this file, so make changes in " +
                    settings_file + ".\n" + with_lines(settings, lines, file);

    // An error must name the file that the operator edits.
    key_lines places;
    places.places["troupe.members"] = (directory_ / members_file).string();
    for (const auto& entry : settings_in(settings_))
      places.places[entry.key] = file.string() + ":" + std::to_string(entry.line);
    for (const auto& entry : settings_in(own))
      places.places[entry.key] = own_file(one.host).string() + ":" + std::to_string(entry.line);
    check_syntax(one.node_conf, one.directory / "node.conf");
    std::istringstream text(plain_syntax(one.node_conf));
    const node_actor_config caf;
    auto read = read_settings(*caf::actor_system_config::parse_config(text), file.string(), places, installed_directory,
                              caf.options());
    if (!read.errors.empty()) throw usage_error(joined(read.errors, "\n"));
    one.config = std::move(read.config);
  }

  const std::filesystem::path& directory_;
  const std::string& settings_;
  const earlier_run& earlier_;
};

std::set<std::string> files_named_by_any(const std::vector<machine>& machines) {
  std::set<std::string> names;
  for (const auto& one : machines) names.merge(files_named_by(one.config));
  return names;
}

/// The files that running nodes may use already. `before`: the machines without the settings of the command line.
std::set<std::string> files_in_use(const std::vector<machine>& before, const earlier_run& earlier) {
  auto names = files_named_by_any(before);
  // Only the nodes' files show that an edit is the first to name a file.
  std::set<std::string> written;
  for (const auto& text : earlier.node_confs) {
    node_actor_config caf;
    const auto read = parse_configuration(text, "node.conf", installed_directory, caf);
    if (!read.errors.empty()) return names;
    written.merge(files_named_by(read.config));
  }
  if (!earlier.node_confs.empty()) std::erase_if(names, [&](const auto& name) { return !written.contains(name); });
  return names;
}

std::string prometheus_job(const init_plan& plan) {
  const bool has_tls =
      std::ranges::any_of(plan.machines, [](const auto& one) { return one.config.secure_metrics_port != 0; });
  std::vector<std::string> targets;
  for (const auto& one : plan.machines) {
    const auto port = has_tls ? one.config.secure_metrics_port : one.config.metrics_port;
    if (port != 0) targets.push_back(nlohmann::json(endpoint{one.host, port}.text()).dump());
  }
  if (targets.empty()) return {};
  return std::string("# Written by `troupe init`. Add this job to the configuration of Prometheus") +
         (has_tls ? ", and copy ca.pem beside that file" : "") + ".\nscrape_configs:\n  - job_name: troupe\n" +
         (has_tls ? "    scheme: https\n    tls_config: {ca_file: ca.pem}\n" : "") +
         "    static_configs: [{targets: [" + joined(targets, ", ") + "]}]\n";
}

std::string with_final_newline(std::string text) {
  if (!text.ends_with('\n')) text += '\n';
  return text;
}

}  // namespace

std::string checked_host(const std::string& given, const std::string& place) {
  auto host = lower_case(given);
  const bool is_name = !host.empty() && host.front() != '-' && host.front() != '.' && !host.ends_with("..") &&
                       host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") == std::string::npos;
  if (!is_name && !is_ip_address(host))
    throw usage_error(place + ": '" + printable(given) +
                      "' is not a host name or IP address: give each machine separately, without a port or a user");
  if (host == administrator || host == application)
    throw usage_error(place + ": '" + host +
                      "' is reserved for a client's certificate: give the machine's full name or its IP address");
  if (host == "observer" || host == "voter" || host == "participant")
    throw usage_error(place + ": '" + host +
                      "' is a role; write it after the host in the file `members`, as in `4 zoo4 observer`");
  return host;
}

std::vector<std::string> listed_hosts(const std::filesystem::path& directory) {
  const auto file = directory / members_file;
  std::vector<std::string> hosts;
  for (const auto& one : listed_machines(plain_text(content_if_present(file)), file)) hosts.push_back(one.host);
  return hosts;
}

bool lists_member(const std::filesystem::path& directory, const std::string& host) {
  return std::ranges::count(listed_hosts(directory), host) != 0;
}

init_plan plan_init(const init_request& request, const earlier_run& earlier) {
  const auto file = request.directory / settings_file;
  if (earlier.members && !earlier.settings)
    throw usage_error(file.string() + " is missing: restore it, or copy a node.conf there without `id` and `members`");
  init_plan plan;
  plan.is_first_run = !earlier.settings;
  plan.members = with_final_newline(earlier.members.value_or("; The id and the host of each node."));
  plan.machines = listed_machines(plan.members, request.directory / members_file);
  if (earlier.settings && !earlier.members)
    throw usage_error((request.directory / members_file).string() +
                      " is missing: restore it, or write a line with the id and the host of each node");
  refuse_joined_lines(plan.machines, earlier.written_hosts, request.directory);
  add_machines(request.hosts, plan);

  const auto requested = requested_settings(request);
  std::set<std::string> in_use;
  if (earlier.settings) {
    const auto settings = with_final_newline(*earlier.settings);
    auto before = plan.machines;
    node_conf_maker(request.directory, settings, earlier).make_all(before);
    in_use = files_in_use(before, earlier);
    plan.settings = extended_settings(settings, requested, file);
  } else {
    plan.settings = first_settings(requested);
  }
  node_conf_maker(request.directory, plan.settings, earlier).make_all(plan.machines);
  plan.config = plan.machines.front().config;

  const auto named = files_named_by_any(plan.machines);
  if (named.contains("ca.key"))
    throw usage_error("a setting names ca.key, which no node may have: name node.pem or ca.pem");
  for (const auto& name : {peer_secret_file, backup_key_file})
    if (named.contains(name)) plan.secrets.push_back({name, !in_use.contains(name)});
  plan.uses_ca = named.contains("node.pem");
  plan.is_ca_new = plan.uses_ca && !in_use.contains("node.pem");
  plan.prometheus_job = prometheus_job(plan);
  return plan;
}

}  // namespace troupe::tools::deployment
