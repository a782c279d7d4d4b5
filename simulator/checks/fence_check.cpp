/// One member is recovered while the others are down, and then they boot with their quorum.

#include <algorithm>

#include "cluster/status/ensemble_status.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/directory/small_files.hpp"
#include "simulator/checks/clone_check.hpp"

namespace troupe::sim {

void clone_check::recover_one_member() {
  require_service("a write before the disaster");
  const auto original = nodes_.membership().members;
  const auto id = members_.front();
  const std::vector old_site(members_.begin() + 1, members_.end());
  const bool is_drill = chance_.one_in(4);
  const bool is_clone = !is_drill && chance_.one_in(3);
  stop_all();
  auto& survivor = nodes_.at(id);
  if (is_clone) survivor.host = "staging";
  // The new ensemble calls the old nodes in every case.
  auto listed = original;
  for (auto& one : listed) {
    nodes_.at(one.id).file.members = original;
    nodes_.at(one.id).file.members_from_file = false;
    one = {.id = one.id, .observer = one.id != id, .address = one.address};
    if (one.id == id) one.address.host = survivor.host;
  }
  nodes_.recover({id}, {id}, listed);
  survivor.file.members = listed;
  if (is_drill) {
    const auto directory = small_storage(id).directory;
    auto& files = survivor.on_disk.medium();
    auto mark = *persistence::read_directory(directory, files).mark;
    mark.drill = true;
    persistence::write_mark(directory, mark, files);
  }
  const auto all = std::exchange(members_, {id});
  require_service("a recovery");
  members_ = all;
  if (is_drill || is_clone) return require_no_fence(old_site);

  require_fence(id, old_site);
  for (const auto other : old_site) {
    nodes_.at(other).on_disk.medium().replace(small_storage(other).directory / "resync", "");
    stop(other);
    start(other);
    pass(chance_.between(0, 300));
  }
  require_service("the remedy for a fence");
  const auto is_back = [&] { return nodes_.membership().voters_digest() == zab::membership{original}.voters_digest(); };
  if (!nodes_.reconfigure(original) || !wait_for(is_back, nodes_.converges_within_ms()))
    world_.breach("old_site_fenced", "the old site does not get its votes back");
  require_service("the fail-back");
}

void clone_check::require_no_fence(const std::vector<node_id>& old_site) {
  const auto fences = world_.times("node fenced");
  for (const auto id : old_site) start(id);
  let_status_settle();
  const auto serves = [&](node_id id) { return nodes_.at(id).role != commit::role::looking; };
  if (!wait_for([&] { return std::ranges::all_of(old_site, serves); }, nodes_.converges_within_ms()) ||
      world_.times("node fenced") != fences)
    world_.breach("old_site_fenced", "a drill or a clone has stopped the original");
  world_.count("service beside a drill or a recovered clone");
}

void clone_check::require_fence(node_id recovered, const std::vector<node_id>& old_site) {
  const auto is_fenced = [&](node_id id) {
    const auto now = nodes_.at(id).up ? nodes_.at(id).stats->status.get() : nullptr;
    return now && std::ranges::any_of(now->findings,
                                      [&](const auto& one) { return one.id == "node-fenced" && one.node == id; });
  };
  if (chance_.one_in(2)) nodes_.isolate({recovered});
  for (const auto id : old_site) start(id);
  pass(chance_.between(0, 3000));
  nodes_.isolate({});
  pass(chance_.between(0, 100));
  nodes_.crash(old_site.front(), true);
  start(old_site.front());
  if (!wait_for([&] { return std::ranges::all_of(old_site, is_fenced); }, nodes_.converges_within_ms()))
    world_.breach("old_site_fenced", "a node that reaches its recovered member is not fenced");

  nodes_.isolate({recovered});
  for (const auto id : old_site) {
    nodes_.crash(id, true);
    start(id);
  }
  const auto breaks_fence = [&](node_id id) {
    const auto& n = nodes_.at(id);
    return n.up && (n.role != commit::role::looking || n.stats->read_only || n.zab->last_logged() == 0);
  };
  if (wait_for([&] { return std::ranges::any_of(old_site, breaks_fence); }, 5'000))
    world_.breach("old_site_fenced", "after a power failure in a partition, a fenced node serves or has lost its data");
  nodes_.isolate({});
}

}  // namespace troupe::sim
