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
  if (world_.now_ms() > stops_ms_ || (data_.is_drill && !lease_keeps_drill_out())) return false;
  auto& worker = process_.worker();
  worker.advance({.committed = data_.committed}, process_.now_ms());
  const bool lists = dynamic_cast<backup::listing_check*>(worker.task_in(backup::lane::archive)) != nullptr;
  const bool must_be_refused = lists && !data_.is_drill && is_superseded();
  const auto changes = repository_.changes();
  for (const auto lane : backup::all_lanes) {
    const auto failure = process_.complete(lane);
    if (failure) world_.trace([&] { return "  the backups of a second ensemble fail: " + failure->text; });
    if (failure && failure->kind == backup::problem_kind::foreign_repository)
      world_.count(data_.is_drill ? "worker of a drill refused" : "worker of a replaced ensemble refused");
    if (lane == backup::lane::archive && must_be_refused && !failure)
      world_.breach("backups_restore",
                    "the worker of a replaced ensemble is admitted after its successor's base backup");
  }
  if (repository_.changes() == changes) return true;
  if (data_.is_drill) world_.breach("backups_restore", "a drill writes to a repository whose lease is in use");
  world_.count("worker of a replaced ensemble writes");
  return true;
}

/// The manual promises that for a lease that is valid or was renewed. Otherwise the operator stops the drill in time.
bool second_ensemble::lease_keeps_drill_out() {
  const auto end_ms = repository_.lease_end_ms();
  if (!first_lease_end_ms_) first_lease_end_ms_ = end_ms;
  return repository_.is_intact() && (end_ms > process_.now_ms() || end_ms != *first_lease_end_ms_);
}

bool second_ensemble::is_superseded() {
  const auto bases = repository_.inspect().list_readable().bases;
  const auto own = backup::node_log(process_.files()).lineage_at(data_.committed);
  return !bases.empty() && bases.back().history.descends_from(own.history.id) && bases.back().timeline != own.mark;
}

}  // namespace troupe::sim
