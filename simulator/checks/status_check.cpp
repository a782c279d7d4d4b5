#include "simulator/checks/status_check.hpp"

#include <algorithm>

#include "cluster/status/ensemble_status.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::sim {

void status_check::poll() {
  constexpr std::int64_t period_ms = 100;
  if (world_.now_ms() < due_ms_) return;
  due_ms_ = world_.now_ms() + period_ms;
  if (const auto changes = world_.times("role changed"); std::exchange(role_changes_, changes) != changes)
    undecided_ms_ = world_.now_ms();
  for (const auto& [id, n] : nodes_.nodes())
    if (n->up && (n->paused || n->role != commit::role::looking)) undecided_ms_ = world_.now_ms();
  for (const auto& [id, n] : nodes_.nodes())
    if (const auto now = n->up ? n->stats->status.get() : nullptr) judge(*n, *now);
}

void status_check::judge(const node& n, const status::ensemble_status& now) {
  const auto name = status::node_text(n.id);
  bool reports_no_quorum = false;
  bool reports_fence = false;
  for (const auto& found : now.findings) {
    world_.count("finding " + found.id);
    // The remedies of no-quorum would make a second ensemble, so these two findings replace it.
    const bool is_fence = found.id == "node-fenced";
    const bool is_return = found.id == "returned-to-zookeeper";
    if ((is_fence && world_.times("node fenced") == 0) ||
        (is_return && world_.times("way back: ZooKeeper starts") == 0))
      world_.breach("status_is_true", name + " reports " + found.id + ", which has not happened");
    reports_fence = reports_fence || ((is_fence || is_return) && found.level == status::severity::critical);
    reports_no_quorum = reports_no_quorum || found.id == "no-quorum";
    const auto& remedies = found.remedies;
    if (!std::ranges::is_sorted(remedies, {}, &status::remedy::loses_data) ||
        (!remedies.empty() && remedies.front().loses_data))
      world_.breach("remedies_work", name + " advises a loss of data before a lossless remedy: " + found.summary);
  }
  if (now.view.report_of(n.id)->leads() && reports_no_quorum)
    world_.breach("status_is_true", name + " leads, but reports: " + now.findings.front().summary);
  // A report stays until the next one arrives, or its connection times out.
  const auto delay_ms = world_.set.link_timeout_ms + world_.set.slow_us / 1000 + msg::replication_state::period_ms;
  if (world_.now_ms() - undecided_ms_ > delay_ms && !reports_no_quorum && !reports_fence)
    world_.breach("status_is_true", "no node serves, but " + name + " does not report that");
}

bool status_check::names_the_leader(std::string* why) const {
  for (const auto& [id, n] : nodes_.nodes()) {
    if (!n->up || n->zab->role() == commit::role::looking) continue;
    if (const auto now = n->stats->status.get(); now && now->view.leader() == n->zab->leader()) continue;
    *why = status::node_text(id) + " does not report its leader, " + status::node_text(n->zab->leader());
    return false;
  }
  return true;
}

}  // namespace troupe::sim
