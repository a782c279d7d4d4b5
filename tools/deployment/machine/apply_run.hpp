#pragma once
/// `troupe apply`: checks and installs the files of one node, on that node's machine.

#include <filesystem>
#include <string>

#include "tools/deployment/machine/apply_plan.hpp"

namespace troupe::tools::deployment {

struct apply_options {
  std::filesystem::path source;
  std::filesystem::path package;  ///< a folder of package.hpp; empty: the installed package stays
  apply_consent consent;
  bool is_dry_run = false;
  bool prints_json = false;
  bool skips_peers = false;
  bool is_only_certificate = false;
  bool is_transition = false;
  bool creates_repository = false;
  bool finishes = false;
  std::string restart = "never";
  bool is_forced = false;
  bool waits = false;
  int timeout_s = 300;
  bool uses_other_configuration = false;  ///< the service does not read node.conf
};

/// Returns the exit code. Throws usage_error and std::runtime_error.
int run_apply(const apply_options&);

}  // namespace troupe::tools::deployment
