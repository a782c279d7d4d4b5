#include "tools/commands/ensemble/status_survey.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>
#include <tuple>

#include "actors/config/listen_addresses.hpp"
#include "actors/node/start_record.hpp"
#include "base/base64.hpp"
#include "base/clock.hpp"
#include "cluster/status/codec.hpp"
#include "cluster/status/findings.hpp"
#include "cluster/status/wording.hpp"
#include "persistence/directory/known_members.hpp"
#include "tools/commands/common/probe.hpp"
#include "tools/commands/node/ensemble_directory.hpp"

namespace troupe::tools {

namespace {

using optional_status = std::optional<status::ensemble_status>;

constexpr int word_timeout_ms = 1000;
constexpr level_t status_level = level_since("Hello.version: accepts the frames of status.capnp");

optional_status decode_fetched(const std::string& text) {
  const auto bytes = from_base64(text);
  if (!bytes || bytes->empty()) return std::nullopt;
  try {
    auto fetched = status::decode_status(shared_bytes::copy_of(*bytes));
    if (fetched.view.report_of(fetched.view.self) != nullptr) return fetched;
  } catch (const std::exception&) {
    // Whatever listens at this port is not a node.
  }
  return std::nullopt;
}

/// A node of an earlier release would count the unknown word as a malformed request, so `probed` rules those out first.
optional_status fetch_by_word(const word_port& port, const std::optional<node_report>& probed) {
  if (probed && probed->known_level != 0 && probed->known_level < status_level) return std::nullopt;
  const auto answer = ask(port, "diag", word_timeout_ms);
  return answer ? decode_fetched(*answer) : std::nullopt;
}

/// For a node whose `four-letter-words` lacks `diag`, or whose only client port needs a certificate.
optional_status fetch_by_http(const node_config& config, const status_source& source) {
  if (config.http_port == 0) return std::nullopt;
  const auto ca = source.tls.authorities.empty() ? config.tls.authorities.string() : source.tls.authorities;
  return fetch_status({on_this_machine({config.http_address, config.http_port}), config.http_tls, ca});
}

void keep_better(optional_status& best, const optional_status& other) {
  if (other && (!best || knows_more(other->view, best->view))) best = other;
}

status::node_entry& entry_for(status::ensemble_view& view, node_id id) {
  if (auto* known = view.find(id)) return *known;
  const auto place = std::ranges::upper_bound(view.nodes, id, {}, &status::node_entry::id);
  return *view.nodes.insert(place, {.id = id});
}

/// Until a node has been asked, nothing says that it is down.
status::ensemble_status status_without_reports(const std::string& name, const zab::membership& members) {
  status::ensemble_status made;
  made.view.name = name;
  made.view.now_ms = system_clock_ms();
  made.view.members = members;
  for (const auto& member : members.members) {
    auto& entry = entry_for(made.view, member.id);
    entry.connected = true;
    entry.client_address = member.clients;
    if (is_wildcard(member.clients)) entry.client_address.host = member.address.host;
  }
  return made;
}

/// What the other nodes report about this node is out of date.
void mark_unreachable(status::ensemble_view& view, node_id id, const std::string& problem) {
  for (auto& node : view.nodes) {
    if (!node.report) continue;
    std::erase_if(node.report->learners, [&](const auto& learner) { return learner.id == id; });
    if (node.report->leader == id) node.report->leader = 0;
  }
  auto& entry = entry_for(view, id);
  entry.connected = false;
  entry.connection_problem = problem;
  entry.report.reset();
}

status::node_role role_in(const std::string& mode) {
  using enum status::node_role;
  for (const auto role : {leader, follower, observer, standalone, read_only})
    if (mode == status::name_of(role)) return role;
  return unknown;
}

backup::status backups_in(const node_report& probed, node_id id, std::int64_t now_ms) {
  backup::status state;
  state.worker = id;
  if (const auto age_ms = probed.backup_age_ms.value_or(-1); age_ms >= 0) {
    state.archive.base_name = "unknown";
    state.archive.base_ms = now_ms - age_ms;
  }
  if (const auto age_ms = probed.backup_proven_age_ms.value_or(-1); age_ms >= 0)
    state.archive.verified_ms = now_ms - age_ms;
  state.late = probed.backup_late_ms.has_value();
  state.active = state.late;  // of release 0.2, only the node that takes the backups knows that they are late
  state.lag_ms = probed.backup_late_ms.value_or(0);
  return state;
}

/// The answers to `srvr` and `mntr` are newer than any report. `probed`: nothing if the node does not serve.
void apply_probe(status::ensemble_view& view, node_id id, const std::optional<node_report>& probed) {
  auto& entry = entry_for(view, id);
  auto report = entry.report.value_or(status::node_report{.id = id, .known_level = 0});
  if (report.role != status::node_role::mirror)
    report.role = probed ? role_in(probed->mode) : status::node_role::looking;
  if (report.leads()) report.leader = id;
  if (probed) {
    report.zxid = probed->zxid;
    if (probed->known_level != 0 || probed->epoch != 0) report.epoch = probed->epoch;
    report.sessions = probed->sessions.value_or(report.sessions);
  }
  if (probed && probed->known_level != 0) {
    entry.known_level = probed->known_level;
    report.known_level = probed->known_level;
    report.ensemble_level = probed->ensemble_level;
  }
  if (!report.is_complete() && probed) {
    report.last_logged = probed->zxid;
    if (probed->backup_age_ms) report.backups = backups_in(*probed, id, view.now_ms);
  }
  entry.report = std::move(report);
  entry.report_age_ms = 0;
}

// ---- a directory of `troupe up`

struct local_answers {
  pid_t pid = 0;  ///< 0: the node does not run
  std::optional<node_report> probed;
  optional_status fetched;
  bool answers = false;
};

local_answers ask_local_node(const ensemble_node& node, const status_source& source) {
  local_answers got;
  if (node.state() != process_state::running) return got;
  got.pid = node.pid();
  const auto port = port_of(node.config);
  got.probed = probe(node.config, word_timeout_ms);
  if (got.probed) add_metrics(port, word_timeout_ms, *got.probed);
  got.answers = got.probed || ask(port, "srvr", word_timeout_ms);
  if (!got.answers) return got;
  got.fetched = fetch_by_word(port, got.probed);
  if (!got.fetched) got.fetched = fetch_by_http(node.config, source);
  // Another node may have taken the port.
  if (got.fetched &&
      got.fetched->view.report_of(got.fetched->view.self)->deployed.pid != static_cast<unsigned>(got.pid))
    got.fetched.reset();
  return got;
}

surveyed_ensemble survey_directory(const status_source& source) {
  const auto directory = std::filesystem::absolute(source.directory).lexically_normal();
  const auto nodes = read_ensemble(directory);
  std::map<node_id, local_answers> answers;
  optional_status best;
  for (const auto& node : nodes) {
    answers[node.config.id] = ask_local_node(node, source);
    keep_better(best, answers[node.config.id].fetched);
  }
  const auto& first = nodes.front().config;
  surveyed_ensemble result{best.value_or(status_without_reports(first.ensemble, first.membership())), {}, {}};
  auto& view = result.now.view;
  for (const auto& node : nodes) {
    const auto id = node.config.id;
    const auto& got = answers[id];
    auto& entry = entry_for(view, id);
    entry.client_address = node.config.clients();
    if (got.fetched) entry.report = *got.fetched->view.report_of(got.fetched->view.self);
    if (entry.report) entry.deployed = entry.report->deployed;
    if (!entry.deployed) {
      entry.deployed = {.started_by = status::deployment::kind::troupe_up,
                        .name = node.directory.parent_path().string(),
                        .config_file = node.config_file().string(),
                        .data_dir = node.config.data_dir.string()};
    }
    if (got.pid != 0) result.pids[id] = got.pid;
    if (got.answers) apply_probe(view, id, got.probed);
  }
  for (const auto& [id, got] : answers)
    if (!got.answers) mark_unreachable(view, id, got.pid != 0 ? "its process does not answer" : "it is not running");
  return result;
}

// ---- any ensemble, by its client ports

std::optional<node_report> probe_with_metrics(const word_port& port) {
  auto probed = probe(port, word_timeout_ms);
  if (probed) add_metrics(port, word_timeout_ms, *probed);
  return probed;
}

bool is_loopback(const std::string& host) { return host.starts_with("127.") || host == "::1" || host == "localhost"; }

/// Asks the nodes that have sent no report: those of earlier releases, or all if no node has given its status.
void probe_unreported_nodes(status::ensemble_view& view, const word_port& access) {
  std::map<node_id, std::string> silent;
  for (const auto& entry : view.nodes) {
    const auto port = entry.client_address == access.where ? access : access.at(entry.client_address);
    if (entry.report || !entry.connected || port.where.port == 0) continue;
    const auto* member = view.members.find(entry.id);
    const bool is_remote = member != nullptr && member->address.port != 0 && !is_loopback(member->address.host);
    const auto identity = identify(port, word_timeout_ms);
    // A node that listens on loopback only cannot be asked from another machine: the answer would be that machine's.
    if (identity && identity->id != 0 ? identity->id != entry.id : is_remote && is_loopback(port.where.host)) continue;
    if (identity)
      apply_probe(view, entry.id, probe_with_metrics(port));
    else if (view.self == 0)
      silent[entry.id] = "its client port " + port.where.text() + " does not answer";
  }
  for (const auto& [id, problem] : silent) mark_unreachable(view, id, problem);
}

/// `name`: of the ensemble, or empty.
optional_status fetch_from_any(const std::vector<endpoint>& addresses, const std::string& name,
                               const word_port& access) {
  optional_status best;
  for (const auto& address : addresses) {
    if (best && best->view.is_serving()) break;
    const auto port = access.at(address);
    if (!ask(port, "ruok", word_timeout_ms)) continue;
    const auto fetched = fetch_by_word(port, probe_with_metrics(port));
    if (fetched && (name.empty() || fetched->view.name == name)) keep_better(best, fetched);
  }
  return best;
}

surveyed_ensemble complete_survey(status::ensemble_status now, const word_port& access) {
  surveyed_ensemble result{std::move(now), {}, {}};
  auto& view = result.now.view;
  probe_unreported_nodes(view, access);
  for (const auto& node : view.nodes) {
    if (node.report && node.report->is_complete()) result.pids[node.id] = static_cast<pid_t>(node.report->deployed.pid);
    if (view.self == 0 && node.report) {
      result.remark =
          "no node has sent the ensemble's status, so this shows only roles and zxids: the nodes run an earlier "
          "release, or `four-letter-words` lacks diag";
    }
  }
  return result;
}

std::vector<endpoint> parse_servers(const std::string& servers) {
  std::vector<endpoint> addresses;
  std::istringstream list(servers.substr(0, servers.find('/')));  // a connect string may end in a chroot
  for (std::string one; std::getline(list, one, ',');) {
    const auto address = parse_endpoint(one);
    if (!address) throw usage_error("--server: '" + one + "' is not HOST:PORT");
    addresses.push_back(*address);
  }
  return addresses;
}

std::string no_answer_text(const std::vector<endpoint>& addresses, const word_port& access) {
  std::vector<std::string> parts;
  parts.reserve(addresses.size());
  for (const auto& address : addresses) {
    const auto problem = problem_of(address == access.where ? access : access.at(address), word_timeout_ms);
    parts.push_back(address.text() + (problem.empty() ? "" : " (" + problem + ")"));
  }
  return "no node answers at " + status::joined(parts, ", ") +
         ". Name the client port of a running node with --server; a port with TLS needs --tls-ca=FILE, and perhaps "
         "--tls-certificate=FILE";
}

surveyed_ensemble survey_servers(const status_source& source) {
  const auto addresses = parse_servers(source.servers);
  const word_port access{{}, source.tls};
  if (auto fetched = fetch_from_any(addresses, {}, access)) return complete_survey(std::move(*fetched), access);
  zab::membership members;
  std::map<node_id, endpoint> answering;
  std::vector<zab::member> by_position;
  for (const auto& address : addresses) {
    const auto identity = identify(access.at(address), word_timeout_ms);
    const auto position = static_cast<node_id>(by_position.size() + 1);
    const auto id = identity && identity->id != 0 ? identity->id : position;
    by_position.push_back({.id = id, .clients = address});
    if (!identity) continue;
    answering[id] = address;
    if (!identity->members.empty()) members.members = identity->members;
  }
  if (answering.empty()) throw std::runtime_error(no_answer_text(addresses, access));
  if (members.members.empty()) members.members = by_position;
  auto made = status_without_reports({}, members);
  for (const auto& [id, address] : answering) entry_for(made.view, id).client_address = address;
  return complete_survey(std::move(made), access);
}

/// The client ports of the other members are those that they have announced, or else the same as this node's.
zab::membership members_with_client_ports(const node_config& config, std::uint16_t port) {
  auto members = config.membership();
  try {
    members = persistence::read_known_members(config.data_dir).value_or(members);
  } catch (const std::exception&) {
    // The data directory belongs to the service's user; the configuration file will do.
  }
  for (auto& member : members.members) {
    if (member.clients.port == 0 || port != config.client_port) member.clients = {member.address.host, port};
    if (is_wildcard(member.clients)) member.clients.host = member.address.host;
  }
  return members;
}

/// Silent client ports do not prove an outage: they may be guessed, closed to this machine, or need another certificate.
void require_evidence(const status::ensemble_view& view, const word_port& access) {
  if (std::ranges::any_of(view.nodes, [](const auto& node) { return node.report.has_value(); })) return;
  std::vector<node_id> running;
  std::vector<endpoint> asked;
  for (const auto& member : view.members.members) {
    if (accepts_connections(member.address.port != 0 ? member.address : member.clients, word_timeout_ms))
      running.push_back(member.id);
    if (std::ranges::count(asked, member.clients) == 0) asked.push_back(member.clients);
  }
  if (running.empty()) return;
  throw std::runtime_error("the state of the ensemble is unknown: " + status::nodes_text(running) +
                           (running.size() == 1 ? " seems" : " seem") + " to run, but " +
                           no_answer_text(asked, access));
}

surveyed_ensemble survey_configured_node(const status_source& source) {
  const auto config = with_known_addresses(config_of(source.node));
  const auto access = port_of(config, source.tls);
  const auto& own = access.where;
  auto best = fetch_by_word(access, probe_with_metrics(access));
  if (!best) best = fetch_by_http(config, source);

  auto members = members_with_client_ports(config, own.port);
  std::vector<endpoint> others;
  for (auto& member : members.members) {
    if (member.id == config.id)
      member.clients = own;
    else if (member.clients != own)
      others.push_back(member.clients);
  }
  if (!best) best = fetch_from_any(others, config.ensemble, access);
  auto now = best.value_or(status_without_reports(config.ensemble, members));
  if (auto* entry = now.view.find(config.id); entry != nullptr && !entry->deployed) {
    const bool is_recorded = ::access(actors::start_record_file(config.data_dir).c_str(), F_OK) == 0;
    const bool is_service =
        !is_recorded && source.node.file().string().starts_with("/etc/") && ::access("/run/systemd/system", F_OK) == 0;
    entry->deployed = {
        .started_by = is_service ? status::deployment::kind::systemd : status::deployment::kind::foreground,
        .name = is_recorded ? std::filesystem::absolute(config.data_dir).string() : "",
        .config_file = std::filesystem::absolute(source.node.file()).string(),
        .is_zoo_cfg = !source.node.zoo_cfg.empty(),
        .data_dir = config.data_dir.string()};
  }
  auto result = complete_survey(std::move(now), access);
  require_evidence(result.now.view, access);
  return result;
}

/// The value of TROUPE_OPTIONS, from which the systemd service takes its configuration file.
std::string service_options() {
  if (const char* options = std::getenv("TROUPE_OPTIONS")) return options;
  std::string options = "--config-file=/etc/troupe/node.conf";
  std::ifstream defaults("/etc/default/troupe");
  for (std::string line; std::getline(defaults, line);)
    if (line.starts_with("TROUPE_OPTIONS=")) options = line.substr(line.find('=') + 1);
  return options;
}

/// Falls back to the default client port if the service has no configuration that this user can read.
status_source with_local_node(status_source source) {
  auto local = local_node_source();
  local.settings.insert(local.settings.end(), source.node.settings.begin(), source.node.settings.end());
  source.node = std::move(local);
  if (source.node.empty()) source.servers = "127.0.0.1:2181";
  return source;
}

surveyed_ensemble survey_source(const status_source& source) {
  if (!source.directory.empty()) return survey_directory(source);
  if (!source.servers.empty()) return survey_servers(source);
  if (!source.node.empty()) return survey_configured_node(source);
  return survey_source(with_local_node(source));
}

}  // namespace

node_source local_node_source() {
  auto options = service_options();
  std::erase_if(options, [](char c) { return c == '"' || c == '\''; });
  node_source found;
  std::istringstream words(options);
  for (std::string word; words >> word;) {
    const auto flag = word.substr(0, word.find('='));
    if (flag != "--config-file" && flag != "--zoo-cfg" && flag != "--set") continue;
    std::string value;
    if (flag == word)
      words >> value;
    else
      value = word.substr(flag.size() + 1);
    if (flag == "--config-file") found.config_file = value;
    if (flag == "--zoo-cfg") found.zoo_cfg = value;
    if (flag == "--set") found.settings.push_back(value);
  }
  return ::access(found.file().c_str(), R_OK) == 0 ? found : node_source{};
}

surveyed_ensemble survey_ensemble(const status_source& source) {
  auto result = survey_source(source);
  result.now.findings = status::diagnose(result.now.view, result.now.findings);
  return result;
}

std::optional<status::ensemble_status> fetch_status(const asked_node& node) {
  nlohmann::json answer;
  if (!get_json(node, "/status?encoded", {}, "encoded", answer).empty() || !answer["encoded"].is_string())
    return std::nullopt;
  auto fetched = decode_fetched(answer["encoded"].get<std::string>());
  if (fetched) fetched->findings = status::diagnose(fetched->view, fetched->findings);
  return fetched;
}

bool knows_more(const status::ensemble_view& view, const status::ensemble_view& than) {
  const auto rank = [](const status::ensemble_view& one) {
    const auto& own = *one.report_of(one.self);
    return std::tuple(own.leads(), own.has_leader(),
                      std::ranges::count(one.nodes, true, &status::node_entry::connected));
  };
  return rank(view) > rank(than);
}

}  // namespace troupe::tools
