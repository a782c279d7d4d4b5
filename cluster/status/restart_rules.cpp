/// What follows from the results of the nodes' restart checks, and from peers that refuse each other's credentials.

#include <algorithm>

#include "cluster/status/commands.hpp"
#include "cluster/status/findings.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

const restart_result* restart_result_of(const ensemble_view& view, node_id id) {
  const auto* report = view.report_of(id);
  return report != nullptr && report->restart && report->restart->last ? &*report->restart->last : nullptr;
}

/// The members that do not refuse the node are not a quorum with it.
bool is_locked_out(const ensemble_view& view, node_id id) {
  const auto* result = restart_result_of(view, id);
  if (result == nullptr || result->refusals.empty()) return false;
  std::vector<node_id> willing;
  for (const auto& member : view.members.members)
    if (std::ranges::count(result->refusals, member.id, &peer_refusal::peer) == 0) willing.push_back(member.id);
  return !view.members.quorum(willing);
}

std::string refusals_text(const std::vector<peer_refusal>& refusals) {
  std::vector<node_id> peers;
  peers.reserve(refusals.size());
  for (const auto& one : refusals) peers.push_back(one.peer);
  const auto prefix = peers.size() == 1 ? "" : node_text(peers.front()) + ": ";
  return "a new connection with " + nodes_text(peers) + " would be refused (" + prefix + refusals.front().reason + ")";
}

constexpr auto credentials_advice =
    "certificates, CA certificates and peer secrets. For a new CA, first install the old and the new CA certificate "
    "together on all nodes";

}  // namespace

void diagnose_restarts(const ensemble_view& view, std::vector<finding>& out) {
  for (const auto& member : view.members.members) {
    const auto id = member.id;
    const auto* result = restart_result_of(view, id);
    if (result == nullptr || result->passes()) continue;
    // If one node has the wrong certificate, the checks of all nodes fail. Only that node gets the finding.
    const auto is_to_blame = [&](const peer_refusal& one) { return is_locked_out(view, one.peer); };
    const bool has_error = !result->error.empty();
    if (!has_error && !is_locked_out(view, id) && std::ranges::all_of(result->refusals, is_to_blame)) continue;
    finding found{
        "cannot-restart", severity::warning, id,
        node_text(id) + (has_error ? " would not start again: " + result->error
                                   : " might not rejoin after a restart: " + refusals_text(result->refusals))};
    const auto repair = has_error ? "Correct the files of " + node_text(id)
                                  : "Give " + node_text(id) + " and its peers matching " + credentials_advice;
    found.remedies.push_back({repair + ". Do not restart the node before this check passes on its machine.",
                              node_commands(view, id).for_node("node --check"),
                              {action::repair_files, {id}}});
    out.push_back(std::move(found));
  }
}

stop_verdict with_restart_check(stop_verdict verdict, const ensemble_view& view, node_id id) {
  if (verdict.safe && !offers_restart_check(view, id))
    return {.reason = "its restart check could not be run, so it might not come back", .is_unchecked = true};
  const auto* result = restart_result_of(view, id);
  if (!verdict.safe || result == nullptr) return verdict;
  // A follower that only the leader refuses finds the others serving, so it stays outside too.
  const bool leader_refuses = std::ranges::count(result->refusals, view.leader(), &peer_refusal::peer) != 0;
  if (result->error.empty() && !is_locked_out(view, id) && !leader_refuses) {
    // The node keeps the revocations that its file lacks only in memory.
    const auto& problem = view.report_of(id)->tls.crl_problem;
    if (problem.empty()) return verdict;
    return {.reason = "a restart would take revocations back: " + problem, .cannot_return = true};
  }
  return {.reason = result->error.empty() ? "it could not rejoin: " + refusals_text(result->refusals)
                                          : "it would not start again: " + result->error,
          .cannot_return = true};
}

bool offers_restart_check(const ensemble_view& view, node_id id) {
  const auto* report = view.report_of(id);
  return report != nullptr && report->restart;
}

bool is_in_sync(const ensemble_view& view, node_id id) {
  return view.sync_of(id) == sync_state::in_sync || is_mirror_in_sync(view, id);
}

bool refuses_credentials(const ensemble_view& view, node_id a, node_id b) {
  const auto is_refused = [&](node_id from, node_id to) {
    const auto* link = view.link_of(from, to);
    return link != nullptr && link->is_refused;
  };
  return is_refused(a, b) || is_refused(b, a);
}

remedy match_credentials(const std::vector<node_id>& nodes) {
  return {"The network works, but the handshake is refused. Give " + nodes_text(nodes) +
              " and the other nodes matching " + credentials_advice +
              ". `troupe node --check` on each machine shows what is refused.",
          "",
          {action::repair_files, nodes}};
}

}  // namespace troupe::status
