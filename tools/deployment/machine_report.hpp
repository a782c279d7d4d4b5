#pragma once
/// What `troupe apply` has found on one machine.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/members/membership.hpp"

namespace troupe::tools::deployment {

using member_texts = std::map<std::string, std::string>;  ///< by the node's id

member_texts addresses_of(const zab::membership&);
/// Each is a text such as "an observer" or "a voter of weight 2".
member_texts roles_of(const zab::membership&);

struct machine_report {
  std::vector<std::string> differences{};
  std::vector<std::string> errors{};                   ///< in the node's own files, or what they would undo
  std::map<std::string, std::string> peer_refusals{};  ///< by id, of the peers that accept only the installed files
  std::vector<std::string> warnings{};
  std::set<std::string> restart_keys{};
  bool has_work = false;  ///< a file changes, or an earlier run was interrupted before the reload
  bool is_new = false;    ///< no files of `troupe init` are installed yet
  bool is_running = false;
  std::string certificate{};                                  ///< the installed one in PEM, without its key
  std::string release{};                                      ///< of the running node, or else of the executable
  std::map<std::string, std::uint64_t> locked_out_clients{};  ///< see locked_out_clients.hpp
  std::string
      missing_repository{};  ///< the error about a new place of the backups, if `troupe backup init` would cure it

  // See withdrawal_plan.hpp.
  bool withdraws = false;   ///< these files do, or an earlier step that no `troupe apply --finish` has followed
  bool can_finish = false;  ///< The release that the machine will have after its step has that option.

  // See transition.hpp.
  bool has_transition = false;  ///< --transition would install other files
  bool lacks_backup_key = false;
  std::string manual_steps{};

  // The ensemble as the running node sees it.
  bool has_status = false;
  bool refuses_writes = false;
  bool has_quorum = false;
  bool is_in_sync = false;
  bool is_leader = false;
  std::string stop_obstacle{};  ///< empty if the node is safe to stop
  std::set<int> voters_in_sync{};
  member_texts members{};  ///< the peer addresses
  member_texts roles{};

  // The same two, as the installed node.conf has them.
  member_texts listed_members{};
  member_texts listed_roles{};
};

/// A warning if the machines have different releases, and otherwise empty. `releases`: by host.
std::string mixed_releases(const std::map<std::string, std::string>& releases);

/// One line.
std::string report_json(const machine_report&);

/// Finds the report among other lines, such as the greeting of a login shell.
std::optional<machine_report> parse_report(const std::string& output);

}  // namespace troupe::tools::deployment
