#pragma once
/// Makes the folders DIR/nodes/HOST from the other files of the directory, for `troupe init` and `troupe deploy`.
/// The result is planned in memory first, so that a dry run or a refused deployment leaves the directory as it is.

#include <sys/types.h>

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/deployment/certificates/issued_record.hpp"
#include "tools/deployment/directory/init_plan.hpp"

namespace troupe::tools::deployment {

struct renewal {
  bool of_all = false;        ///< otherwise only of the certificates that need it
  std::optional<int> days{};  ///< by default, as last time
};

struct planned_file {
  std::string content{};
  mode_t mode = 0;
  bool is_generated = true;  ///< false for a file that already is in nodes/HOST, such as one of the operator
};

using planned_files = std::map<std::string, planned_file>;  ///< by relative path

struct directory_update {
  planned_files own{};                           ///< the new files of the directory itself
  std::map<std::string, planned_files> nodes{};  ///< all files of each machine, by host
  issued_record issued{};
  std::vector<std::string> renewals{};  ///< a line for each new certificate, with the reason
  std::vector<std::string> warnings{};
  std::optional<int> valid_days{};  ///< of the new certificates; negative if the CA has expired
};

/// Throws usage_error if a secret that nodes may use is missing, or if all users can read a secret.
void require_secrets(const std::filesystem::path& directory, const init_plan&);

/// Writes nothing. Throws usage_error.
directory_update plan_update(const std::filesystem::path& directory, const init_plan&, const renewal&);

/// Leaves the files that the operator edits alone.
void write_update(const std::filesystem::path& directory, const directory_update&);

/// A machine's files as a tar archive.
std::string node_archive(const std::filesystem::path& directory, const planned_files&);

}  // namespace troupe::tools::deployment
