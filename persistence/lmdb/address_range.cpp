#include "persistence/lmdb/address_range.hpp"

#include <sstream>
#include <string>

namespace troupe::persistence {

address_range range_around(std::istream& maps, std::uintptr_t inside) {
  for (std::string line; std::getline(maps, line);) {
    std::istringstream fields(line);  // "7f00-7f10 r--s ..."
    address_range range;
    char dash = 0;
    fields >> std::hex >> range.begin >> dash >> range.end;
    if (fields && range.begin <= inside && inside < range.end) return range;
  }
  return {};
}

}  // namespace troupe::persistence
