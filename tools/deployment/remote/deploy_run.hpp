#pragma once
/// `troupe deploy`: runs `troupe apply` through ssh, first as a check on all machines, and then on one machine at a time.

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tools/deployment/remote/deploy_plan.hpp"

namespace troupe::tools::deployment {

struct deploy_options {
  std::filesystem::path directory;
  std::optional<std::filesystem::path> package;
  std::vector<std::string> skipped;
  deploy_request request;
  bool is_dry_run = false;
  bool yes = false;
  bool renews = false;
  bool overwrites = false;
  bool allows_downtime = false;
  bool allows_lockout = false;
  int timeout_s = 300;
};

/// Asks the operator. It returns false for a dry run, and throws if the operator does not agree.
using deploy_question = std::function<bool(const char*)>;

/// Returns the exit code. Throws usage_error and std::runtime_error.
int run_deploy(const deploy_options&, const deploy_question&);

}  // namespace troupe::tools::deployment
