#pragma once
/// The commands of ZooKeeper's admin server: what the four-letter words say, as JSON with ZooKeeper's names.

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "actors/admin/metrics.hpp"
#include "actors/config/configuration.hpp"
#include "actors/http/recent_changes.hpp"
#include "actors/http/watchers.hpp"

namespace troupe::http {

struct admin_context {
  const node_config& config;
  gateway::metrics_source numbers;
  std::function<std::string(const std::string& word)> ask;  ///< a four-letter word
  // For the console.
  std::function<recent_changes(const std::string& path)> read_log = nullptr;
  std::function<watchers(const std::string& path)> ask_watchers = nullptr;
  std::function<std::string(const std::string& word)> ask_actor_port = nullptr;  ///< null: there is none
};

struct admin_answer {
  int status = 200;
  std::string json;
};

/// `argument`: of set_trace_mask, its traceMask.
admin_answer run_admin_command(const std::string& name, const std::string& argument, const admin_context&);

/// Their first names.
std::vector<std::string> admin_commands();
/// Whether it resets or sets something. ZooKeeper does that for a GET, too.
bool changes_something(const std::string& name);

// ---- from the text of a word; ids are numbers, as in ZooKeeper
nlohmann::ordered_json connections_of(const std::string& cons_or_stat);
nlohmann::ordered_json dump_of(const std::string& dump);
nlohmann::ordered_json watches_of(const std::string& wchc_or_wchp, bool by_session);

}  // namespace troupe::http
