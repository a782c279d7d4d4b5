#pragma once
/// The owner and the modes of the files that `troupe apply` installs. The modes with which the files arrive mean nothing, because Git
/// and Ansible do not keep them.

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <vector>

#include "server/config/effective_settings.hpp"

namespace troupe::tools::deployment {

/// All files belong to root and to the service's group.
class file_modes {
 public:
  /// `settings`: of the node.conf among the files; empty if that has errors.
  file_modes(gid_t group, const setting_map& settings);

  /// `name` is relative to `folder`. A file stays executable, and a link stays as it is. Throws std::runtime_error.
  void set(const std::filesystem::path& folder, const std::string& name) const;

  /// One line for each of the named files that exists with another mode or owner.
  std::vector<std::string> differences(const std::filesystem::path& folder,
                                       const std::vector<std::string>& names) const;

 private:
  mode_t mode_for(const std::string& name, mode_t present) const;

  gid_t group_;
  bool is_node_conf_public_;
};

}  // namespace troupe::tools::deployment
