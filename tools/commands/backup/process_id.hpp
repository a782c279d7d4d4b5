#pragma once
/// LMDB tells its readers apart by their process ids, and a command in a second container may have the same id as the node.

#include <filesystem>

namespace troupe::tools {

/// If a reader of the data directory has this process's id, returns in a child process. The parent then passes on signals, and exits
/// with the child's status. The caller must have neither other threads nor LMDB open.
void take_free_process_id(const std::filesystem::path& data);

}  // namespace troupe::tools
