#include "tools/deployment/deploy_plan.hpp"

#include <algorithm>
#include <numeric>
#include <optional>
#include <tuple>

#include "base/text.hpp"

namespace troupe::tools::deployment {

namespace {

class deploy_planner {
 public:
  deploy_planner(const std::vector<checked_machine>& machines, const deploy_request& request)
      : machines_(machines), request_(request) {
    for (std::size_t index = 0; index < machines.size() && !serving_; ++index) {
      const auto& report = machines[index].report;
      const bool is_member = report.members.contains(std::to_string(machines[index].id));
      if (report.has_quorum && report.is_in_sync && is_member) serving_ = index;
    }
    asks_peers_ = serving_ && !request.skips_peers;
    plan_.knows_members = serving_.has_value();
  }

  deploy_plan plan() {
    for (const auto& one : machines_) add_errors(one);
    if (!plan_.errors.empty()) return plan_;
    add_locked_out_clients();
    auto order = ordered_machines();
    std::erase_if(order, [&](std::size_t index) { return waits_for_last_round(machines_[index]); });
    // A node that has the list disconnects each peer whose certificate the list names.
    for (const auto index : order) {
      const auto& one = machines_[index];
      if (one.is_installed_certificate_revoked && one.report.is_running)
        plan_.steps.push_back({step_kind::install_certificate, index, asks_peers_, false, false});
    }
    for (const auto index : order) add_steps(index);
    if (serving_) return plan_;
    // Starting stopped nodes cannot interrupt anything.
    if (std::ranges::any_of(plan_.steps, [](const auto& step) { return step.kind != step_kind::start; }))
      plan_.risks.emplace_back(
          "No quorum serves, or no node could report its status. These steps do not ask the peers, and do not wait "
          "until a node is safe to stop. If the ensemble does serve, they can interrupt it.");
    for (const auto index : order) plan_.steps.push_back({step_kind::await_sync, index});
    return plan_;
  }

 private:
  /// Empty if the machine is not a member, or if no quorum serves.
  std::string member_address(const checked_machine& one) const {
    if (!serving_) return {};
    const auto& members = machines_[*serving_].report.members;
    const auto found = members.find(std::to_string(one.id));
    return found == members.end() ? "" : found->second;
  }

  bool joins(const checked_machine& one) const { return serving_ && member_address(one).empty(); }

  /// A new machine lacks the former secret, so it can start only when the others accept the new one.
  bool waits_for_last_round(const checked_machine& one) const {
    return request_.is_transition && one.report.is_new && !one.report.is_running;
  }

  void add_locked_out_clients() {
    std::map<std::string, std::uint64_t> clients;
    for (const auto& one : machines_)
      for (const auto& [identity, connections] : one.report.locked_out_clients) clients[identity] += connections;
    const auto text = [](const auto& client) {
      const auto& [identity, connections] = client;
      return identity + " (" + std::to_string(connections) + (connections == 1 ? " connection)" : " connections)");
    };
    if (clients.empty()) return;
    plan_.risks.push_back("These steps drop a CA, which locks out these connected clients: " +
                          joined(clients, "; ", text) + ". Give them new certificates, and let them reconnect.");
  }

  /// The new list refuses such a peer only until the first steps have replaced its certificate.
  bool gets_certificate_first(const std::string& peer) const {
    return std::ranges::any_of(machines_, [&](const checked_machine& one) {
      return std::to_string(one.id) == peer && one.is_installed_certificate_revoked;
    });
  }

  void add_errors(const checked_machine& one) {
    const auto add = [&](const std::string& error) { plan_.errors.push_back(one.host + ": " + error); };
    for (const auto& error : one.report.errors) add(error);
    for (const auto& [peer, refusal] : one.report.peer_refusals) {
      if (!asks_peers_ || gets_certificate_first(peer) || waits_for_last_round(one)) continue;
      const auto& steps = one.report.manual_steps;
      add(refusal + ". " +
          (steps.empty() ? "This happens if a step of a CA rotation was not deployed, or if a skipped node is revoked "
                           "or lacks a change of the peer connections"
                         : steps) +
          ". To deploy anyway, add --no-peers");
    }
    const auto address = member_address(one);
    if (one.report.is_new && !address.empty() && address != one.peer_address)
      add("the ensemble knows node " + std::to_string(one.id) + " as " + address +
          ". Stop that node, and run `troupe member address " + std::to_string(one.id) + " " + one.peer_address + "`");
  }

  /// Nodes that do not serve come first, because their repair lets the ensemble spare another voter. The leader follows the other
  /// members, so that only one election is needed. New members come last, when the others have the files that name them.
  std::vector<std::size_t> ordered_machines() const {
    std::vector<std::size_t> order(machines_.size());
    std::iota(order.begin(), order.end(), 0);
    const auto rank = [&](std::size_t index) {
      const auto& one = machines_[index];
      return std::tuple(joins(one), one.report.is_in_sync, one.report.is_leader, index);
    };
    std::ranges::sort(order, {}, rank);
    return order;
  }

  void add_steps(std::size_t index) {
    const auto& one = machines_[index];
    const auto& report = one.report;
    deploy_step step{step_kind::reload, index, asks_peers_, !serving_, serving_ && !joins(one)};
    if (!report.is_running)
      step.kind = step_kind::start;
    else if ((request_.restarts_all && !request_.is_transition) || !report.restart_keys.empty())
      step.kind = step_kind::restart;
    if (step.kind == step_kind::restart && serving_) {
      // The quorum may also depend on a node that lags.
      const bool is_needed = report.has_quorum && !report.stop_obstacle.empty() && !has_repaired_member_;
      // A node whose own status is unknown may still be a part of the quorum.
      const bool serves = report.has_quorum || machines_[*serving_].report.voters_in_sync.contains(one.id);
      step.is_forced = is_needed || !serves || joins(one);
      if (is_needed)
        plan_.risks.push_back("The restart of " + one.host + " interrupts the service: " + report.stop_obstacle + ".");
    }
    if (step.kind != step_kind::reload || report.has_work) {
      plan_.steps.push_back(step);
      has_repaired_member_ |= !report.is_in_sync && step.waits;
    } else if (step.waits && !report.is_in_sync) {
      // An earlier run may have stopped at this node, so this run must not go past it.
      plan_.steps.push_back({step_kind::await_sync, index});
      has_repaired_member_ = true;
    }
    if (!joins(one) || request_.is_transition) return;
    // The earlier steps have given the members a list with this node.
    if (request_.follows_files)
      plan_.steps.push_back({step_kind::await_sync, index});
    else
      plan_.steps.push_back({.kind = step_kind::add_member, .machine = index, .through = *serving_});
  }

  const std::vector<checked_machine>& machines_;
  deploy_request request_;
  std::optional<std::size_t> serving_;  ///< a member that is in sync with a quorum
  bool asks_peers_ = false;
  /// An earlier step brings a member back, so a node that is not safe to stop now may be safe by its turn.
  bool has_repaired_member_ = false;
  deploy_plan plan_;
};

}  // namespace

bool needs_transition(const std::vector<checked_machine>& machines) {
  const auto any = [&](const auto& holds) { return std::ranges::any_of(machines, holds, &checked_machine::report); };
  const auto is_refused = [](const machine_report& report) { return !report.peer_refusals.empty(); };
  // Without a quorum there is no service to protect.
  return any(&machine_report::has_quorum) && any(&machine_report::has_transition) &&
         (any(is_refused) || any(&machine_report::lacks_backup_key));
}

deploy_plan plan_deploy(const std::vector<checked_machine>& machines, const deploy_request& request) {
  return deploy_planner(machines, request).plan();
}

}  // namespace troupe::tools::deployment
