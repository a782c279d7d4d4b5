#pragma once
/// Whether a node can open its ports. The real start and the restart check share these functions. Each text is one line.

#include <sys/types.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "server/config/configuration.hpp"

namespace troupe::actors {

/// The ports of a server that will have ended before the node starts.
class held_ports {
 public:
  held_ports() = default;
  /// Takes the result of `known`.
  explicit held_ports(const std::set<std::uint16_t>& ports) : ports_(ports), is_unknown_(ports.empty()) {}
  /// If this user cannot see the sockets of the process, every port counts as one of them.
  static held_ports of_process(pid_t);

  bool contains(std::uint16_t port) const { return is_unknown_ || ports_.contains(port); }
  /// Empty if this user cannot see them.
  const std::set<std::uint16_t>& known() const { return ports_; }

 private:
  std::set<std::uint16_t> ports_;
  bool is_unknown_ = false;
};

/// Waits up to `timeout_ms` for a port that is in use, because a node that was just killed holds its ports until the kernel has
/// ended it.
std::vector<std::string> unusable_ports(const node_config&, const held_ports&, std::int64_t timeout_ms);

/// The names that the node is to listen at and that do not resolve to an address of this machine. DNS often lags behind the start
/// of a machine or pod.
std::vector<std::string> unresolved_names(const node_config&);

bool is_numeric_host(const std::string&);

}  // namespace troupe::actors
