#pragma once
/// A small file that a node can do without. It is overwritten in place, and a missing, torn or corrupt one reads as empty.
///
/// Format: u32 CRC32C of the rest, u16 length of the content, content; little-endian. Bytes after the content are ignored.

#include <filesystem>
#include <string>

#include "persistence/store/medium.hpp"

namespace troupe::persistence {

/// One write of less than 4 KiB, without a sync.
void write_hint(file&, const std::string& content);
std::string read_hint(const std::filesystem::path& name, medium&);

}  // namespace troupe::persistence
