#pragma once
/// What `wchs` prints. As in ZooKeeper, it covers data watches and persistent ones, and those of one connection at one path
/// count once.

#include <cstddef>

namespace troupe::watch {

struct data_watch_counts {
  std::size_t connections = 0;
  std::size_t paths = 0;
  std::size_t watches = 0;
};

}  // namespace troupe::watch
