/// Machines that an operator has replaced, and that boot again with their old data, file and address. A simulated node runs on one
/// machine at a time, so the replacement is switched off meanwhile: to the other nodes it is then merely unreachable.

#include <algorithm>
#include <utility>

#include "persistence/directory/instance_file.hpp"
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

bool ensemble::refuses_retired_data(node& n) {
  try {
    persistence::refuse_retired(small_storage(n.id).directory, n.on_disk.medium());
    return false;
  } catch (const persistence::storage_error&) {
    world_.count("retired machine refused to start");
    return true;
  }
}

}  // namespace troupe::sim
