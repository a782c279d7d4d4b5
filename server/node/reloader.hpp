#pragma once
/// Applies a changed configuration to a running node, on SIGHUP. It has a thread of its own, because it reads files.
///
/// A configuration with errors changes nothing. Otherwise every hook is called, and a hook that throws keeps its old values.

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "server/config/configuration.hpp"
#include "server/node/running_settings.hpp"
#include "server/node/start_record.hpp"

namespace troupe {

struct reload_source {
  node_config at_start;                        ///< as `load` returned it
  std::function<configuration_result()> load;  ///< reads the same files and flags again
  actors::start_flags flags{};
  caf_settings caf_at_start{};
  std::function<caf_settings()> load_caf{};  ///< reads CAF's groups again
};

class reloader {
 public:
  /// Runs on the reloader's thread, so it must not touch the state of an actor.
  using hook = std::function<void(const node_config& fresh)>;

  /// The source outlives the reloader.
  explicit reloader(const reload_source&);
  ~reloader();
  reloader(const reloader&) = delete;
  reloader& operator=(const reloader&) = delete;

  /// Call it before the first request. `what` names the hook in the log. The table of keys marks the keys that the hooks apply.
  void add(std::string what, hook);
  /// Call it before the first request. The hook runs last, and only if the node then admits nobody whom the files refuse.
  void when_access_is_current(hook last) { on_current_access_ = std::move(last); }

  /// Does not block. Requests that arrive during a reload cause one more.
  void request();
  /// Shows the hook the configuration on disk, unless that has errors, and applies nothing. Does not block. Of the hooks that are
  /// waiting, only the last one is called.
  void inspect(hook);

 private:
  struct named_hook {
    std::string what;
    hook apply;
  };

  void run();
  /// Returns the settings of the files, or nothing after a failure.
  std::optional<setting_map> reload();
  bool needs_restart_to_narrow(const node_config& fresh) const;
  void warn_of_other_changes(const node_config& fresh) const;
  void warn_of_changes_for_caf(const caf_settings& fresh) const;

  const reload_source& source_;
  std::vector<named_hook> hooks_;
  hook on_current_access_;
  actors::running_settings_file running_;

  std::mutex mutex_;  ///< guards the two flags and the inspection
  std::condition_variable changed_;
  bool requested_ = false;
  bool stopping_ = false;
  hook inspection_;
  std::thread thread_;
};

}  // namespace troupe
