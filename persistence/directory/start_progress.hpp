#pragma once
/// What a node does before it opens its ports. `troupe status` reads that from the hint file DIR/log/starting.

#include <cstdint>
#include <filesystem>
#include <string>

namespace troupe::persistence {

/// It limits the rate of the reports, and removes the file at its end.
class start_progress {
 public:
  start_progress(const std::filesystem::path& data_directory, std::int64_t now_ms);
  ~start_progress();
  start_progress(const start_progress&) = delete;
  start_progress& operator=(const start_progress&) = delete;

  /// Returns a line for the server log if one is due. A `total` of 0 is unknown.
  std::string report(const char* activity, std::uint64_t done, std::uint64_t total, std::int64_t now_ms);

 private:
  std::filesystem::path file_;
  std::int64_t next_write_ms_;
  std::int64_t next_line_ms_;
};

/// "loading the checkpoint, 40% done". It is empty unless a node holds the directory and has made progress within the last minute.
std::string read_start_progress(const std::filesystem::path& data_directory);

}  // namespace troupe::persistence
