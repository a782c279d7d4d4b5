#include "persistence/backup/repository/fresh_checkpoint.hpp"

#include <fcntl.h>

#include <algorithm>
#include <chrono>
#include <thread>

#include "persistence/checkpoint/lmdb_state.hpp"
#include "persistence/directory/checkpoint_request.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::backup {

namespace {

/// A node lets its log grow beyond this size only under scattered updates.
constexpr std::uint64_t long_log_bytes = std::uint64_t{32} << 20;
constexpr std::chrono::milliseconds poll_interval{10};
constexpr std::chrono::seconds acceptance_timeout{3};
constexpr std::chrono::seconds least_checkpoint_timeout{10};
constexpr std::uint64_t slowest_checkpoint_bytes_per_s = std::uint64_t{16} << 20;

struct checkpoint_outline {
  zxid_t zxid;
  std::uint64_t bytes;
};

/// Opens the file each time, because the node may replace it.
checkpoint_outline current_checkpoint(const node_files& node) {
  const persistence::lmdb_state state(node.data / "state", persistence::storage_settings{}.map_size_bytes, *node.on);
  return {state.zxid(), state.size_bytes()};
}

bool has_long_log(const node_files& node, const checkpoint_outline& checkpoint) {
  const auto limit_bytes = std::max(long_log_bytes, checkpoint.bytes / 4);
  std::uint64_t bytes = 0;
  node_log(node).read(checkpoint.zxid, INT64_MAX, [&](const log_record& record) {
    bytes += persistence::stored_bytes(record);
    return bytes < limit_bytes;
  });
  return bytes >= limit_bytes;
}

}  // namespace

void await_fresh_checkpoint(const node_files& node, const std::function<void()>& on_wait) {
  std::error_code error;
  if (std::filesystem::file_size(node.data / "log" / "data.mdb", error) < long_log_bytes || error) return;
  const auto before = current_checkpoint(node);
  if (!has_long_log(node, before)) return;
  const auto wait_until = [&](std::chrono::seconds timeout, const auto& is_done) {
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    while (!is_done() && std::chrono::steady_clock::now() < deadline) {
      std::this_thread::sleep_for(poll_interval);
      on_wait();
    }
  };
  const auto request = persistence::checkpoint_request_file(node.data);
  if (!unique_fd(::open(request.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600))) return;
  try {
    wait_until(acceptance_timeout, [&] { return !std::filesystem::exists(request, error); });
  } catch (...) {
    persistence::remove_checkpoint_request(node.data);
    throw;
  }
  if (persistence::remove_checkpoint_request(node.data)) return;
  const auto timeout = least_checkpoint_timeout + std::chrono::seconds(before.bytes / slowest_checkpoint_bytes_per_s);
  wait_until(timeout, [&] { return current_checkpoint(node).zxid != before.zxid; });
}

}  // namespace troupe::backup
