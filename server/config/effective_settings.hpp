#pragma once
/// A whole configuration as texts by key, so that two configurations can be compared.

#include <map>
#include <string>

#include "server/config/configuration.hpp"

namespace troupe {

struct effective_setting {
  std::string value;  ///< in the file's syntax; empty: the key is not set
  bool is_secret = false;
};

using setting_map = std::map<std::string, effective_setting>;

/// The keys of `backup` have the prefix "backup.", and those of CAF have the name of their group.
setting_map effective_settings(const node_config&, const caf_settings&);

}  // namespace troupe
