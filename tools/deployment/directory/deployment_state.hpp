#pragma once
/// What each machine records of the directory that has deployed it, so that any copy can be brought up to date:
///
///   .history            see tools/deployment/history.hpp
///   .deployment/NAME    a copy of DIR/NAME, for the files that no node needs and that have no private key
///   .deployment/index   the names of those files. `troupe apply` deletes nothing, so any other file there is outdated.
///   .deployment/sources where the directory has the files that the settings name; see named_files.hpp

#include <filesystem>
#include <map>
#include <string>

#include "tools/deployment/directory/init_plan.hpp"

namespace troupe::tools::deployment {

inline const std::string state_index_file = "index";
inline const std::string state_sources_file = "sources";

/// The contents of the directory's files for `.deployment`, by name. `issued` is the text of the record of certificates.
std::map<std::string, std::string> state_files(const std::filesystem::path& directory, const init_plan&,
                                               std::optional<int> days, const std::string& issued);

/// The files in `.deployment` of a copy of /etc/troupe, by name. Empty if the machine has no such record. Throws usage_error.
std::map<std::string, std::string> read_state(const std::filesystem::path& folder);

/// Adds the history, the issued certificates and the revocations in a copy of /etc/troupe to those of the directory, which must already
/// have the current ca.pem. Prints each certificate that only this merge revokes.
void merge_records(const std::filesystem::path& directory, const std::filesystem::path& folder);

}  // namespace troupe::tools::deployment
