#pragma once
/// What to do about a finding: as text and a command for people, and as a typed step for programs. The simulated operator takes
/// those steps, and so checks that a first remedy ends its finding.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "schema/ids.hpp"

namespace troupe::status {

using node_pair = std::pair<node_id, node_id>;

enum class action : std::uint8_t {
  decide,  ///< it takes the operator's judgement, or concerns ZooKeeper's servers
  wait,    ///< the finding ends by itself, or together with another one
  start_nodes,
  repair_network,
  check_disk_and_connection,
  free_disk_space,
  repair_disk,
  repair_checkpoint_volume,
  raise_memory,
  renew_certificate,
  repair_files,  ///< the configuration, or a file that it names
  update_members_file,
  upgrade_node,
  promote_observer,
  add_voter,
  equalize_votes,
  repair_repository,
  record_address,  ///< if the node runs at the address in its file
  inspect_node,    ///< `troupe status` on the machine of that node has the remedy
  resync_node,
  recover,
  restore,
  retire_timeline,
};

struct remedy_step {
  action what = action::decide;
  std::vector<node_id> nodes{};
  std::vector<node_pair> connections{};

  bool operator==(const remedy_step&) const = default;
};

struct remedy {
  std::string text{};     ///< what to do, and on which node
  std::string command{};  ///< for a shell; words in capitals are placeholders. May be empty
  remedy_step step{};
  bool loses_data = false;
};

}  // namespace troupe::status
