#include "actors/tls/live_certificates.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

namespace troupe::tls {
namespace {

constexpr auto look_again = std::chrono::seconds(1);
constexpr auto remind_again = std::chrono::hours(24);

}  // namespace

live_certificates::live_certificates(std::string whose, settings s, other_end who)
    : whose_(std::move(whose)),
      settings_(std::move(s)),
      who_(who),
      read_(times_of_files()),
      now_(load(settings_, who_)) {
  if (!now_.warning.empty()) spdlog::warn(now_.warning);
}

std::shared_ptr<SSL_CTX> live_certificates::context() const {
  std::lock_guard lock(mutex_);
  return now_.context;
}

std::int64_t live_certificates::ends_s() const {
  std::lock_guard lock(mutex_);
  return now_.ends_s;
}

live_certificates::times live_certificates::times_of_files() const {
  times result;
  for (const auto* file : {&settings_.certificate, &settings_.key, &settings_.authorities}) {
    std::error_code missing;
    result.push_back(std::filesystem::last_write_time(*file, missing));
  }
  return result;
}

/// Of several files that are replaced one after the other some may not fit yet.
void live_certificates::look() {
  auto now = times_of_files();
  if (now == read_) return;
  read_ = std::move(now);
  try {
    auto fresh = load(settings_, who_);
    const auto warning = fresh.warning;
    {
      std::lock_guard lock(mutex_);
      now_ = std::move(fresh);
    }
    spdlog::info(fmt::format("{}: new certificates are in use", whose_));
    if (!warning.empty()) spdlog::warn(warning);
  } catch (const std::exception& e) {
    spdlog::error(fmt::format("{}: the former certificates stay in use: {}", whose_, e.what()));
  }
}

void live_certificates::remind() const {
  const auto remark = remark_on_expiry(settings_.certificate, ends_s());
  if (!remark.empty()) spdlog::warn(remark);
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
