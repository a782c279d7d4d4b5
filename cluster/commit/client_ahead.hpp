#pragma once
/// A client that has seen a zxid which its node will probably never reach. It is often the first sign of lost data.

#include <string>

#include "schema/ids.hpp"

namespace troupe::commit {

struct client_ahead {
  std::string address{};
  session_id session = 0;  ///< 0: the client asked for a new session
  zxid_t seen_zxid = 0;
};

}  // namespace troupe::commit
