#include "simulator/checks/status_check.hpp"

#include <algorithm>

#include "cluster/status/codec.hpp"
#include "cluster/status/own_report.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::sim {

namespace {

constexpr std::int64_t status_period_ms = 500;

status::local_state local_state_of(const node& n, const std::vector<node_id>& ids) {
  const auto others = n.stats->others.get();
  status::local_state local{status::report_replication(n.id, *n.zab, n.env->monotonic_ms()), n.zab->members(), {}};
  status::add_learners(local.own, others.positions, others.logged, others.linked);
  local.contacts.reserve(ids.size());
  for (const auto id : ids) local.contacts.push_back({.id = id, .connected = others.linked.test(id)});
  return local;
}

bool reports_no_quorum(const status::ensemble_status& now) {
  return std::ranges::any_of(now.findings, [](const auto& found) { return found.id == "no-quorum"; });
}

}  // namespace

void status_check::poll() {
  if (world_.now_ms() < due_ms_) return;
  due_ms_ = world_.now_ms() + status_period_ms;
  exchange();
}

void status_check::exchange() {
  std::map<node_id, status::local_state> running;
  for (const auto id : nodes_.ids()) {
    const auto& n = nodes_.at(id);
    if (!n.up || agents_[id].boot != n.boot) agents_[id] = {.boot = n.boot};
    if (n.up) running[id] = local_state_of(n, nodes_.ids());
  }
  const bool any_serves = std::ranges::any_of(running, [](const auto& one) { return one.second.own.has_leader(); });
  for (const auto& [id, local] : running) {
    const auto body = status::encode(local.own);
    for (const auto& [to, receiver] : running)
      if (to != id) agents_[to].tracker.on_report(id, status::decode_report(body), world_.now_ms());
  }
  for (const auto& [id, local] : running) {
    auto& now = agents_[id].last;
    now = agents_[id].tracker.update(local, world_.now_ms(), world_.now_ms()).status;
    for (const auto& found : now.findings) world_.count("finding " + found.id);
    if (local.own.leads() && reports_no_quorum(now))
      world_.breach("status_is_true", status::node_text(id) + " leads, but reports: " + now.findings.front().summary);
    // A report of a node that has died stays until its connection times out.
    const auto is_current = [&](const auto& other) { return !other.report || running.contains(other.id); };
    if (!any_serves && std::ranges::all_of(now.view.nodes, is_current) && !reports_no_quorum(now))
      world_.breach("status_is_true", "no node serves, but " + status::node_text(id) + " does not report that");
  }
}

void status_check::judge() {
  exchange();
  for (const auto& [id, one] : agents_) {
    const auto& n = nodes_.at(id);
    if (!n.up || n.zab->role() == commit::role::looking || one.last.view.leader() == n.zab->leader()) continue;
    world_.breach("status_is_true", status::node_text(id) + " follows " + status::node_text(n.zab->leader()) +
                                        ", but reports the leader " + std::to_string(one.last.view.leader()));
  }
}

}  // namespace troupe::sim
