#pragma once
/// Decides in which order `troupe deploy` changes the machines, and with which checks.

#include <string>
#include <vector>

#include "tools/deployment/remote/member_plan.hpp"

namespace troupe::tools::deployment {

struct deploy_request {
  bool restarts_all = false;
  bool skips_peers = false;
  bool is_transition = false;  ///< the first of two rounds; see transition.hpp
  bool follows_files = false;  ///< the nodes have `members-from-file`, so the ensemble changes its members by itself
  bool skips_machines = false;
  bool has_served = false;
};

enum class step_kind { install_certificate, reload, restart, start, change_members, await_sync, create_repository };

struct deploy_step {
  step_kind kind = step_kind::reload;
  std::size_t machine = 0;  ///< an index into the checked machines
  bool asks_peers = true;
  bool is_forced = false;  ///< a restart does not wait until the node is safe to stop
  bool waits = true;       ///< until the node is in sync
};

struct deploy_plan {
  std::vector<std::string> errors{};  ///< if there is one, there are no steps
  std::vector<std::string> risks{};   ///< of an interruption of the service; the operator must agree to these
  std::string lockout{};              ///< names the connected clients that can be locked out; that needs consent too
  member_plan members{};
  std::vector<deploy_step> steps{};
  bool knows_members = false;  ///< false if no quorum serves, so that the members could not be changed
};

/// Whether the machines need a transition before they can get the files that they have checked. The answers of the running peers
/// decide that, so an interrupted run needs no record of its round.
bool needs_transition(const std::vector<checked_machine>&);

deploy_plan plan_deploy(const std::vector<checked_machine>&, const deploy_request&);

}  // namespace troupe::tools::deployment
