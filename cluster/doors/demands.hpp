#pragma once
/// What a node demands of every client, at whichever port it connects. server/config/door_table.hpp derives it from a configuration.

#include <string>
#include <vector>

namespace troupe::doors {

struct demands {
  std::vector<std::string> login_schemes{};  ///< A login by any one of them is enough. Empty: no login is needed.
  bool certificate = false;
  bool checks_acls = true;

  bool operator==(const demands&) const = default;
};

/// What `strict` demands and `other` does not, such as "a login by sasl".
std::vector<std::string> dropped_demands(const demands& strict, const demands& other);

}  // namespace troupe::doors
