#include "base/crc32c.hpp"

#include <isa-l/crc.h>

#include <algorithm>

namespace troupe::persistence {

std::uint32_t crc32c(std::string_view bytes, std::uint32_t before) {
  constexpr std::size_t max_piece_bytes = std::size_t{1} << 30;  // ISA-L takes the length as an int.
  auto state = ~before;
  while (!bytes.empty()) {
    const auto size = std::min(bytes.size(), max_piece_bytes);
    auto* piece = reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data()));
    state = ::crc32_iscsi(piece, static_cast<int>(size), state);
    bytes.remove_prefix(size);
  }
  return ~state;
}

}  // namespace troupe::persistence
