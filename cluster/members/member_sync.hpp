#pragma once
/// `troupe member sync`: the change that makes the membership equal to a list.

#include <string>
#include <utility>
#include <vector>

#include "cluster/members/membership.hpp"

namespace troupe::members {

struct sync_plan {
  std::vector<zab::member> members{};  ///< after the change
  std::vector<node_id> added{}, removed{};
  std::vector<node_id> updated{};  ///< members that get another role, weight or group
  std::string refusal{};           ///< not empty: nothing may be changed

  bool is_done() const { return refusal.empty() && added.empty() && removed.empty() && updated.empty(); }
};

/// A plan is one atomic change, so an interrupted run leaves no membership that nobody has asked for. The leader accepts the change
/// only once the new voters are in sync (`checked` in member_change.hpp). Plan again before each attempt.
class member_sync {
 public:
  /// `remove_only` is for the time before machines are stopped or started.
  member_sync(std::vector<zab::member> wanted, bool remove_only)
      : wanted_{std::move(wanted)}, remove_only_(remove_only) {}

  sync_plan plan(const zab::membership& now) const;

 private:
  zab::membership wanted_;
  bool remove_only_;
};

}  // namespace troupe::members
