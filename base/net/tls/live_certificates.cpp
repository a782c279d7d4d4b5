#include "base/net/tls/live_certificates.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <stdexcept>
#include <utility>

#include "base/net/tls/key_choice.hpp"
#include "base/net/tls/trust.hpp"

namespace troupe::tls {
namespace {

constexpr auto look_again = std::chrono::seconds(1);
constexpr auto remind_again = std::chrono::hours(24);

file_version version_of_files(const settings& s) {
  return version_of({s.certificate, s.key, s.authorities, s.key_password_file, s.authorities_password_file});
}

/// When the last of the presented certificates becomes valid, in seconds since 1970.
std::int64_t valid_from_s(const SSL_CTX& context) {
  std::int64_t latest_s = 0;
  for (const auto& certificate : presented_identity(context, role::server).chain) {
    std::tm parts{};
    if (ASN1_TIME_to_tm(X509_get0_notBefore(certificate.get()), &parts) == 1)
      latest_s = std::max<std::int64_t>(latest_s, ::timegm(&parts));
  }
  return latest_s;
}

bool is_usable_now(const SSL_CTX& context) {
  const auto now_s = std::time(nullptr);
  return valid_from_s(context) <= now_s &&
         now_s < end_of(presented_identity(context, role::server).chain.front().get());
}

}  // namespace

std::string why_not_valid_yet(const SSL_CTX& context, const settings& files) {
  const std::time_t from_s = valid_from_s(context);
  if (from_s <= std::time(nullptr)) return {};
  return fmt::format("{}: the certificate is not valid before {:%F %T} UTC; wait until then, or correct the clock",
                     files.certificate.string(), fmt::gmtime(from_s));
}

live_certificates::live_certificates(std::string whose, settings s, other_end who,
                                     std::shared_ptr<const live_revocations> revoked)
    : whose_(std::move(whose)),
      who_(who),
      revoked_(std::move(revoked)),
      settings_(std::move(s)),
      version_(version_of_files(settings_)),
      now_(load(settings_, who_, revoked_)) {
  if (const auto why = why_not_valid_yet(*now_.context, settings_); !why.empty()) spdlog::warn(whose_ + ": " + why);
  remind();
}

std::shared_ptr<SSL_CTX> live_certificates::context() const {
  std::lock_guard lock(mutex_);
  return now_.context;
}

std::vector<expiry> live_certificates::expiries() const {
  std::lock_guard lock(mutex_);
  return now_.expiries;
}

void live_certificates::use(loaded fresh, const settings& files) {
  // Every client would refuse the node at once. Peers keep their connections, and the restart check reports their refusal.
  if (who_ != other_end::node && !has_server_certificate(*fresh.context) && has_server_certificate(*context()))
    throw std::runtime_error(files.certificate.string() +
                             ": the certificate is not for a server; issue it with the key usage serverAuth, as "
                             "`troupe certs --server-auth` does");
  if (auto why = why_not_valid_yet(*fresh.context, files); !why.empty() && is_usable_now(*context())) {
    if (why != error_) spdlog::warn(fmt::format("{}: the former certificates stay in use: {}", whose_, why));
    error_ = std::move(why);
    // The former certificate may expire first, and the clock may be corrected.
    const auto until_valid = std::chrono::seconds(valid_from_s(*fresh.context) - std::time(nullptr));
    retry_at_ = std::chrono::steady_clock::now() + std::min(until_valid, retry_after);
    return;
  }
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
  if (changed) ++file_changes_;
  try {
    use(load(settings_, who_, revoked_), settings_);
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
  use(load(fresh, who_, revoked_), fresh);
  if (who_ == other_end::client && settings_.of_clients == demand::need && fresh.of_clients != demand::need) {
    spdlog::warn(whose_ +
                 ": clients without a certificate are now admitted; if that is not intended, check 'tls-ca' "
                 "and 'tls-client-certificates'");
  }
  settings_ = std::move(fresh);
  version_ = std::move(version);
}

void live_certificates::remind() const {
  const auto now_s = std::time(nullptr);
  auto due = expiries();
  std::erase_if(due, [&](const expiry& one) { return one.warning(now_s).empty(); });
  if (!due.empty()) spdlog::warn(std::ranges::min(due, {}, &expiry::at_s).warning(now_s));
}

std::vector<certificate_ptr> authorities_of(const certificate_keeper::list& all) {
  std::vector<certificate_ptr> authorities;
  for (const auto& one : all) {
    const auto context = one->context();
    const auto& of_port = trust_of(*context).authorities;
    authorities.insert(authorities.end(), of_port.begin(), of_port.end());
  }
  return authorities;
}

certificate_keeper::certificate_keeper(list all, std::shared_ptr<live_revocations> revoked, observer on_checked)
    : all_(std::move(all)), revoked_(std::move(revoked)), on_checked_(std::move(on_checked)) {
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
  std::int64_t checked_s = std::time(nullptr);
  std::unique_lock lock(mutex_);
  do {
    const auto before_s = std::exchange(checked_s, std::time(nullptr));
    // The daily reminder could miss the whole warning period of a short-lived certificate.
    const auto became_due = [&](const expiry& one) {
      return before_s < one.warning_from_s && one.warning_from_s <= checked_s;
    };
    std::vector<expiry> of_all;
    const bool remind = std::chrono::steady_clock::now() - reminded > remind_again;
    if (remind) reminded = std::chrono::steady_clock::now();
    for (const auto& one : all_) {
      one->look();
      const auto expiries = one->expiries();
      if (remind || std::ranges::any_of(expiries, became_due)) one->remind();
      of_all.insert(of_all.end(), expiries.begin(), expiries.end());
    }
    revoked_->look(authorities_of(all_));
    on_checked_(std::ranges::min(of_all, {}, &expiry::at_s), std::ranges::min(of_all, {}, &expiry::warning_from_s));
  } while (!over_.wait_for(lock, look_again, [this] { return is_over_; }));
}

}  // namespace troupe::tls
