#include "server/http/snapshot_command.hpp"

#include <fcntl.h>
#include <kj/common.h>
#include <poll.h>
#include <spdlog/spdlog.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>

#include "base/bundle.hpp"
#include "base/child_process.hpp"
#include "base/hex.hpp"
#include "base/process_group_guard.hpp"
#include "schema/jute.hpp"
#include "server/backup/snapshot_service.hpp"
#include "server/config/memory_limit.hpp"

namespace troupe::http {

namespace {

constexpr std::chrono::minutes snapshot_build_timeout{10};
constexpr std::size_t max_snapshot_error_bytes = 4096;

response snapshot_in_progress() {
  return error_response(429, "another snapshot is in progress at this node: try again when it has ended");
}

}  // namespace

class snapshot_command::process {
 public:
  process(const node_config& config, zxid_t applied, const unique_fd& output) {
    const auto memory_bytes = config.memory_bytes != 0 ? config.memory_bytes : find_memory_limit().bytes;
    // /proc/self/exe is this release even after an upgrade has replaced the file.
    id_ = spawn_process(
        {.program = bundle_directory().empty() ? "/proc/self/exe" : own_program().string(),
         .arguments = {"troupe", "backup", "snapshot", "--data=" + config.data_dir.string(),
                       "--applied=" + std::to_string(applied), "--memory=" + std::to_string(memory_bytes)},
         .input = spawn_options::null_device,
         .output = output.get(),
         .isolate = spawn_options::isolation::process_group});
    guard_.attach(id_);
  }

  void kill() const {
    if (!is_reaped_) ::kill(id_, SIGKILL);
  }

  /// Reaps the process, and logs the result of its stream. Does not block.
  bool has_ended() {
    if (is_reaped_) return true;
    int status = 0;
    const auto found = ::waitpid(id_, &status, WNOHANG);
    if (found == 0) return false;
    is_reaped_ = true;
    if (receiver.empty() || found != id_ || status == 0) return true;
    if (WIFEXITED(status) && WEXITSTATUS(status) == snapshot_service::memory_shortage_status)
      spdlog::warn(
          fmt::format("snapshot: ended the stream to {} early, because the node needs the memory of the snapshot's "
                      "tree. Raise `memory`, or use `troupe backup now`, which needs no second tree",
                      receiver));
    else
      spdlog::warn(
          fmt::format("snapshot: the stream to {} is incomplete, because the caller has stopped reading or the "
                      "process has failed ({})",
                      receiver, exit_status_text(status)));
    return true;
  }

  std::string receiver;  ///< the caller's address, once the stream has begun

 private:
  process_group_guard guard_;  ///< kills the process when this object is destroyed
  pid_t id_ = 0;
  bool is_reaped_ = false;
};

snapshot_command::snapshot_command(const node_config& config) : config_(config) {}

snapshot_command::~snapshot_command() = default;

response snapshot_command::run(const request& asked, zxid_t applied) {
  if (is_building_.exchange(true)) return snapshot_in_progress();
  KJ_DEFER(is_building_ = false);
  const std::lock_guard lock(mutex_);
  if (process_ && stream_.expired()) process_->kill();
  if (process_ && !process_->has_ended() && !stream_.expired()) return snapshot_in_progress();
  const std::chrono::milliseconds interval(config_.http_snapshot_interval_ms);
  if (last_begun_ && clock::now() - *last_begun_ < interval)
    return error_response(429, fmt::format("this node allows one snapshot in {} ms: try again later, or lower "
                                           "http-snapshot-interval (admin.rateLimiterIntervalInMS)",
                                           interval.count()));
  last_begun_ = clock::now();
  try {
    return begin_stream(asked, applied);
  } catch (const std::runtime_error& e) {
    if (process_) process_->kill();
    spdlog::warn(fmt::format("snapshot: the request from {} has failed: {}", asked.address, e.what()));
    return error_response(500, fmt::format("the snapshot has failed: {}", e.what()));
  }
}

void snapshot_command::tidy() {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (lock && process_ && process_->has_ended()) process_ = nullptr;
}

response snapshot_command::begin_stream(const request& asked, zxid_t applied) {
  const auto deadline = clock::now() + snapshot_build_timeout;
  // The memory of the last process must be free before the next one builds its tree.
  while (process_ && !process_->has_ended()) wait_briefly(deadline, -1);
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw std::system_error(errno, std::generic_category(), "pipe");
  auto stream = std::make_shared<body_stream>();
  stream->pipe.reset(ends[0]);
  ::fcntl(ends[0], F_SETFL, O_NONBLOCK);
  process_ = std::make_unique<process>(config_, applied, unique_fd(ends[1]));
  const auto header = read_output(stream->pipe, snapshot_service::header_bytes, deadline);
  jute::reader in(header);
  const zxid_t zxid = in.i64();
  stream->bytes = static_cast<std::uint64_t>(in.i64());
  if (!in.ok()) throw std::runtime_error("its process has ended early; check whether the kernel killed it for memory");
  if (stream->bytes == 0) throw std::runtime_error(read_output(stream->pipe, max_snapshot_error_bytes, deadline));
  spdlog::info(fmt::format("snapshot: sending {} bytes as of {} to {}", stream->bytes, to_hex(zxid), asked.address));
  process_->receiver = asked.address;
  stream_ = stream;
  return {.content_type = "application/octet-stream",
          .headers = {{"last_zxid", to_hex(zxid)}, {"snapshot_size", std::to_string(stream->bytes)}},
          .stream = stream};
}

std::string snapshot_command::read_output(const unique_fd& pipe, std::size_t bytes, clock::time_point deadline) const {
  std::string out(bytes, '\0');
  std::size_t filled = 0;
  while (filled < bytes) {
    const auto got = ::read(pipe.get(), out.data() + filled, bytes - filled);
    if (got == 0) break;
    if (got > 0)
      filled += static_cast<std::size_t>(got);
    else
      wait_briefly(deadline, pipe.get());
  }
  out.resize(filled);
  return out;
}

void snapshot_command::wait_briefly(clock::time_point deadline, int readable) const {
  if (is_stopping_) throw std::runtime_error("the node is stopping; ask another node");
  if (clock::now() > deadline)
    throw std::runtime_error(fmt::format("the node's data was not read within {} minutes; ask a less busy node",
                                         snapshot_build_timeout.count()));
  constexpr int pause_ms = 50;
  pollfd wanted{readable, POLLIN, 0};
  ::poll(&wanted, 1, pause_ms);
}

}  // namespace troupe::http
