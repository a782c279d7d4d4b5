#pragma once
/// What of ZooKeeper's settings a node does not take over: those that it may go without, and those without which it must not start,
/// since whoever wrote them relies on them.

#include <string>
#include <string_view>

namespace troupe {

struct zoo_cfg_rule {
  enum class verdict {
    silent,   ///< says what Troupe does anyway
    ignored,  ///< told, with the reason
    refused,
  };
  verdict what = verdict::ignored;
  std::string_view why;
};

/// Whatever is not "true" switches it off.
bool is_switch(std::string_view key);

/// In small letters where ZooKeeper takes capitals too: True, OBSERVER.
std::string plain_value(std::string_view key, const std::string& value);

/// For a key that zoo_cfg.cpp does not translate.
zoo_cfg_rule rule_for(std::string_view key, std::string_view value);

}  // namespace troupe
