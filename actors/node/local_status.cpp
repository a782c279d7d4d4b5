#include "actors/node/local_status.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <thread>

#include "base/base64.hpp"
#include "base/crc32c.hpp"
#include "cluster/status/codec.hpp"

namespace troupe::actors {

namespace {

constexpr auto status_file_name = "troupe-status";

/// The file has two lines: the checksum and the status. The node overwrites them in place, so a reader may get parts of two versions.
std::optional<std::string> read_complete_status(const std::filesystem::path& file) {
  constexpr int max_attempts = 10;
  for (int attempt = 0; attempt < max_attempts; ++attempt) {
    std::ifstream lines(file);
    std::uint32_t checksum = 0;
    std::string encoded;
    if (lines >> checksum >> encoded && persistence::crc32c(encoded) == checksum) return encoded;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return std::nullopt;
}

}  // namespace

void local_status_file::write(const status::ensemble_status& now) {
  const auto encoded = to_base64(status::encode(now).view());
  if (!file_) file_ = unique_fd(::memfd_create(status_file_name, MFD_CLOEXEC));
  const auto text = std::to_string(persistence::crc32c(encoded)) + '\n' + encoded + '\n';
  // Without the file, no command can take an earlier status for the current one.
  if (file_ && ::pwrite(file_.get(), text.data(), text.size(), 0) != std::ssize(text)) file_ = {};
}

std::optional<std::string> read_local_status(pid_t node) {
  const auto wanted = std::string("/memfd:") + status_file_name + " (deleted)";
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc/" + std::to_string(node) + "/fd", error), end; !error && at != end;
       at.increment(error)) {
    std::error_code closed;
    if (std::filesystem::read_symlink(at->path(), closed) == wanted) return read_complete_status(at->path());
  }
  return std::nullopt;
}

}  // namespace troupe::actors
