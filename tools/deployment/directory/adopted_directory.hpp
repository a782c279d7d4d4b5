#pragma once
/// Decides which files a directory of `troupe init` needs to describe the files of running machines. Nothing here does I/O.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/deployment/history.hpp"

namespace troupe::tools::deployment {

/// Contents by relative path.
using file_contents = std::map<std::string, std::string>;

/// What /etc/troupe of one machine has, or a folder nodes/HOST.
struct machine_copy {
  std::string host{};
  file_contents files{};  ///< without symbolic links
  file_contents state{};  ///< see deployment_state.hpp; empty without a record
  state_history history{};
  std::map<std::string, std::string> deployed{};  ///< the checksums of the files as `troupe apply` installed them

  /// False if `troupe migrate in` or the operator has written node.conf.
  bool is_deployed() const;
};

struct adopted_directory {
  file_contents sources{};          ///< the files that an operator may edit
  file_contents generated{};        ///< the files in nodes/HOST that `troupe deploy` makes from those
  std::set<std::string> unknown{};  ///< the sources that only a machine has which was not read
  std::map<std::string, std::string>
      hosts{};              ///< the name in `members` of each machine that was read, by its given name
  state_history history{};  ///< of the newest deployment
  std::vector<std::string> notes{};
};

/// Follows the record of the newest deployment, or else the machines' own node.conf. Throws usage_error.
adopted_directory adopt_machines(const std::vector<machine_copy>&);

}  // namespace troupe::tools::deployment
