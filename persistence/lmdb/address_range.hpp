#pragma once
/// Where something is mapped, as /proc/self/maps tells it.

#include <cstddef>
#include <cstdint>
#include <istream>

namespace troupe::persistence {

struct address_range {
  std::uintptr_t begin = 0, end = 0;
  std::size_t size() const { return end - begin; }
};

/// The mapping that `inside` lies in: neither a name nor an inode tells two files on two disks apart. Empty if there is none.
address_range range_around(std::istream& maps, std::uintptr_t inside);

}  // namespace troupe::persistence
