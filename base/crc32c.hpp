#pragma once
/// CRC32C (Castagnoli, RFC 3720 appendix B.4): the checksum of everything that persistence/ writes.

#include <cstdint>
#include <string_view>

namespace troupe::persistence {

/// Checksum of `bytes`; of a longer string when `before` is the checksum of the preceding bytes. ISA-L
/// chooses the fastest instructions of the CPU. Link troupe_checksum.
std::uint32_t crc32c(std::string_view bytes, std::uint32_t before = 0);

}  // namespace troupe::persistence
