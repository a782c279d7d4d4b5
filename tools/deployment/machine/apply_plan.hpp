#pragma once
/// Decides whether a machine may get a new set of files, and what they change.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/config/deployed_history.hpp"
#include "server/config/effective_settings.hpp"

namespace troupe::tools::deployment {

inline const std::string node_conf_file = "node.conf";
inline const std::string certificate_file = "node.pem";
inline const std::string history_file = history_file_name;
inline const std::string state_folder = ".deployment/";  ///< see tools/deployment/directory/deployment_state.hpp

/// The command that brings a copy of the directory up to date, in quotes.
inline std::string update_command(const std::string& directory) {
  return "`troupe init --dir=" + directory + " --adopt`";
}

/// Checksums by file name.
using checksums = std::map<std::string, std::string>;

/// Empty if the key is not set.
std::string value_of(const setting_map&, const std::string& key);

/// The keys whose values name this file of /etc/troupe.
std::vector<std::string> keys_naming(const setting_map&, const std::string& file);

/// The files in /etc/troupe, or those that are to replace them.
struct file_set {
  checksums files{};
  setting_map settings{};                  ///< the effective values of node.conf; empty if it has errors
  std::set<std::string> cas{};             ///< the subjects in ca.pem
  std::string certificate{};               ///< the names and the expiry date in node.pem
  std::vector<std::string> history{};      ///< the states of the directory of `troupe init`, the oldest first
  std::vector<std::string> backup_keys{};  ///< their ids; the first key encrypts
};

/// Who has written the node.conf of a machine.
enum class configured_by { package, init, other };

/// Both include the flags of the service, which override node.conf.
struct node_settings {
  setting_map now{};   ///< with which the node runs
  setting_map next{};  ///< which the new files give it
};

/// The new files name another data directory than the node has.
struct data_dir_change {
  std::string from{};
  std::string to{};
  bool leaves_data = false;  ///< `from` has a node's data, and `to` has none
};

struct machine_state {
  file_set installed{};
  std::optional<checksums> record{};  ///< of the files as `troupe apply` last installed them
  configured_by origin = configured_by::package;
  bool uses_other_configuration = false;  ///< the service does not read node.conf
  bool has_data = false;
  bool has_standalone_data = false;  ///< a node has served this data, but never as one of several voters
  bool is_running = false;
  std::set<std::string> pending_keys{};    ///< installed earlier, but the node has not restarted since
  std::optional<node_settings> running{};  ///< nothing: no node runs
  bool changes_release =
      false;  ///< the step installs a package, or the node runs an executable that a package has replaced
  std::optional<data_dir_change> data_dir{};
  std::string stored_withdrawal{};  ///< as the running node reports it, unless it was undone here earlier
  std::string ended_withdrawal{};   ///< doors::deployed_history::ended
};

struct apply_consent {
  bool overwrites = false;  ///< edits by hand, and deployments from another copy of the directory
};

struct apply_plan {
  std::vector<std::string> changed_files{};
  std::vector<std::string> differences{};  ///< lines for the operator, without any secret
  std::vector<std::string> refusals{};     ///< each names its remedy
  std::vector<std::string> warnings{};
  std::set<std::string> restart_keys{};  ///< the settings and files that the running node gets only by a restart
  bool has_outdated_node = false;        ///< the node runs with other values than the new files have
  std::string undone_withdrawal{};       ///< doors::deployed_history::undone; empty: it stays as it is
};

apply_plan plan_apply(const machine_state&, const file_set& wanted, const apply_consent&);

/// Whether the refusal of the new files by a peer stops their installation. `accepting_now`: the peers that accept the installed files.
bool is_new_refusal(const machine_state&, int peer, const std::set<int>& accepting_now);

}  // namespace troupe::tools::deployment
