#pragma once
/// The kernel's counts of a TCP socket's segments, which show packet loss.

#include <cstdint>

#include "cluster/status/link_meter.hpp"

namespace troupe::peer {

class segment_counter {
 public:
  /// Since the last call. Zero if the kernel does not tell.
  status::segment_totals take(int socket);

 private:
  std::uint32_t sent_ = 0;
  std::uint32_t retransmitted_ = 0;
};

}  // namespace troupe::peer
