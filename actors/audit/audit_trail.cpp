#include "actors/audit/audit_trail.hpp"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <pwd.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <ctime>
#include <stdexcept>
#include <system_error>
#include <utility>

namespace troupe::audit {
namespace {

constexpr mode_t file_mode = 0640;
constexpr std::size_t most_waiting = 200'000;     ///< entries, of some hundred bytes
constexpr std::size_t write_at_once = 256 << 10;  ///< bytes

std::int64_t wall_ms() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
}

std::string own_user() {
  const auto* found = ::getpwuid(::geteuid());
  return found != nullptr ? found->pw_name : std::to_string(::geteuid());
}

/// What stands before the keys in the files that ZooKeeper's own configuration of its log makes.
std::string prefix_of(std::int64_t wall_ms) {
  const auto seconds = static_cast<std::time_t>(wall_ms / 1000);
  return fmt::format("{:%Y-%m-%d %H:%M:%S},{:03} INFO audit.Slf4jAuditLogger: ", fmt::localtime(seconds),
                     wall_ms % 1000);
}

}  // namespace

trail::trail(std::filesystem::path file, form f) : file_(std::move(file)), form_(f), user_(own_user()) {
  if (!is_log()) {
    std::filesystem::create_directories(file_.parent_path());
    open_again();
    if (!fd_) throw std::runtime_error(file_.string() + ": " + std::generic_category().message(errno) + " ('audit')");
  }
  thread_ = std::thread([this] { run(); });
  add({{.operation = "serverStart"}});
}

trail::~trail() {
  add({{.operation = "serverStop"}});
  {
    std::lock_guard lock(mutex_);
    is_over_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void trail::add(std::vector<audited> list) {
  const auto now = wall_ms();
  {
    std::lock_guard lock(mutex_);
    if (waiting_entries_ + list.size() > most_waiting) {
      left_out_ += list.size();
      return;
    }
    waiting_entries_ += list.size();
    waiting_.push_back({now, std::move(list)});
  }
  changed_.notify_one();
}

void trail::run() {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return !waiting_.empty() || is_over_; });
    if (waiting_.empty()) return;
    const auto batches = std::exchange(waiting_, {});
    missing_ += std::exchange(left_out_, 0);
    waiting_entries_ = 0;
    lock.unlock();
    write(batches);
    lock.lock();
  }
}

void trail::write(const std::vector<batch>& batches) {
  if (!is_log()) open_again();
  std::string text;
  std::uint64_t lines = 0;
  const auto put = [&](const audited& one, std::int64_t at_ms) {
    const auto line = line_of(one, form_, user_, at_ms);
    if (is_log()) return spdlog::info("audit: " + line);
    if (form_ == form::zookeeper) text += prefix_of(at_ms);
    text += line + "\n";
    ++lines;
  };
  const auto flush = [&] {
    if (!text.empty() && !append(text)) missing_ += lines;
    text.clear();
    lines = 0;
  };
  if (const auto missing = std::exchange(missing_, 0); missing != 0) {
    put({.operation = "audit", .why = fmt::format("{} entries are missing here", missing)}, batches.front().wall_ms);
    if (!is_log() && !append(text)) missing_ = missing;
    text.clear();
    lines = 0;
  }
  for (const auto& [at_ms, list] : batches) {
    for (const auto& one : list) {
      put(one, at_ms);
      if (text.size() > write_at_once) flush();
    }
  }
  flush();
}

/// Unless ours still has the name.
void trail::open_again() {
  struct stat named {};
  struct stat ours {};
  if (fd_ && ::stat(file_.c_str(), &named) == 0 && ::fstat(fd_.get(), &ours) == 0 && named.st_ino == ours.st_ino &&
      named.st_dev == ours.st_dev)
    return;
  unique_fd fresh(::open(file_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, file_mode));
  if (fresh) fd_ = std::move(fresh);
}

/// All of it, or nothing.
bool trail::append(const std::string& text) {
  const auto before = ::lseek(fd_.get(), 0, SEEK_END);
  for (std::size_t at = 0; at < text.size();) {
    const auto n = ::write(fd_.get(), text.data() + at, text.size() - at);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) {
      const auto why = std::generic_category().message(errno);
      [[maybe_unused]] const int cut = ::ftruncate(fd_.get(), before);
      spdlog::error(fmt::format("the audit log cannot be written: {}: {}", file_.string(), why));
      return false;
    }
    at += static_cast<std::size_t>(n);
  }
  return true;
}

}  // namespace troupe::audit
