#include "actors/mirror/protocol/recopy.hpp"

namespace troupe::mirror {

recopy_plan plan_recopy(recopy_disk& disk, const std::function<bool()>& is_leader_reachable) {
  const auto found = disk.note();
  if (!found) return recopy_plan::no_copy;
  // From the proposal of the seal on, a quorum may depend on this node's data.
  if (found->has_cut_over_begun()) return recopy_plan::cut_over_has_begun;
  // ZooKeeper may be stopped for a guided cut-over, which needs the copies of a majority of the nodes.
  return is_leader_reachable() ? recopy_plan::give_up_copy : recopy_plan::no_leader;
}

std::string obstacle_of(recopy_plan plan) {
  switch (plan) {
    case recopy_plan::no_copy:
      return "the node has no copy of ZooKeeper's data";
    case recopy_plan::cut_over_has_begun:
      return "the cut-over has begun; the node keeps its data";
    case recopy_plan::no_leader:
      return "no address in `mirror` accepts a connection; the node keeps its data. Repeat the request while ZooKeeper "
             "has a leader";
    case recopy_plan::give_up_copy:
      break;
  }
  return {};
}

void request_recopy(recopy_disk& disk, recopy_plan plan) {
  if (plan == recopy_plan::give_up_copy) disk.create_request();
}

std::string handle_recopy_request(recopy_disk& disk, const std::function<bool()>& is_leader_reachable) {
  if (!disk.has_request()) return {};
  const auto request = disk.request_path().string();
  if (const auto plan = plan_recopy(disk, is_leader_reachable); plan != recopy_plan::give_up_copy) {
    disk.remove_request();
    return request + ": ignored and removed, because " + obstacle_of(plan);
  }
  const auto aside = disk.set_files_aside();
  if (aside.empty()) return request + ": copying ZooKeeper's data; the node had no old files";
  return request + ": copying ZooKeeper's data again; the old files are in " + aside.string() +
         ", which you can delete once the node is in sync";
}

}  // namespace troupe::mirror
