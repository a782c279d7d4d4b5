/// Findings about a live migration from ZooKeeper. `troupe migrate status` has the details.

#include "cluster/status/commands.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

finding mirror_finding(const ensemble_view& view, node_id id, mirror_problem problem) {
  const auto details = node_commands(view, id).for_ensemble("migrate status");
  finding found{.node = id, .summary = node_text(id)};
  if (problem == mirror_problem::zookeeper_is_back) {
    found.id = "zookeeper-is-back";
    found.level = severity::critical;
    found.summary += " has seen a ZooKeeper leader since the cut-over; writes to ZooKeeper do not reach Troupe";
    found.remedies.push_back({"Stop and disable all ZooKeeper servers, and check which clients used them.", details});
  } else if (problem == mirror_problem::digest_differs) {
    found.id = "mirror-differs";
    found.level = severity::critical;
    found.summary += " has a tree that does not match ZooKeeper's digest";
    found.remedies.push_back({"Do not cut over. The status of the migration names the next step.", details});
  } else {
    found.id = "mirror-not-in-sync";
    found.summary += " is not in sync with a ZooKeeper leader";
    found.remedies.push_back({"Wait for the first copy, or finish the cut-over. Otherwise check ZooKeeper.", details});
  }
  return found;
}

}  // namespace

void diagnose_mirror(const ensemble_view& view, std::vector<finding>& out) {
  for (const auto& node : view.nodes) {
    if (node.report && node.report->mirror != mirror_problem::none)
      out.push_back(mirror_finding(view, node.id, node.report->mirror));
  }
}

}  // namespace troupe::status
