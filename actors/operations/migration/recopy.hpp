#pragma once
/// DIR/recopy: the operator's request that a mirror sets its files aside at its next start, and copies ZooKeeper's data again.
///
/// Unlike emptying the directory by hand, the request works in a pod, which cannot be kept stopped, and is harmless after the
/// cut-over. A crash leaves each file in DIR or in DIR/before-TIME; the node may then ask for an empty data directory.

#include <filesystem>
#include <functional>
#include <string>

#include "actors/mirror/protocol/note.hpp"

namespace troupe::migration {

/// Empty if the node may give up its data.
std::string obstacle_to_recopy(const std::optional<mirror::note>&, const std::function<bool()>& is_leader_reachable);

/// Call it before the storage is opened. Returns a warning for the server log, which is empty without a request. Throws if the files
/// cannot be moved.
std::string handle_recopy_request(const std::filesystem::path& directory,
                                  const std::function<bool()>& is_leader_reachable);

}  // namespace troupe::migration
