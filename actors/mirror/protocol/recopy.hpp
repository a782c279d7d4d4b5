#pragma once
/// DIR/recopy: the operator's request that a mirror sets its files aside at its next start, and copies ZooKeeper's data again.
///
/// Unlike emptying the directory by hand, the request works in a pod, which cannot be kept stopped, and is harmless after the
/// cut-over. A crash leaves each file in DIR or in DIR/before-TIME; the node may then ask for an empty data directory.

#include <filesystem>
#include <functional>
#include <string>

#include "actors/mirror/protocol/note.hpp"

namespace troupe::mirror {

/// A node's data directory. Failures throw.
class recopy_disk {
 public:
  virtual ~recopy_disk() = default;
  virtual std::filesystem::path request_path() const = 0;
  virtual std::optional<mirror::note> note() = 0;
  virtual bool has_request() = 0;
  virtual void create_request() = 0;
  virtual void remove_request() = 0;
  /// Also ends the request. Returns where the files are now, or an empty path if there were none.
  virtual std::filesystem::path set_files_aside() = 0;
};

std::unique_ptr<recopy_disk> local_recopy_disk(const std::filesystem::path& directory);

/// Each plan but the first keeps the node's data, and names the reason.
enum class recopy_plan : std::uint8_t { give_up_copy, no_copy, cut_over_has_begun, no_leader };

recopy_plan plan_recopy(recopy_disk&, const std::function<bool()>& is_leader_reachable);

/// Empty if the node may give up its data.
std::string obstacle_of(recopy_plan);

/// Creates the request if the plan allows it.
void request_recopy(recopy_disk&, recopy_plan);

/// Call it before the storage is opened. It plans anew, because the cut-over may have begun since the request. Returns a warning for
/// the server log, which is empty without a request.
std::string handle_recopy_request(recopy_disk&, const std::function<bool()>& is_leader_reachable);

}  // namespace troupe::mirror
