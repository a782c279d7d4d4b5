#pragma once
/// DIR/restored: tells an ensemble that was restored from a backup from the one that was backed up, and from others that were
/// restored. Their nodes have one name for their ensemble, but nothing to say to each other.

#include <filesystem>
#include <string>

#include "persistence/store/medium.hpp"

namespace troupe::persistence {

inline constexpr auto mark_file = "restored";

/// Empty: there is none, it never was.
std::string read_mark(const std::filesystem::path& directory, medium& = system_medium());
/// On the disk on return. Nothing happens for an empty one.
void write_mark(const std::filesystem::path& directory, const std::string& mark, medium& = system_medium());

}  // namespace troupe::persistence
