#include "persistence/directory/start_progress.hpp"

#include <algorithm>
#include <chrono>

#include "persistence/directory/pause.hpp"
#include "persistence/store/hint_file.hpp"

namespace troupe::persistence {

namespace {

constexpr std::int64_t progress_write_period_ms = 100;
constexpr std::int64_t first_progress_line_ms = 1'000;
constexpr std::int64_t progress_line_period_ms = 5'000;

std::filesystem::path start_progress_file(const std::filesystem::path& data_directory) {
  return data_directory / "log" / "starting";
}

}  // namespace

start_progress::start_progress(const std::filesystem::path& data_directory, std::int64_t now_ms)
    : file_(start_progress_file(data_directory)),
      next_write_ms_(now_ms + progress_write_period_ms),
      next_line_ms_(now_ms + first_progress_line_ms) {}

start_progress::~start_progress() {
  std::error_code ignored;  // Readers ignore an old file.
  std::filesystem::remove(file_, ignored);
}

std::string start_progress::report(const char* activity, std::uint64_t done, std::uint64_t total, std::int64_t now_ms) {
  if (now_ms < next_write_ms_) return {};
  next_write_ms_ = now_ms + progress_write_period_ms;
  std::string text = activity;
  if (total != 0) text += ", " + std::to_string(100 * std::min(done, total) / total) + "% done";
  try {
    write_hint(*system_medium().open(file_, medium::mode::create), text);
  } catch (const storage_error& e) {
    // A node must start on a full disk.
    text += std::string("; `troupe status` cannot show this: ") + e.what();
  }
  if (now_ms < next_line_ms_) return {};
  next_line_ms_ = now_ms + progress_line_period_ms;
  return text;
}

std::string read_start_progress(const std::filesystem::path& data_directory) {
  const auto file = start_progress_file(data_directory);
  std::error_code unreadable;
  const auto written = std::filesystem::last_write_time(file, unreadable);
  if (unreadable || std::filesystem::file_time_type::clock::now() - written > std::chrono::minutes(1)) return {};
  try {
    return is_used_by_node(data_directory) ? read_hint(file, system_medium()) : std::string();
  } catch (const storage_error&) {
    return {};  // The files belong to the node's user.
  }
}

}  // namespace troupe::persistence
