#pragma once
/// Reads and writes the files of a transition (tools/deployment/machine/transition.hpp), for `troupe apply`.

#include <filesystem>
#include <string>
#include <vector>

#include "tools/deployment/machine_report.hpp"

namespace troupe::tools::deployment {

inline const std::string former_secret_file = "peer-secret.former";

/// The ids of the keys in the key file that node.conf of this folder names. The first key encrypts.
std::vector<std::string> backup_key_ids(const std::filesystem::path& folder);

/// Compares the node's files in `source` with those in /etc/troupe.
void describe_transition(const std::filesystem::path& source, machine_report&);

/// Fills the empty folder `target` with the files of the transition from /etc/troupe to `source`.
void write_transition(const std::filesystem::path& source, const std::filesystem::path& target);

}  // namespace troupe::tools::deployment
