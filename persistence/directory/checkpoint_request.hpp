#pragma once
/// A backup asks the node for a checkpoint by creating an empty file. The node removes the file when it accepts the request.

#include <filesystem>

namespace troupe::persistence {

inline std::filesystem::path checkpoint_request_file(const std::filesystem::path& data_dir) {
  return data_dir / "state" / "checkpoint-wanted";
}

/// Returns whether there was a request.
inline bool remove_checkpoint_request(const std::filesystem::path& data_dir) {
  const auto file = checkpoint_request_file(data_dir);
  std::error_code ignored;
  return std::filesystem::exists(file, ignored) && std::filesystem::remove(file, ignored);
}

}  // namespace troupe::persistence
