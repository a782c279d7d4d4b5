#pragma once
/// What the keys of ZooKeeper's configuration become that belong to one topic.

#include <caf/config_value.hpp>
#include <functional>
#include <string>
#include <vector>

namespace troupe {

struct zoo_cfg_part {
  struct setting {
    std::string key;  ///< ours
    caf::config_value value;
    std::string from;  ///< theirs
  };
  struct word {
    std::string about;  ///< a key of theirs
    std::string what;
  };
  std::vector<setting> settings;
  std::vector<word> wrong, ignored;
};

/// The value of a key; null if the file lacks it. Asked for each key that says something in a part.
using zoo_cfg_lookup = std::function<const std::string*(const std::string& key)>;

/// TLS for clients.
zoo_cfg_part translate_tls(const zoo_cfg_lookup&);

/// TLS between nodes.
zoo_cfg_part translate_link_tls(const zoo_cfg_lookup&);

/// Who gets in and what he may do: quotas, SASL, enforced authentication, readers without a quorum, local sessions.
zoo_cfg_part translate_access(const zoo_cfg_lookup&);

}  // namespace troupe
