#pragma once
/// The .deb of `troupe deploy --package`. Each machine gets a folder with that file and with its unpacked content.
///
/// The newer of the unpacked and the installed `troupe apply` takes the step, because only it knows both releases. So an upgrade needs
/// nothing of the installed release, and a rollback needs only `troupe node --check` of the former one.

#include <filesystem>
#include <string>

#include "schema/levels.hpp"
#include "tools/deployment/remote/remote_machine.hpp"

namespace troupe::tools::deployment {

struct sent_package {
  std::string folder{};            ///< on the machine; empty if the machine has installed this version already
  std::string program = "troupe";  ///< that takes the steps until the package is installed
  std::string installed_version{};
  std::string version{};
  std::string architecture{};
};

/// Throws usage_error unless the file is a .deb.
std::string read_package(const std::filesystem::path& file);

/// Throws machine_failure.
sent_package send_package(const std::string& host, const std::string& content, const ssh_limits&);
void remove_sent_package(const std::string& host, const ssh_limits&);

// ---- on the machine, as root

/// False in a rollback.
bool is_own_package(const std::filesystem::path& folder);

/// Why the package cannot be installed, or its node would not start with the files in `staged`. Empty if nothing speaks against it.
std::string package_obstacle(const std::filesystem::path& folder, const std::filesystem::path& staged,
                             level_t of_ensemble, int timeout_s);

/// The package's own scripts restart a running node.
bool install_package(const std::filesystem::path& folder, int timeout_s);

}  // namespace troupe::tools::deployment
