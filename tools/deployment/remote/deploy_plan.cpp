#include "tools/deployment/remote/deploy_plan.hpp"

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
    if (serving_) plan_.members = plan_members(machines_, machines_[*serving_], request_.follows_files);
    plan_.errors.append_range(plan_.members.errors);
    if (!plan_.errors.empty()) return plan_;
    add_locked_out_clients();
    if (creates_repository()) plan_.steps.push_back({.kind = step_kind::create_repository, .asks_peers = false});
    auto order = ordered_machines();
    std::erase_if(order, [&](std::size_t index) { return waits_for_last_round(machines_[index]); });
    // A node that has the list disconnects each peer whose certificate the list names.
    for (const auto index : order) {
      const auto& one = machines_[index];
      if (one.is_installed_certificate_revoked && one.report.is_running)
        plan_.steps.push_back({step_kind::install_certificate, index, asks_peers_, false, false});
    }
    for (const auto index : order) add_steps(index);
    if (serving_) {
      if (!request_.is_transition) add_member_steps(order);
      return plan_;
    }
    if (may_interrupt_unseen_quorum())
      plan_.risks.emplace_back(
          "No quorum serves, or no node could report its status. These steps do not ask the peers, and do not wait "
          "until a node is safe to stop. If the ensemble does serve, they can interrupt it.");
    for (const auto index : order) plan_.steps.push_back({step_kind::await_sync, index});
    return plan_;
  }

 private:
  bool joins(const checked_machine& one) const {
    return serving_ && !machines_[*serving_].report.members.contains(std::to_string(one.id));
  }

  /// An empty place may be a mount point without its mount. So the place must be new to each machine, and the machines must not be
  /// the replacements of an ensemble that has had backups there.
  bool creates_repository() const {
    const auto lacks_it = [](const checked_machine& one) { return !one.report.missing_repository.empty(); };
    const auto is_new = [](const checked_machine& one) { return one.report.is_new; };
    return !request_.skips_machines && std::ranges::all_of(machines_, lacks_it) &&
           !(request_.has_served && std::ranges::all_of(machines_, is_new));
  }

  /// Starting stopped nodes interrupts nothing, and neither does the repair of one node that knows that no quorum needs it.
  bool may_interrupt_unseen_quorum() const {
    auto changes = plan_.steps;
    std::erase_if(changes, [](const auto& step) {
      return step.kind == step_kind::start || step.kind == step_kind::create_repository;
    });
    if (changes.size() != 1) return !changes.empty();
    const auto& report = machines_[changes.front().machine].report;
    return !report.has_status || report.is_in_sync || (report.has_quorum && !report.stop_obstacle.empty());
  }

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
    plan_.lockout = "These steps drop a CA, or close or restrict a port, which can lock out these connected clients: " +
                    joined(clients, "; ", text) + ". Give them what they need from then on, and let them reconnect.";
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
    if (!one.report.missing_repository.empty() && !creates_repository()) add(one.report.missing_repository);
    for (const auto& [peer, refusal] : one.report.peer_refusals) {
      if (!asks_peers_ || gets_certificate_first(peer) || waits_for_last_round(one)) continue;
      const auto& steps = one.report.manual_steps;
      const bool is_skipped =
          std::ranges::none_of(machines_, [&](const auto& other) { return std::to_string(other.id) == peer; });
      const auto* advice = is_skipped ? "That skipped node is revoked, or lacks a change of the peer connections. To "
                                        "lock it out, add --no-peers"
                                      : "This happens if a step of a CA rotation was not deployed, or if a certificate "
                                        "loses a name that the peers still use";
      add(refusal + ". " + (steps.empty() ? advice : steps));
    }
  }

  /// Nodes that do not serve or refuse writes come first, because their repair lets the ensemble spare another voter. The leader follows the other
  /// members, so that only one election is needed. New members come last, when the others have the files that name them.
  std::vector<std::size_t> ordered_machines() const {
    std::vector<std::size_t> order(machines_.size());
    std::iota(order.begin(), order.end(), 0);
    const auto rank = [&](std::size_t index) {
      const auto& one = machines_[index];
      return std::tuple(joins(one), one.report.is_in_sync, !one.report.refuses_writes, one.report.is_leader, index);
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
      has_repaired_member_ |=
          step.waits && (!report.is_in_sync || (report.refuses_writes && step.kind == step_kind::restart));
    } else if (step.waits && !report.is_in_sync) {
      // An earlier run may have stopped at this node, so this run must not go past it.
      plan_.steps.push_back({step_kind::await_sync, index});
      has_repaired_member_ = true;
    }
  }

  /// The earlier steps have given all machines the new list, and have started the new nodes.
  void add_member_steps(const std::vector<std::size_t>& order) {
    if (!plan_.members.changes.empty()) plan_.steps.push_back({step_kind::change_members, *serving_});
    for (const auto index : order)
      if (joins(machines_[index])) plan_.steps.push_back({step_kind::await_sync, index});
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
