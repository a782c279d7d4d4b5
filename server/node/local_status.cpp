#include "server/node/local_status.hpp"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <thread>

#include "base/base64.hpp"
#include "base/crc32c.hpp"
#include "cluster/status/codec.hpp"

namespace troupe::actors {

namespace {

constexpr auto status_file_name = "troupe-status";
constexpr auto request_file_name = "troupe-check-requests";

/// The path below /proc of a node's file in memory. Empty if this user finds none.
std::filesystem::path memory_file_of(pid_t node, const std::string& name) {
  const auto wanted = "/memfd:" + name + " (deleted)";
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc/" + std::to_string(node) + "/fd", error), end; !error && at != end;
       at.increment(error)) {
    std::error_code closed;
    if (std::filesystem::read_symlink(at->path(), closed) == wanted) return at->path();
  }
  return {};
}

/// In the order of the file.
enum class local_record { status, clients };

std::string record_lines(const std::string& encoded) {
  return std::to_string(persistence::crc32c(encoded)) + '\n' + encoded + '\n';
}

/// A record has two lines: the checksum and the content. The node overwrites them in place, so a reader may get parts of two versions.
std::optional<std::string> read_complete_record(pid_t node, local_record wanted) {
  const auto file = memory_file_of(node, status_file_name);
  if (file.empty()) return std::nullopt;
  constexpr int max_attempts = 10;
  for (int attempt = 0; attempt < max_attempts; ++attempt) {
    std::ifstream lines(file);
    std::uint32_t checksum = 0;
    std::string encoded;
    if (wanted == local_record::clients) lines >> checksum >> encoded;
    if (lines >> checksum >> encoded && persistence::crc32c(encoded) == checksum) return encoded;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return std::nullopt;
}

}  // namespace

void local_status_file::write(const status::ensemble_status& now) {
  const auto clients =
      nlohmann::json(tls::connected_clients()).dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
  if (!file_) file_ = unique_fd(::memfd_create(status_file_name, MFD_CLOEXEC));
  const auto text = record_lines(to_base64(status::encode(now).view())) + record_lines(to_base64(clients));
  // Without the file, no command can take an earlier status for the current one.
  if (file_ && ::pwrite(file_.get(), text.data(), text.size(), 0) != std::ssize(text)) file_ = {};
}

std::optional<std::string> read_local_status(pid_t node) { return read_complete_record(node, local_record::status); }

std::optional<tls::clients_by_issuer> read_local_clients(pid_t node) {
  const auto encoded = read_complete_record(node, local_record::clients);
  if (!encoded) return std::nullopt;
  return nlohmann::json::parse(from_base64(*encoded).value_or("{}")).get<tls::clients_by_issuer>();
}

local_request_file::local_request_file() : file_(::memfd_create(request_file_name, MFD_CLOEXEC)) {}

std::uint64_t local_request_file::count() const {
  struct stat found {};
  return file_ && ::fstat(file_.get(), &found) == 0 ? static_cast<std::uint64_t>(found.st_size) : 0;
}

void request_local_restart_check(pid_t node) {
  if (const auto file = memory_file_of(node, request_file_name); !file.empty())
    std::ofstream(file, std::ios::app) << '\n';
}

}  // namespace troupe::actors
