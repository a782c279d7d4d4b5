#pragma once
/// Applies a changed configuration to a running node, on SIGHUP. It has a thread of its own, because it reads files.
///
/// A configuration with errors changes nothing. Otherwise every hook is called, and a hook that throws keeps its old values.

#include <condition_variable>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "actors/config/configuration.hpp"
#include "actors/node/start_record.hpp"

namespace troupe {

struct reload_source {
  node_config at_start;                        ///< as `load` returned it
  std::function<configuration_result()> load;  ///< reads the same files and flags again
  actors::start_flags flags{};
};

class reloader {
 public:
  /// Runs on the reloader's thread, so it must not touch the state of an actor.
  using hook = std::function<void(const node_config& fresh)>;

  /// The source outlives the reloader. With members-from-file, `on_change` is called whenever the file has changed, without a SIGHUP.
  reloader(const reload_source&, hook on_change);
  ~reloader();
  reloader(const reloader&) = delete;
  reloader& operator=(const reloader&) = delete;

  /// Call it before the first request. `what` names the hook in the log. `keys` are the configuration keys that the hook
  /// applies; a change of any other key is logged as needing a restart.
  void add(std::string what, hook, const std::vector<std::string>& keys = {});

  /// Does not block. Requests that arrive during a reload cause one more.
  void request();

 private:
  struct named_hook {
    std::string what;
    hook apply;
  };

  void run();
  void reload();
  void watch_file();
  void warn_of_other_changes(const node_config& fresh) const;

  const reload_source& source_;
  hook on_change_;
  bool follows_file_;
  std::pair<std::filesystem::file_time_type, std::uintmax_t> seen_file_;
  std::vector<named_hook> hooks_;
  std::set<std::string> reloaded_keys_;

  std::mutex mutex_;  ///< guards the two flags
  std::condition_variable changed_;
  bool requested_ = false;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace troupe
