#include "actors/tls/live_certificates.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

namespace troupe::tls {
namespace {

constexpr auto look_again = std::chrono::seconds(1);
constexpr auto remind_again = std::chrono::hours(24);
/// A failure may pass without a change of the files: a directory becomes readable, or descriptors become free.
constexpr auto retry_after = std::chrono::seconds(10);

/// The status change time also moves with chmod and chown, which may make a file readable.
std::vector<std::int64_t> version_of_files(const settings& s) {
  std::vector<std::int64_t> version;
  for (const auto* file :
       {&s.certificate, &s.key, &s.authorities, &s.key_password_file, &s.authorities_password_file}) {
    struct stat status {};
    const std::int64_t failed = ::stat(file->c_str(), &status);
    version.insert(version.end(), {failed, static_cast<std::int64_t>(status.st_ino), status.st_size,
                                   status.st_ctim.tv_sec, status.st_ctim.tv_nsec});
  }
  return version;
}

}  // namespace

live_certificates::live_certificates(std::string whose, settings s, other_end who)
    : whose_(std::move(whose)),
      who_(who),
      settings_(std::move(s)),
      version_(version_of_files(settings_)),
      now_(load(settings_, who_)) {
  remind();
}

std::shared_ptr<SSL_CTX> live_certificates::context() const {
  std::lock_guard lock(mutex_);
  return now_.context;
}

std::int64_t live_certificates::ends_s() const {
  std::lock_guard lock(mutex_);
  return now_.expires.at_s;
}

void live_certificates::use(loaded fresh) {
  {
    std::lock_guard lock(mutex_);
    now_ = std::move(fresh);
  }
  error_.clear();
  spdlog::info(fmt::format("{}: new certificates are in use", whose_));
  remind();
}

/// Of several files that are replaced one after the other some may not fit yet.
void live_certificates::look() {
  std::lock_guard lock(loading_);
  auto version = version_of_files(settings_);
  const bool changed = version != version_;
  if (!changed && (error_.empty() || std::chrono::steady_clock::now() < retry_at_)) return;
  version_ = std::move(version);
  try {
    use(load(settings_, who_));
  } catch (const std::exception& e) {
    if (changed || error_ != e.what())
      spdlog::error(fmt::format("{}: the former certificates stay in use: {}", whose_, e.what()));
    error_ = e.what();
    retry_at_ = std::chrono::steady_clock::now() + retry_after;
  }
}

void live_certificates::reload(settings fresh) {
  std::lock_guard lock(loading_);
  fresh.ticket_secret = settings_.ticket_secret;
  auto version = version_of_files(fresh);
  use(load(fresh, who_));
  settings_ = std::move(fresh);
  version_ = std::move(version);
}

void live_certificates::remind() const {
  std::unique_lock lock(mutex_);
  const auto warning = now_.expires.warning();
  lock.unlock();
  if (!warning.empty()) spdlog::warn(warning);
}

certificate_keeper::certificate_keeper(list all, std::function<void(std::int64_t)> tell)
    : all_(std::move(all)), tell_(std::move(tell)) {
  if (!all_.empty()) thread_ = std::thread([this] { run(); });
}

certificate_keeper::~certificate_keeper() {
  if (!thread_.joinable()) return;
  {
    std::lock_guard lock(mutex_);
    is_over_ = true;
  }
  over_.notify_one();
  thread_.join();
}

void certificate_keeper::run() {
  auto reminded = std::chrono::steady_clock::now();
  std::unique_lock lock(mutex_);
  do {
    auto first_end = std::numeric_limits<std::int64_t>::max();
    const bool remind = std::chrono::steady_clock::now() - reminded > remind_again;
    if (remind) reminded = std::chrono::steady_clock::now();
    for (const auto& one : all_) {
      one->look();
      if (remind) one->remind();
      first_end = std::min(first_end, one->ends_s());
    }
    tell_(first_end);
  } while (!over_.wait_for(lock, look_again, [this] { return is_over_; }));
}

}  // namespace troupe::tls
