#include "cluster/status/links.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <utility>

#include "base/text.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

/// Reports come twice a second.
constexpr std::int64_t interrupted_after_ms = 1'500;
/// A node that has just started is dialed within a second.
constexpr std::int64_t down_after_ms = 3'000;
constexpr std::int64_t slow_round_trip_us = 2'500'000;
constexpr std::uint8_t lossy_percent = 10;

/// Two observers never need each other.
std::vector<node_pair> pairs_in(const ensemble_view& view, const std::vector<node_id>& nodes, link_state best,
                                link_state worst) {
  std::vector<node_pair> pairs;
  for (const auto a : nodes) {
    for (const auto b : nodes) {
      if (a >= b || (!view.members.votes(a) && !view.members.votes(b))) continue;
      if (const auto state = state_of_link(view, a, b); state >= best && state <= worst) pairs.emplace_back(a, b);
    }
  }
  return pairs;
}

std::optional<node_pair> first_pair_worse_than(const ensemble_view& view, const std::vector<node_id>& nodes,
                                               link_state worst) {
  for (const auto a : nodes)
    for (const auto b : nodes)
      if (a < b && state_of_link(view, a, b) > worst) return node_pair{a, b};
  return std::nullopt;
}

/// One end of each bad connection must be left out. The limit on attempts suffices for 17 voters.
bool has_connected_quorum(const ensemble_view& view, const std::vector<node_id>& voters, link_state worst) {
  constexpr int max_attempts = 1024;
  std::vector<std::vector<node_id>> untried{voters};
  for (int attempt = 0; attempt < max_attempts && !untried.empty(); ++attempt) {
    const auto nodes = std::move(untried.back());
    untried.pop_back();
    if (!view.members.quorum(nodes)) continue;
    const auto bad = first_pair_worse_than(view, nodes, worst);
    if (!bad) return true;
    for (const auto end : {bad->first, bad->second}) std::erase(untried.emplace_back(nodes), end);
  }
  return false;
}

/// "node 2 to node 1: Connection refused; ..."
std::string evidence_text(const ensemble_view& view, const std::vector<node_id>& nodes, link_state state) {
  std::string text;
  for (const auto& [a, b] : pairs_in(view, nodes, state, state)) {
    for (const auto& [from, to] : {node_pair{a, b}, node_pair{b, a}}) {
      const auto* link = view.link_of(from, to);
      if (link == nullptr || state_of(*link) != state) continue;
      const auto detail =
          state == link_state::lossy ? std::to_string(link->loss_percent) + " % are sent again" : link->problem;
      if (!detail.empty()) text += "; from " + node_text(from) + " to " + node_text(to) + ": " + detail;
    }
  }
  return text;
}

}  // namespace

const char* name_of(link_state state) {
  constexpr std::array names{"unknown", "up", "interrupted", "slow", "lossy", "down"};
  return names.at(static_cast<std::size_t>(state));
}

link_state state_of(const link_report& link) {
  const bool carries_reports = link.connected && link.echo_us != 0;
  if (!carries_reports && link.silent_ms >= down_after_ms) return link_state::down;
  if (link.loss_percent >= lossy_percent) return link_state::lossy;
  if (link.round_trip_us >= slow_round_trip_us || link.silent_ms >= down_after_ms) return link_state::slow;
  return link.connected && link.silent_ms < interrupted_after_ms ? link_state::up : link_state::interrupted;
}

link_state state_of_link(const ensemble_view& view, node_id a, node_id b) {
  const auto state_at = [&](node_id from, node_id to) {
    const auto* link = view.link_of(from, to);
    return link != nullptr ? state_of(*link) : link_state::unknown;
  };
  const auto [better, worse] = std::minmax({state_at(a, b), state_at(b, a)});
  const auto is_out_of_sight = [&](node_id id) {
    const auto* node = view.find(id);
    return node == nullptr || (!node->connected && !node->report);
  };
  if (worse == link_state::unknown && a != b && (is_out_of_sight(a) || is_out_of_sight(b)))
    return link_state::interrupted;
  // The other end has just started, or its report is the newer one.
  if (worse == link_state::down && better != link_state::unknown) return std::max(better, link_state::interrupted);
  return worse;
}

bool can_serve(const ensemble_view& view, const std::vector<node_id>& voters, link_state worst) {
  const auto leader = view.leader();
  if (std::ranges::count(voters, leader) == 0) return has_connected_quorum(view, voters, worst);
  auto reached = voters;
  std::erase_if(reached, [&](node_id id) { return state_of_link(view, leader, id) > worst; });
  return view.members.quorum(reached);
}

std::string pairs_text(const ensemble_view& view, const std::vector<node_id>& nodes, link_state best,
                       link_state worst) {
  std::vector<std::string> parts;
  for (const auto& [a, b] : pairs_in(view, nodes, best, worst)) parts.push_back(nodes_text({a, b}));
  return joined(parts, ", and between ");
}

remedy repair_network(const ensemble_view& view, const std::vector<node_id>& nodes, link_state best, link_state worst) {
  std::set<node_id> refused;
  for (const auto& [a, b] : pairs_in(view, nodes, best, worst))
    if (refuses_credentials(view, a, b)) refused.insert({a, b});
  if (!refused.empty()) return match_credentials({refused.begin(), refused.end()});
  return {"Repair the network between " + pairs_text(view, nodes, best, worst) +
              ". Check firewalls, routes, bandwidth and MTU in both directions, and the addresses in `members`.",
          "",
          {action::repair_network, {}, pairs_in(view, nodes, best, worst)}};
}

void diagnose_links(const ensemble_view& view, std::vector<finding>& out) {
  std::vector<node_id> running;
  for (const auto& member : view.members.members)
    if (!view.is_down(member.id)) running.push_back(member.id);
  const auto add = [&](const char* id, link_state state, const std::string& what) {
    const auto pairs = pairs_text(view, running, state, state);
    if (pairs.empty()) return;
    out.push_back({id,
                   severity::warning,
                   0,
                   what + pairs + evidence_text(view, running, state),
                   {repair_network(view, running, state, state)}});
  };
  add("peer-connection-down", link_state::down, "the nodes run, but there is no connection between ");
  add("peer-connection-slow", link_state::slow, "messages take seconds between ");
  add("peer-connection-lossy", link_state::lossy, "packets are lost between ");
}

}  // namespace troupe::status
