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

}  // namespace

/// A record has two lines: the checksum and the content. The node overwrites them in place, so a reader may get parts of two versions.
std::optional<std::string> read_local_record(pid_t node, const std::string& name, int index) {
  const auto file = memory_file_of(node, name);
  if (file.empty()) return std::nullopt;
  constexpr int max_attempts = 10;
  for (int attempt = 0; attempt < max_attempts; ++attempt) {
    std::ifstream lines(file);
    std::uint32_t checksum = 0;
    std::string encoded;
    for (int skipped = 0; skipped < index; ++skipped) lines >> checksum >> encoded;
    if (lines >> checksum >> encoded && persistence::crc32c(encoded) == checksum) return encoded;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return std::nullopt;
}

void local_file::write(std::initializer_list<std::string_view> records) {
  std::string text;
  for (const auto record : records) {
    const auto encoded = to_base64(record);
    text += std::to_string(persistence::crc32c(encoded)) + '\n' + encoded + '\n';
  }
  if (!file_) file_ = unique_fd(::memfd_create(name_, MFD_CLOEXEC));
  // Without the file, no command can take an earlier content for the current one.
  if (file_ && ::pwrite(file_.get(), text.data(), text.size(), 0) != std::ssize(text)) file_ = {};
}

local_status_file::local_status_file() : file_(status_file_name) {}

void local_status_file::write(const status::ensemble_status& now) {
  const auto clients =
      nlohmann::json(tls::connected_clients()).dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
  file_.write({status::encode(now).view(), clients});
}

std::optional<std::string> read_local_status(pid_t node) { return read_local_record(node, status_file_name, 0); }

std::optional<tls::clients_by_issuer> read_local_clients(pid_t node) {
  const auto encoded = read_local_record(node, status_file_name, 1);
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
