#pragma once
/// The connection whose watches take the most memory on a node.

#include <cstdint>
#include <string>

#include "base/hex.hpp"
#include "schema/ids.hpp"

namespace troupe::watch {

struct top_watcher {
  std::string address{};
  session_id session = 0;
  std::uint64_t watches = 0;  ///< 0: no connection has a watch
  std::uint64_t bytes = 0;    ///< an upper estimate, because connections share the paths that several of them watch

  std::string name() const { return "the client at " + address + " (session " + to_hex(session) + ")"; }
};

}  // namespace troupe::watch
