#include "tools/operations/status/status_survey.hpp"

#include <algorithm>
#include <set>

#include "base/text.hpp"
#include "cluster/members/addresses.hpp"
#include "cluster/status/fresh_reports.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"
#include "tools/operations/status/node_question.hpp"

namespace troupe::operations {

namespace {

using status::is_wildcard;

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

/// The disk of a stopped node on this machine was measured, so that much is known even if no other node answers.
std::string full_disk_text(const status::ensemble_view& view) {
  for (const auto& node : view.nodes)
    if (const auto found = status::low_disk(view, node))
      return found->summary + ". Make room on that disk, and start the node. Apart from that, ";
  return {};
}

/// Silent client ports do not prove an outage: they may be guessed, closed to this machine, or need another certificate.
void require_evidence(const status::ensemble_view& view, node_access& access) {
  std::vector<node_id> running;
  std::vector<endpoint> asked;
  std::string starting;
  for (const auto& member : view.members.members) {
    // A long start holds the peer port, and opens the client port only at its end.
    if (const auto* node = view.find(member.id); node != nullptr && node->process == status::process_state::starting) {
      starting = status::node_text(member.id) +
                 " is starting, and other nodes may be too: " + node->connection_problem + ". Until then, ";
      continue;
    }
    if (access.accepts_connections(member.address.port != 0 ? member.address : member.clients))
      running.push_back(member.id);
    if (std::ranges::count(asked, member.clients) == 0) asked.push_back(member.clients);
  }
  if (running.empty()) return;
  throw unknown_state(full_disk_text(view) + starting +
                      "the state of the ensemble is unknown: " + status::nodes_text(running) +
                      (running.size() == 1 ? " seems" : " seem") + " to run, but " + no_answer_text(asked, access));
}

http_port http_port_of(const surveyed_ensemble& surveyed, const status::node_entry& node) {
  const auto name = "node " + std::to_string(node.id);
  if (!node.report)
    return {.problem = name + " is down or has not reported its HTTP port; --node=HOST:PORT names that port"};
  http_port port{node.report->http_address, node.report->http_tls};
  if (port.where.port == 0) return {.problem = name + " has no HTTP port: set http-port in its configuration"};
  const auto& view = surveyed.now.view;
  const auto* member = view.members.find(node.id);
  if (node.id != view.self && member == nullptr)
    return {.problem = name + " is not a member; --node=HOST:PORT names its HTTP port"};
  if (member != nullptr) port.member_host = member->address.host;
  const bool is_on_asked_machine = node.id == view.self || is_loopback(member->address.host);
  const auto& machine = is_on_asked_machine ? surveyed.answered_at.host : member->address.host;
  if (is_wildcard(port.where)) port.where.host = machine;
  // The answer would be that of a node on this machine.
  if (is_loopback(port.where.host) && !is_loopback(machine))
    port.problem = name + " serves HTTP only on loopback; run this command on " + machine +
                   (port.tls ? " with its --config-file, and without --server" : " with --node=" + port.where.text());
  return port;
}

/// A member announces only its plain client port. Any other is assumed to have the same number on every node.
zab::membership with_ports_like(const named_node& node, zab::membership members) {
  for (auto& member : members.members) {
    if (member.clients.port == 0 || node.port.port != node.client_address.port)
      member.clients = {member.address.host, node.port.port};
    if (is_wildcard(member.clients)) member.clients.host = member.address.host;
    if (member.id == node.id) member.clients = node.port;
  }
  return members;
}

class survey_run {
 public:
  survey_run(const named_ensemble& named, node_access& access) : named_(named), access_(access) {}

  surveyed_ensemble run() {
    for (const auto& node : named_.nodes) ask_named(node);
    auto configured = configured_view();
    if (configured.members.members.empty() && status::best_informed(answers_) == nullptr)
      require_known_outage(configured);
    auto now = status::merge_answers(configured, answers_);
    while (const auto* entry = next_member(now.view)) {
      ask_member(now.view, *entry);
      now = status::merge_answers(configured, answers_);
    }
    if (now.view.self == 0) require_known_outage(now.view);
    return result_of(std::move(now));
  }

 private:
  bool knows_processes() const { return !named_.nodes.empty() && named_.nodes.front().pid; }

  /// No node has given its status. That is a verdict only if the members are known, and none of them seems to run.
  void require_known_outage(const status::ensemble_view& view) const {
    if (std::ranges::any_of(answers_, &status::node_answer::withholds_status))
      throw unknown_state(
          "the state of the ensemble is unknown: a node answers, but its `four-letter-words` lacks diag. Add that "
          "word, or run this command on the machine of a running node, as root or as the node's user and without "
          "--server");
    if (knows_processes()) return;
    const auto zookeeper = std::ranges::find(answers_, true, &status::node_answer::is_zookeeper);
    if (zookeeper != answers_.end()) throw unknown_state("no Troupe node answers: " + zookeeper->problem);
    if (!view.members.members.empty()) return require_evidence(view, access_);
    std::vector<endpoint> addresses;
    for (const auto& node : named_.nodes)
      if (node.port.port != 0) addresses.push_back(node.port);
    throw unknown_state(no_answer_text(addresses, access_));
  }

  void add(status::node_answer answer, const endpoint& port) {
    asked_.insert(answer.id);
    answers_.push_back(std::move(answer));
    if (status::best_informed(answers_) == &answers_.back()) answered_at_ = port;
  }

  void ask_named(const named_node& node) {
    // A machine that is off would cost a timeout, and its answer would not change the verdict.
    const auto* best = status::best_informed(answers_);
    if (node.port.port != 0 && !node.pid && best != nullptr && best->status->view.is_serving()) return;
    add(ask_node(access_, node, named_.wants_restart_checks), node.port);
  }

  /// What the survey starts from if no node gives its status.
  status::ensemble_view configured_view() const {
    status::ensemble_view view{.name = named_.name, .now_ms = access_.now_ms(), .members = named_.members};
    if (knows_processes() || status::best_informed(answers_) != nullptr) return view;
    if (!named_.nodes.empty()) view.members = with_ports_like(named_.nodes.front(), view.members);
    return view;
  }

  /// A node beyond a partition has sent no report to the others.
  const status::node_entry* next_member(const status::ensemble_view& view) const {
    constexpr std::int64_t late_report_ms = 3'000;
    if (view.self != 0 && answered_at_.port == 0) return nullptr;  // Only HTTP ports were named.
    const auto found = std::ranges::find_if(view.nodes, [&](const status::node_entry& entry) {
      if (asked_.contains(entry.id)) return false;
      if (entry.connected && !entry.report) return true;
      const auto* member = view.members.find(entry.id);
      if (member == nullptr || zab::is_unlisted(*member)) return false;
      if (entry.connected && entry.report_age_ms <= late_report_ms) return false;
      return !view.is_serving() || !view.is_down(entry.id);
    });
    return found == view.nodes.end() ? nullptr : &*found;
  }

  std::vector<endpoint> client_ports_of(const status::ensemble_view& view, const status::node_entry& entry) const {
    const auto* member = view.members.find(entry.id);
    auto announced = entry.client_address;
    std::vector<endpoint> ports;
    if (view.self == 0 || member == nullptr) {
      if (announced.port != 0) ports.push_back(announced);
      return ports;
    }
    // A loopback address would be that of a node on this machine.
    const auto& peer_host = member->address.host;
    const auto& machine = is_loopback(peer_host) && !is_loopback(answered_at_.host) ? answered_at_.host : peer_host;
    if (is_wildcard(announced) || (is_loopback(announced.host) && !is_loopback(machine))) announced.host = machine;
    if (announced.port != 0) ports.push_back(announced);
    // A port that is not known is assumed to be like the one that has answered.
    const bool is_plain_port = answered_at_.port == view.report_of(view.self)->client_address.port;
    if (ports.empty() || !is_plain_port) ports.push_back({machine, answered_at_.port});
    return ports;
  }

  /// Its address is a guess, so another node or another ensemble may answer there.
  void ask_member(const status::ensemble_view& view, const status::node_entry& entry) {
    asked_.insert(entry.id);
    const auto is_ours = [&](const status::ensemble_view& other) {
      return view.self != 0 ? status::is_same_ensemble(view, other) : view.name.empty() || other.name == view.name;
    };
    const auto* member = view.members.find(entry.id);
    const bool is_remote = member != nullptr && member->address.port != 0 && !is_loopback(member->address.host);
    for (const auto& port : client_ports_of(view, entry)) {
      // A loopback port is that of this machine, so only an answer with the member's id counts.
      const auto assumed_id = is_remote && is_loopback(port.host) ? node_id{0} : entry.id;
      auto answer = ask_node(access_, {.id = assumed_id, .port = port}, named_.wants_restart_checks);
      if (answer.id != entry.id || (answer.status && !is_ours(answer.status->view))) continue;
      const bool is_silent = answer.is_silent();
      add(std::move(answer), port);
      if (!is_silent) return;
    }
  }

  surveyed_ensemble result_of(status::ensemble_status now) const {
    surveyed_ensemble result{.now = std::move(now), .answered_at = answered_at_};
    const auto& view = result.now.view;
    for (const auto& node : view.nodes)
      if (node.report) result.pids[node.id] = node.report->deployed.pid;
    for (const auto& node : named_.nodes)
      if (const auto pid = node.pid.value_or(0); pid != 0) result.pids[node.id] = pid;
    return result;
  }

  const named_ensemble& named_;
  node_access& access_;
  std::vector<status::node_answer> answers_;
  std::set<node_id> asked_;
  endpoint answered_at_;
};

}  // namespace

surveyed_ensemble survey(const named_ensemble& named, node_access& access) { return survey_run(named, access).run(); }

std::vector<http_port> http_ports_of(const surveyed_ensemble& surveyed) {
  std::vector<http_port> ports;
  ports.reserve(surveyed.now.view.nodes.size());
  for (const auto& node : surveyed.now.view.nodes) ports.push_back(http_port_of(surveyed, node));
  return ports;
}

status::stop_verdict confirm_safe_to_stop(const status::ensemble_view& first, node_id id,
                                          const std::function<status::ensemble_view(int)>& survey_after,
                                          bool checks_restart) {
  constexpr int pause_ms = 600;
  constexpr int max_attempts = 8;
  auto verdict = status::safe_to_stop(first, id);
  if (!verdict.safe && !verdict.is_transient) return verdict;
  // A peer that does not answer makes a check last 3 seconds, and the check that is running at the question does not count.
  constexpr int max_attempts_with_check = 16;
  // An election during the question takes the node out of sync for a moment. That must not excuse it from the check.
  bool needs_check = status::is_in_sync(first, id);
  auto before_check = first;  // The first view that has the node's own clock.
  for (int attempt = 1;; ++attempt) {
    const auto view = survey_after(pause_ms);
    verdict = status::safe_to_stop(status::with_fresh_reports(view, first), id);
    needs_check = needs_check || status::is_in_sync(view, id);
    if (!verdict.safe && attempt < max_attempts) continue;
    if (!verdict.safe || !checks_restart || !needs_check) return verdict;
    if (!status::offers_restart_check(before_check, id)) before_check = view;
    const bool is_unreached = !status::offers_restart_check(before_check, id) && attempt >= max_attempts;
    if (is_unreached || status::has_fresh_restart_check(view, before_check, id))
      return status::with_restart_check(verdict, view, id);
    if (attempt == max_attempts_with_check) return {.reason = "its restart check has not ended in time"};
  }
}

}  // namespace troupe::operations
