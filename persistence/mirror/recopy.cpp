#include "persistence/mirror/recopy.hpp"

#include "persistence/directory/set_aside.hpp"
#include "persistence/mirror/note.hpp"

namespace troupe::mirror {

std::string handle_recopy_request(const std::filesystem::path& directory) {
  const auto request = directory / "recopy";
  std::error_code unreadable;  // Opening the storage reports that, with the remedy.
  if (!std::filesystem::exists(request, unreadable)) return {};
  const auto found = read_note(directory, persistence::system_medium());
  // From the proposal of the seal on, a quorum may depend on this node's data.
  const bool has_cut_over_begun = found && *found != note{};
  std::filesystem::path aside;
  if (found && !has_cut_over_begun) aside = persistence::replace_data(directory, [] {});
  std::filesystem::remove(request);
  if (has_cut_over_begun)
    return request.string() + ": ignored and removed, because the cut-over has begun; the node keeps its data";
  if (aside.empty())
    return request.string() + ": ignored and removed, because the node has no copy of ZooKeeper's data";
  std::filesystem::remove(aside / request.filename());
  return request.string() + ": copying ZooKeeper's data again; the old files are in " + aside.string() +
         ", which you can delete once the node is in sync";
}

}  // namespace troupe::mirror
