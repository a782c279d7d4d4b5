#pragma once
/// Which places the service can use, by the mounts that systemd has made for a process with the service's settings.

#include <filesystem>
#include <string>
#include <vector>

#include "server/config/zookeeper_folders.hpp"

namespace troupe::migration {

struct service_mounts {
  std::vector<mounted_folder> of_machine{};
  std::vector<mounted_folder> of_service{};

  /// Why the service cannot read or write this absolute path, whatever its permissions are, with the remedy. Empty if it can.
  std::string objection(const std::filesystem::path&, bool writes) const;
};

}  // namespace troupe::migration
