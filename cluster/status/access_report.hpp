#pragma once
/// The part of a node's report that says whom the node admits.

#include "cluster/doors/demands.hpp"
#include "cluster/doors/withdrawal.hpp"

namespace troupe::status {

struct access_report {
  doors::demands demands{};
  doors::demands demands_of_file{};  ///< as of the last reload; they differ if a key needs a restart
  doors::withdrawal_state withdrawal{};
};

}  // namespace troupe::status
