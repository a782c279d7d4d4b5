#pragma once
/// Decides in which order `troupe deploy` changes the machines, and with which checks.

#include <string>
#include <vector>

#include "tools/deployment/machine_report.hpp"

namespace troupe::tools::deployment {

struct checked_machine {
  int id = 0;
  std::string host{};
  std::string peer_address{};
  machine_report report{};
  bool is_installed_certificate_revoked = false;  ///< by the list that is to be deployed
  bool is_observer = false;
  std::string member_options{};  ///< for `troupe member add`, each after a blank
};

struct deploy_request {
  bool restarts_all = false;
  bool skips_peers = false;
  bool is_transition = false;  ///< the first of two rounds; see transition.hpp
  bool follows_files = false;  ///< the nodes have `members-from-file`, so the ensemble adds a new member by itself
};

enum class step_kind { install_certificate, reload, restart, start, add_member, await_sync };

struct deploy_step {
  step_kind kind = step_kind::reload;
  std::size_t machine = 0;  ///< an index into the checked machines
  bool asks_peers = true;
  bool is_forced = false;   ///< a restart does not wait until the node is safe to stop
  bool waits = true;        ///< until the node is in sync
  std::size_t through = 0;  ///< for add_member: the machine that runs the command
};

struct deploy_plan {
  std::vector<std::string> errors{};  ///< if there is one, there are no steps
  std::vector<std::string> risks{};   ///< the operator must agree to these
  std::vector<deploy_step> steps{};
  bool knows_members = false;  ///< false if no quorum serves, so that new machines could not be added
};

/// Whether the machines need a transition before they can get the files that they have checked. The answers of the running peers
/// decide that, so an interrupted run needs no record of its round.
bool needs_transition(const std::vector<checked_machine>&);

deploy_plan plan_deploy(const std::vector<checked_machine>&, const deploy_request&);

}  // namespace troupe::tools::deployment
