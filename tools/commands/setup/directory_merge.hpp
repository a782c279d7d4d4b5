#pragma once
/// Merges the newest deployment into an outdated copy of the directory, which may have edits that were never deployed.
/// Nothing here does I/O.

#include <optional>
#include <string>

namespace troupe::tools::setup {

/// Nothing stands for a missing file.
using file_version = std::optional<std::string>;

struct file_versions {
  file_version base{};  ///< of the last deployment that both sides know
  file_version own{};
  file_version deployed{};
  bool is_base_known = false;
  bool has_settings = false;  ///< the file has the syntax of a configuration
};

struct merged_file {
  file_version content{};
  bool keeps_edit = false;  ///< the content has an edit of the copy
  bool drops_edit =
      false;  ///< the copy's version has something that the content lacks, and that may never have been deployed
};

/// Where both sides have changed the same file or the same key, the deployment wins, because it may have removed a login.
merged_file merge_file(const file_versions&);

}  // namespace troupe::tools::setup
