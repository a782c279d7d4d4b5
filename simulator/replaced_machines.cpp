/// Machines that an operator has replaced, and that boot again with their old data, file and address. A simulated node runs on one
/// machine at a time, so the replacement is switched off meanwhile: to the other nodes it is then merely unreachable.

#include <algorithm>
#include <utility>

#include "simulator/ensemble.hpp"

namespace troupe::sim {

ensemble::machine ensemble::machine_of(node_id id) {
  auto& n = at(id);
  return {id, n.on_disk.snapshot(), n.file, n.host, n.lineage, n.instance, observer_of(n).view_of(id)};
}

ensemble::machine ensemble::switch_to(const machine& next) {
  auto& n = at(next.id);
  stop(n.id);
  auto previous = machine_of(n.id);
  n.on_disk.roll_back(next.files);
  n.file = next.file;
  n.host = next.host;
  n.lineage = next.lineage;
  n.instance = next.instance;
  n.refused = false;
  ++n.boot;
  observer_of(n).on_other_machine(n.id, next.view);
  return previous;
}

void ensemble::note_retired_instances(const zab::membership& now) {
  const auto& retired = now.committed_instances.retired;
  retired_.insert(retired.begin(), retired.end());
}

ensemble::branch ensemble::branch_off() {
  observers_.push_back(watch());
  return {observers_.size() - 1, membership_};
}

void ensemble::continue_on(const branch& next, const std::vector<machine>& machines) {
  for (auto one : machines) {
    one.lineage = next.lineage;
    take_back(one.instance);
    switch_to(one);
  }
  current_ = next.lineage;
  membership_ = next.members;
}

}  // namespace troupe::sim
