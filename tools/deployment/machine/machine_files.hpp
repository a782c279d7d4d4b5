#pragma once
/// Reads and replaces the files in /etc/troupe, for `troupe apply`. Only root can use it.

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/config/configuration.hpp"
#include "tools/deployment/machine/apply_plan.hpp"

namespace troupe::tools::deployment {

/// The content of /etc/troupe/.deployed.
struct deployment_record {
  checksums files{};
  std::string invocation{};              ///< systemd's id of the run of the service to which the next two fields apply
  std::set<std::string> restart_keys{};  ///< the settings that this run does not have yet
  bool needs_reload = false;
  std::string narrowed_after{};  ///< see ended_withdrawal; `troupe apply --finish` clears it
};

std::optional<deployment_record> read_record(const std::filesystem::path& folder);
void write_record(const std::filesystem::path& folder, const deployment_record&);

/// The files and symbolic links below a folder, relative to it. Throws usage_error at a special file, such as a socket.
std::vector<std::string> file_names_in(const std::filesystem::path& folder);

/// Reads node.conf of this folder as if it were in /etc/troupe.
configuration_result load_as_installed(const std::filesystem::path& folder, node_actor_config&,
                                       const std::vector<std::string>& flags = {});

/// Of the named files, those that exist in the folder.
file_set read_file_set(const std::filesystem::path& folder, const std::vector<std::string>& names);

configured_by origin_of_installed(const file_set& installed, const file_set& wanted);

/// A folder that is emptied at the start and deleted at the end of this object's life.
class scratch_folder {
 public:
  explicit scratch_folder(std::filesystem::path);
  ~scratch_folder();
  scratch_folder(const scratch_folder&) = delete;
  scratch_folder& operator=(const scratch_folder&) = delete;

  const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

/// A copy of /etc/troupe beside that folder, with the new files in it.
class staged_folder {
 public:
  /// The new files are private until the caller sets their modes.
  staged_folder(const std::filesystem::path& source, const std::vector<std::string>& names);

  const std::filesystem::path& path() const { return copy_.path(); }

  /// Copies the installed files to a new folder, which it returns, and then exchanges both sets in one step.
  std::filesystem::path install(const std::vector<std::string>& changed, const deployment_record&);
  /// Takes the result and the argument of `install`.
  void put_back(const std::filesystem::path& former, const std::vector<std::string>& changed);

 private:
  void exchange(std::vector<std::string> changed);

  std::filesystem::path installed_;
  scratch_folder copy_;
};

}  // namespace troupe::tools::deployment
