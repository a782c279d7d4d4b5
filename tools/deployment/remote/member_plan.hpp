#pragma once
/// Decides how a deployment changes the ensemble's membership, which `troupe member sync` then does in one atomic step.
///
/// A listed machine that is not a member is added. Any other difference is resolved only if this deployment makes it, because
/// otherwise the ensemble may be right and the directory outdated.

#include <string>
#include <vector>

#include "tools/deployment/machine_report.hpp"

namespace troupe::tools::deployment {

struct checked_machine {
  int id = 0;
  std::string host{};
  zab::membership members{};  ///< as its new node.conf has them
  machine_report report{};
  bool is_installed_certificate_revoked = false;  ///< by the list that is to be deployed
};

struct member_plan {
  std::vector<std::string> changes{};  ///< such as "add node 4 as a voter"
  std::vector<std::string> removed{};  ///< such as "node 4 (zoo4:2681)"
  std::vector<std::string> errors{};
};

/// `serving` is one of the machines, and is in sync with a quorum. `follows_files`: the nodes have `members-from-file`.
member_plan plan_members(const std::vector<checked_machine>&, const checked_machine& serving, bool follows_files);

}  // namespace troupe::tools::deployment
