#include "actors/operations/migration/checks.hpp"

namespace troupe::migration {

readiness check_readiness(const ensemble_view& view, bool ignores_digest) {
  return {view.contradiction(ignores_digest), view.why_not_in_sync()};
}

std::string problem_of(const ensemble_view& view) {
  if (!view.has_left_zookeeper()) return check_readiness(view, false).problem();
  for (const auto& node : view.nodes)
    if (node.status && node.status->zookeeper_is_back)
      return "ZooKeeper has had a leader since the cut-over, and its clients' writes do not reach Troupe: stop its "
             "servers "
             "at once. But if the cut-over was a rehearsal with another ZooKeeper, stop the nodes and empty their data "
             "directories";
  for (const auto& node : view.nodes)
    if (!node.is_in(mirror::phase::taken_over))
      return node.name() + " has not taken over yet: start it, or run `troupe migrate cutover` again";
  return {};
}

ensemble_view await_readiness(const mirror_nodes& nodes, timer& clock, std::chrono::seconds timeout) {
  const auto deadline = clock.now() + timeout;
  auto view = nodes.ask_all();
  while (!problem_of(view).empty() && clock.now() < deadline) {
    clock.pause(std::chrono::milliseconds(100));
    view = nodes.ask_all();
  }
  return view;
}

}  // namespace troupe::migration
