#include "actors/operations/status/status_survey.hpp"

#include <algorithm>
#include <tuple>

#include "actors/operations/status/node_words.hpp"
#include "base/base64.hpp"
#include "base/text.hpp"
#include "cluster/members/addresses.hpp"
#include "cluster/status/codec.hpp"
#include "cluster/status/fresh_reports.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::operations {

namespace {

using optional_status = std::optional<status::ensemble_status>;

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
optional_status fetch_by_word(node_access& access, const endpoint& port, const std::optional<probed_node>& probed) {
  if (probed && probed->known_level != 0 && probed->known_level < status_level) return std::nullopt;
  const auto answer = access.ask(port, "diag");
  return answer ? decode_fetched(*answer) : std::nullopt;
}

/// For a node whose `four-letter-words` lacks `diag`, or whose only client port needs a certificate.
optional_status fetch_by_http(node_access& access, const http_port& port) {
  const auto answer = port.where.port != 0 ? access.get_status(port) : std::nullopt;
  return answer ? decode_fetched(*answer) : std::nullopt;
}

/// A leader knows most, then a follower, then the node with the most connections.
bool knows_more(const status::ensemble_view& view, const status::ensemble_view& than) {
  const auto rank = [](const status::ensemble_view& one) {
    const auto& own = *one.report_of(one.self);
    return std::tuple(own.leads(), own.has_leader(),
                      std::ranges::count(one.nodes, true, &status::node_entry::connected));
  };
  return rank(view) > rank(than);
}

bool keep_better(optional_status& best, const optional_status& other) {
  if (!other || (best && !knows_more(other->view, best->view))) return false;
  best = other;
  return true;
}

status::node_entry& entry_for(status::ensemble_view& view, node_id id) {
  if (auto* known = view.find(id)) return *known;
  const auto place = std::ranges::upper_bound(view.nodes, id, {}, &status::node_entry::id);
  return *view.nodes.insert(place, {.id = id});
}

/// Until a node has been asked, nothing says that it is down.
status::ensemble_status status_without_reports(const std::string& name, const zab::membership& members,
                                               std::int64_t now_ms) {
  status::ensemble_status made;
  made.view.name = name;
  made.view.now_ms = now_ms;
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
    for (auto& link : node.report->links)
      if (link.peer == id) link.connected = false;
    if (node.report->leader == id) node.report->leader = 0;
  }
  auto& entry = entry_for(view, id);
  entry.connected = false;
  entry.connection_problem = problem;
  entry.report.reset();
}

backup::status backups_in(const probed_node& probed, node_id id, std::int64_t now_ms) {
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
void apply_probe(status::ensemble_view& view, node_id id, const std::optional<probed_node>& probed) {
  auto& entry = entry_for(view, id);
  auto report = entry.report.value_or(status::node_report{.id = id, .known_level = 0});
  if (report.role != status::node_role::mirror) report.role = probed ? probed->role : status::node_role::looking;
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
  std::optional<probed_node> probed;
  optional_status fetched;
  bool answers = false;
};

local_answers ask_local_node(node_access& access, const configured_node& node) {
  local_answers got;
  if (node.pid == 0) return got;
  const auto& port = node.port;
  got.probed = probe(access, port, node.deployed.data_dir);
  if (got.probed) add_metrics(access, port, *got.probed);
  got.answers = got.probed || access.ask(port, "srvr");
  if (!got.answers) return got;
  got.fetched = fetch_by_word(access, port, got.probed);
  if (!got.fetched) got.fetched = fetch_by_http(access, node.http);
  // Another node may have taken the port.
  if (got.fetched && got.fetched->view.report_of(got.fetched->view.self)->deployed.pid != node.pid) got.fetched.reset();
  return got;
}

// ---- any ensemble, by its client ports

std::optional<probed_node> probe_with_metrics(node_access& access, const endpoint& port) {
  auto probed = probe(access, port);
  if (probed) add_metrics(access, port, *probed);
  return probed;
}

/// Asks the nodes that have sent no report: those of earlier releases, or all if no node has given its status.
void probe_unreported_nodes(status::ensemble_view& view, node_access& access) {
  std::map<node_id, std::string> silent;
  for (const auto& entry : view.nodes) {
    const auto port = entry.client_address;
    if (entry.report || !entry.connected || port.port == 0) continue;
    const auto* member = view.members.find(entry.id);
    const bool is_remote = member != nullptr && member->address.port != 0 && !is_loopback(member->address.host);
    const auto identity = identify(access, port);
    // A node that listens on loopback only cannot be asked from another machine: the answer would be that machine's.
    if (identity && identity->id != 0 ? identity->id != entry.id : is_remote && is_loopback(port.host)) continue;
    if (identity)
      apply_probe(view, entry.id, probe_with_metrics(access, port));
    else if (view.self == 0)
      silent[entry.id] = "its client port " + port.text() + " does not answer";
  }
  for (const auto& [id, problem] : silent) mark_unreachable(view, id, problem);
}

/// `name`: of the ensemble, or empty.
optional_status fetch_from_any(const std::vector<endpoint>& addresses, const std::string& name, node_access& access,
                               endpoint* answered_at = nullptr) {
  optional_status best;
  for (const auto& port : addresses) {
    if (best && best->view.is_serving()) break;
    if (!access.ask(port, "ruok")) continue;
    const auto fetched = fetch_by_word(access, port, probe_with_metrics(access, port));
    if (!fetched || (!name.empty() && fetched->view.name != name)) continue;
    if (keep_better(best, fetched) && answered_at != nullptr) *answered_at = port;
  }
  return best;
}

/// Where a node that the viewing node cannot reach serves clients. A port that is not known is assumed to be like the asked one.
std::vector<endpoint> client_ports_of(const status::ensemble_view& view, const zab::member& member,
                                      const endpoint& asked) {
  const auto* entry = view.find(member.id);
  auto announced = entry != nullptr ? entry->client_address : member.clients;
  // A loopback address would be that of a node on this machine.
  const auto& machine = is_loopback(member.address.host) && !is_loopback(asked.host) ? asked.host : member.address.host;
  if (is_wildcard(announced) || (is_loopback(announced.host) && !is_loopback(machine))) announced.host = machine;
  std::vector<endpoint> ports;
  if (announced.port != 0) ports.push_back(announced);
  const bool is_plain_port = asked.port == view.report_of(view.self)->client_address.port;
  if (ports.empty() || !is_plain_port) ports.push_back({machine, asked.port});
  return ports;
}

/// Many ensembles keep the default name, and earlier releases do not send the id.
bool is_same_ensemble(const status::ensemble_view& one, const status::ensemble_view& other) {
  if (one.members.identity.id != 0 && other.members.identity.id != 0)
    return one.members.identity.id == other.members.identity.id;
  return std::ranges::equal(one.members.members, other.members.members, {}, &zab::member::address,
                            &zab::member::address);
}

/// A node knows only its side of a partition. This asks the members beyond it at their client ports, keeps the best informed view, and
/// adds the own reports of the nodes that it lacks.
void look_beyond_partition(optional_status& best, endpoint& answered_at, node_access& access) {
  constexpr std::int64_t late_report_ms = 3'000;
  if (!best) return;
  const auto first = best->view;
  const auto asked = answered_at;
  std::vector<status::node_report> reports{*first.report_of(first.self)};
  for (const auto& member : first.members.members) {
    const auto* entry = best->view.find(member.id);
    if (member.id == first.self || entry == nullptr || zab::is_unlisted(member)) continue;
    if (entry->connected && entry->report_age_ms <= late_report_ms) continue;
    // A machine that is off would cost a timeout, and its answer would not change the verdict.
    if (best->view.is_serving() && best->view.is_down(member.id)) continue;
    endpoint port;
    const auto other = fetch_from_any(client_ports_of(first, member, asked), first.name, access, &port);
    if (!other || other->view.self != member.id || !is_same_ensemble(first, other->view)) continue;
    reports.push_back(*other->view.report_of(member.id));
    if (keep_better(best, other)) answered_at = port;
  }
  for (auto& report : reports) {
    auto& entry = entry_for(best->view, report.id);
    if (entry.report) continue;
    entry.deployed = report.deployed;
    entry.report = std::move(report);
  }
}

surveyed_ensemble complete_survey(status::ensemble_status now, node_access& access) {
  surveyed_ensemble result{std::move(now)};
  auto& view = result.now.view;
  probe_unreported_nodes(view, access);
  for (const auto& node : view.nodes) {
    if (node.report && node.report->is_complete()) result.pids[node.id] = node.report->deployed.pid;
    if (view.self == 0 && node.report) result.only_probed = true;
  }
  status::align_figures(view);
  result.now.findings = status::diagnose(view, result.now.findings);
  return result;
}

std::string no_answer_text(const std::vector<endpoint>& addresses, node_access& access) {
  std::vector<std::string> parts;
  parts.reserve(addresses.size());
  for (const auto& address : addresses) {
    const auto problem = access.problem_of(address);
    parts.push_back(address.text() + (problem.empty() ? "" : " (" + problem + ")"));
  }
  return "no node answers at " + joined(parts, ", ") +
         ". Name the client port of a running node with --server; a port with TLS needs --tls-ca=FILE, and perhaps "
         "--tls-certificate=FILE";
}

/// Silent client ports do not prove an outage: they may be guessed, closed to this machine, or need another certificate.
void require_evidence(const status::ensemble_view& view, node_access& access) {
  if (std::ranges::any_of(view.nodes, [](const auto& node) { return node.report.has_value(); })) return;
  std::vector<node_id> running;
  std::vector<endpoint> asked;
  for (const auto& member : view.members.members) {
    if (access.accepts_connections(member.address.port != 0 ? member.address : member.clients))
      running.push_back(member.id);
    if (std::ranges::count(asked, member.clients) == 0) asked.push_back(member.clients);
  }
  if (running.empty()) return;
  throw unknown_state("the state of the ensemble is unknown: " + status::nodes_text(running) +
                      (running.size() == 1 ? " seems" : " seem") + " to run, but " + no_answer_text(asked, access));
}

http_port http_port_of(const surveyed_ensemble& surveyed, const status::node_entry& node) {
  const auto name = "node " + std::to_string(node.id);
  if (!node.report || !node.report->is_complete())
    return {.problem = name + " is down or has not reported its HTTP port; --node=HOST:PORT names that port"};
  http_port port{node.report->http_address, node.report->http_tls};
  if (port.where.port == 0) return {.problem = name + " has no HTTP port: set http-port in its configuration"};
  const auto& view = surveyed.now.view;
  const auto* member = view.members.find(node.id);
  if (node.id != view.self && member == nullptr)
    return {.problem = name + " is not a member; --node=HOST:PORT names its HTTP port"};
  const bool is_on_asked_machine = node.id == view.self || is_loopback(member->address.host);
  const auto& machine = is_on_asked_machine ? surveyed.answered_at.host : member->address.host;
  if (is_wildcard(port.where)) port.where.host = machine;
  // The answer would be that of a node on this machine.
  if (is_loopback(port.where.host) && !is_loopback(machine))
    port.problem =
        name + " serves HTTP only on loopback; run this command on " + machine + " with --node=" + port.where.text();
  return port;
}

}  // namespace

surveyed_ensemble status_survey::of_directory(const std::string& name, const zab::membership& members,
                                              const std::vector<configured_node>& nodes) const {
  std::map<node_id, local_answers> answers;
  optional_status best;
  for (const auto& node : nodes) {
    answers[node.id] = ask_local_node(access_, node);
    keep_better(best, answers[node.id].fetched);
  }
  surveyed_ensemble result{best.value_or(status_without_reports(name, members, access_.now_ms()))};
  auto& view = result.now.view;
  for (const auto& node : nodes) {
    const auto id = node.id;
    const auto& got = answers[id];
    auto& entry = entry_for(view, id);
    entry.client_address = node.client_address;
    if (got.fetched) entry.report = *got.fetched->view.report_of(got.fetched->view.self);
    if (entry.report) entry.deployed = entry.report->deployed;
    if (!entry.deployed) entry.deployed = node.deployed;
    if (node.pid != 0) result.pids[id] = node.pid;
    if (got.answers) apply_probe(view, id, got.probed);
  }
  for (const auto& [id, got] : answers) {
    if (got.answers) continue;
    const bool has_process = result.pids.contains(id);
    mark_unreachable(view, id, has_process ? "its process does not answer" : "it is not running");
    entry_for(view, id).hangs = has_process;
  }
  status::align_figures(view);
  result.now.findings = status::diagnose(view, result.now.findings);
  return result;
}

surveyed_ensemble status_survey::of_servers(const std::vector<endpoint>& addresses) const {
  endpoint answered_at;
  if (auto fetched = fetch_from_any(addresses, {}, access_, &answered_at)) {
    look_beyond_partition(fetched, answered_at, access_);
    auto result = complete_survey(std::move(*fetched), access_);
    result.answered_at = answered_at;
    return result;
  }
  zab::membership members;
  std::map<node_id, endpoint> answering;
  std::vector<zab::member> by_position;
  for (const auto& address : addresses) {
    const auto identity = identify(access_, address);
    const auto position = static_cast<node_id>(by_position.size() + 1);
    const auto id = identity && identity->id != 0 ? identity->id : position;
    by_position.push_back({.id = id, .clients = address});
    if (!identity) continue;
    answering[id] = address;
    if (!identity->members.empty()) members.members = identity->members;
  }
  if (answering.empty()) throw unknown_state(no_answer_text(addresses, access_));
  if (members.members.empty()) members.members = by_position;
  auto made = status_without_reports({}, members, access_.now_ms());
  for (const auto& [id, address] : answering) entry_for(made.view, id).client_address = address;
  return complete_survey(std::move(made), access_);
}

surveyed_ensemble status_survey::of_node(const std::string& name, zab::membership members,
                                         const configured_node& node) const {
  auto best = fetch_by_word(access_, node.port, probe_with_metrics(access_, node.port));
  if (!best) best = fetch_by_http(access_, node.http);
  std::vector<endpoint> others;
  for (auto& member : members.members) {
    // A member announces only its plain client port. Any other is assumed to have the same number on every node.
    if (member.clients.port == 0 || node.port.port != node.client_address.port)
      member.clients = {member.address.host, node.port.port};
    if (is_wildcard(member.clients)) member.clients.host = member.address.host;
    if (member.id == node.id) member.clients = node.port;
    if (member.clients != node.port) others.push_back(member.clients);
  }
  auto answered_at = node.port;
  if (!best) best = fetch_from_any(others, name, access_, &answered_at);
  look_beyond_partition(best, answered_at, access_);
  auto now = best.value_or(status_without_reports(name, members, access_.now_ms()));
  if (auto* entry = now.view.find(node.id); entry != nullptr && !entry->deployed) entry->deployed = node.deployed;
  auto result = complete_survey(std::move(now), access_);
  require_evidence(result.now.view, access_);
  return result;
}

optional_status status_survey::of_http_ports(const std::vector<http_port>& ports) const {
  optional_status best;
  for (const auto& port : ports) keep_better(best, fetch_by_http(access_, port));
  if (best) best->findings = status::diagnose(best->view, best->findings);
  return best;
}

std::vector<http_port> http_ports_of(const surveyed_ensemble& surveyed) {
  std::vector<http_port> ports;
  ports.reserve(surveyed.now.view.nodes.size());
  for (const auto& node : surveyed.now.view.nodes) ports.push_back(http_port_of(surveyed, node));
  return ports;
}

status::stop_verdict confirm_safe_to_stop(const status::ensemble_view& first, node_id id,
                                          const std::function<status::ensemble_view(int)>& survey_after) {
  constexpr int pause_ms = 600;
  constexpr int max_attempts = 8;
  auto verdict = status::safe_to_stop(first, id);
  if (!verdict.safe && !verdict.is_transient) return verdict;
  for (int attempt = 0; attempt < max_attempts; ++attempt) {
    verdict = status::safe_to_stop(status::with_fresh_reports(survey_after(pause_ms), first), id);
    if (verdict.safe) break;
  }
  return verdict;
}

}  // namespace troupe::operations
