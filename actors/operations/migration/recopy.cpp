#include "actors/operations/migration/recopy.hpp"

#include "persistence/directory/set_aside.hpp"

namespace troupe::migration {

std::string obstacle_to_recopy(const std::optional<mirror::note>& found,
                               const std::function<bool()>& is_leader_reachable) {
  if (!found) return "the node has no copy of ZooKeeper's data";
  // From the proposal of the seal on, a quorum may depend on this node's data.
  if (found->has_cut_over_begun()) return "the cut-over has begun; the node keeps its data";
  // ZooKeeper may be stopped for a guided cut-over, which needs the copies of a majority of the nodes.
  if (!is_leader_reachable())
    return "no address in `mirror` accepts a connection; the node keeps its data. Repeat the request while ZooKeeper "
           "has a leader";
  return {};
}

std::string handle_recopy_request(const std::filesystem::path& directory,
                                  const std::function<bool()>& is_leader_reachable) {
  const auto request = directory / "recopy";
  std::error_code unreadable;  // Opening the storage reports that, with the remedy.
  if (!std::filesystem::exists(request, unreadable)) return {};
  const auto obstacle =
      obstacle_to_recopy(mirror::read_note(directory, persistence::system_medium()), is_leader_reachable);
  if (!obstacle.empty()) {
    std::filesystem::remove(request);
    return request.string() + ": ignored and removed, because " + obstacle;
  }
  const auto aside = persistence::replace_data(directory, [] {});
  if (aside.empty()) {
    std::filesystem::remove(request);
    return request.string() + ": copying ZooKeeper's data; the node had no old files";
  }
  std::filesystem::remove(aside / request.filename());
  return request.string() + ": copying ZooKeeper's data again; the old files are in " + aside.string() +
         ", which you can delete once the node is in sync";
}

}  // namespace troupe::migration
