/// Findings about a live migration from ZooKeeper. No remedy has a command for ZooKeeper's servers, whose deployment is unknown.

#include "cluster/status/commands.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

/// The node acts on the file at its next start (actors/mirror/protocol/recopy.hpp).
std::string request_recopy(const node_commands& node) { return node.on_node("touch " + node.data_dir() + "/recopy"); }

finding mirror_not_in_sync(const ensemble_view& view, node_id id) {
  const node_commands node(view, id);
  const auto wait = node.for_ensemble("migrate status --wait=60");
  finding found{"mirror-not-in-sync", severity::warning, id, node_text(id) + " is not in sync with a ZooKeeper leader"};
  if (view.is_serving()) {
    found.remedies.push_back({"The other nodes have taken over, so keep ZooKeeper stopped. Wait until " +
                                  node_text(id) +
                                  " has joined them. If their cut-over was a rehearsal, stop them instead.",
                              wait,
                              {action::wait}});
    return found;
  }
  found.remedies.push_back(
      {"If ZooKeeper is down and no cut-over has begun, start ZooKeeper. The node catches up by itself; this command "
       "waits for that, or prints the obstacle.",
       wait});
  found.remedies.push_back({"If ZooKeeper has a leader that the node cannot connect to, correct the `mirror` keys in " +
                                node.config_file() + ", and restart the node.",
                            node.restart()});
  found.remedies.push_back(
      {"If a cut-over has begun and cannot finish, stop all ZooKeeper servers for good. Then copy the dataDir of a "
       "majority of the voters, and finish the cut-over with these copies.",
       node.for_ensemble("migrate cutover --guided --zookeeper-data=COPY_1 --zookeeper-data=COPY_2")});
  found.remedies.push_back(
      {"Only if ZooKeeper was restored or replaced: copy its data again. Writes that only the mirror has are lost.",
       request_recopy(node) + " && " + node.restart(),
       {},
       true});
  return found;
}

finding mirror_differs(const ensemble_view& view, node_id id) {
  const node_commands node(view, id);
  finding found{"mirror-differs", severity::critical, id,
                node_text(id) + " has a tree that does not match ZooKeeper's digest"};
  found.remedies.push_back(
      {"Before you cut over, let " + node_text(id) +
           " copy ZooKeeper's data again. Its old files move to `before-TIME` in its data directory.",
       node.safe_restart(request_recopy(node))});
  found.remedies.push_back(
      {"If the mismatch returns, and ZooKeeper's own servers log digest mismatches too, cut over with "
       "--ignore-digest."});
  return found;
}

/// The finding outlasts ZooKeeper's leader, so that the operator also learns of writes during a short return.
finding zookeeper_is_back(const ensemble_view& view, node_id id) {
  finding found{
      "zookeeper-is-back", severity::critical, id,
      node_text(id) + " has seen a ZooKeeper leader since the cut-over; writes to ZooKeeper do not reach Troupe"};
  found.remedies.push_back(
      {"Stop all ZooKeeper servers for good, and keep their files, which may have writes that Troupe lacks. Then "
       "restart " +
           node_text(id) + " to clear this finding.",
       node_commands(view, id).safe_restart()});
  found.remedies.push_back(
      {"But if the cut-over was a rehearsal with another ZooKeeper, leave this one running: stop all nodes, and empty "
       "their data directories.",
       "",
       {},
       true});
  return found;
}

}  // namespace

void diagnose_mirror(const ensemble_view& view, std::vector<finding>& out) {
  for (const auto& node : view.nodes) {
    const auto problem = node.report ? node.report->mirror : mirror_problem::none;
    if (problem == mirror_problem::not_in_sync) out.push_back(mirror_not_in_sync(view, node.id));
    if (problem == mirror_problem::digest_differs) out.push_back(mirror_differs(view, node.id));
    if (problem == mirror_problem::zookeeper_is_back) out.push_back(zookeeper_is_back(view, node.id));
  }
}

}  // namespace troupe::status
