#include "simulator/recovery/second_ensemble.hpp"

#include "simulator/ensemble.hpp"

namespace troupe::sim {

second_ensemble::second_ensemble(world& w, memory_repository& repository, random_stream& chance,
                                 const backup::worker_settings& settings, data own)
    : world_(w),
      repository_(repository),
      data_(std::move(own)),
      disk_(w.chance_of("disk of a second ensemble")),
      process_({data_.id, disk_, [&w] { return wall_start_ms + w.now_ms(); }}, repository, chance, settings,
               data_.known),
      stops_ms_(w.now_ms() + chance.between(100, 2500)) {
  disk_.roll_back(data_.files);
}

bool second_ensemble::work() {
  if (world_.now_ms() > stops_ms_) return false;
  process_.worker().advance({.committed = data_.committed}, process_.now_ms());
  const auto changes = repository_.changes();
  for (const auto lane : backup::all_lanes)
    if (const auto failure = process_.complete(lane))
      world_.trace([&] { return "  the backups of a second ensemble fail: " + failure->text; });
  if (repository_.changes() != changes) world_.count("worker of a replaced ensemble writes");
  return true;
}

}  // namespace troupe::sim
