#pragma once
/// The settings with which a node runs, for `troupe apply` on its machine. They differ from its file after an edit, and after a reload
/// that could not apply all keys. Like the local status, they are in a file in memory that only root and the node's user can open.

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "server/config/effective_settings.hpp"
#include "server/node/local_status.hpp"

namespace troupe::actors {

struct running_settings {
  setting_map settings{};
  std::vector<std::string> flags{};  ///< of --set, which override the file
  std::string data_dir{};
  int reloads = 0;                 ///< that have ended since the start
  bool has_reload_failed = false;  ///< the last one
};

class running_settings_file {
 public:
  explicit running_settings_file(running_settings at_start);

  /// Takes over the values that a reload applies. Nothing: the reload has failed.
  void record_reload(const std::optional<setting_map>& fresh);

 private:
  void publish();

  running_settings now_;
  local_file file_;
};

/// Nothing if the process is not a node.
std::optional<running_settings> read_running_settings(pid_t node);

}  // namespace troupe::actors
