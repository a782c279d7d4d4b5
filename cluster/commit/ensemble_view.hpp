#pragma once
/// What a leader knows of the ensemble when somebody wants to change it.

#include <map>
#include <vector>

#include "cluster/members/membership.hpp"

namespace troupe::commit {

struct ensemble_view {
  node_id self = 1;
  zab::membership members{};
  std::vector<node_id> in_step{};         ///< they have everything, and take part
  std::map<node_id, endpoint> clients{};  ///< where each serves clients, as far as it said so
  bool changing = false;                  ///< a change of members is under way
  bool founding = false;                  ///< this leader has proposed the founding record
};

}  // namespace troupe::commit
