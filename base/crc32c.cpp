#include "base/crc32c.hpp"

#include <isa-l/crc.h>

#include <algorithm>

namespace troupe::persistence {

std::uint32_t crc32c(std::string_view bytes, std::uint32_t before) {
  constexpr std::size_t max_piece_bytes = std::size_t{1} << 30;  // ISA-L takes the length as an int.
  // With AVX-512, ISA-L takes half as long for the 9 bytes that name a checkpoint row as for the row itself. Its table is faster there.
  constexpr std::size_t min_vector_bytes = 16;
  auto state = ~before;
  while (!bytes.empty()) {
    const auto size = std::min(bytes.size(), max_piece_bytes);
    auto* piece = reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data()));
    const auto length = static_cast<int>(size);
    state = size < min_vector_bytes ? ::crc32_iscsi_base(piece, length, state) : ::crc32_iscsi(piece, length, state);
    bytes.remove_prefix(size);
  }
  return ~state;
}

}  // namespace troupe::persistence
