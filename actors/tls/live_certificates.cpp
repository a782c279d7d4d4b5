#include "actors/tls/live_certificates.hpp"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <new>
#include <utility>

#include "actors/tls/key_choice.hpp"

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

/// Why a node with the same CAs would refuse this node's certificate; empty if it would not. A node both dials and accepts.
std::string why_peers_refuse(SSL_CTX& context) {
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    const auto& own = presented_identity(context, purpose == X509_PURPOSE_SSL_SERVER ? role::server : role::client);
    const std::shared_ptr<STACK_OF(X509)> chain(sk_X509_new_null(), [](STACK_OF(X509) * list) { sk_X509_free(list); });
    for (const auto& one : own.chain)
      if (!chain || sk_X509_push(chain.get(), one.get()) <= 0) throw std::bad_alloc();
    const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                                X509_STORE_CTX_free);
    if (!check ||
        X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(&context), own.chain.front().get(), chain.get()) != 1)
      throw std::bad_alloc();
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_PARTIAL_CHAIN);
    X509_STORE_CTX_set_purpose(check.get(), purpose);
    const bool is_accepted = X509_verify_cert(check.get()) == 1;
    ERR_clear_error();
    if (!is_accepted) return X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get()));
  }
  return {};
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

std::vector<expiry> live_certificates::expiries() const {
  std::lock_guard lock(mutex_);
  return now_.expiries;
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
  if (who_ != other_end::node) return;
  // Open peer connections hide this fault until the next restart. It is only a warning, because the peers may have other CAs.
  if (const auto why = why_peers_refuse(*context()); !why.empty()) {
    spdlog::warn(fmt::format(
        "{}: 'peer-tls-certificate' fails verification against 'peer-tls-ca' ({}). Nodes with the same CAs will "
        "refuse new connections with this node; install a matching certificate or add its CA on all nodes",
        whose_, why));
  }
}

certificate_keeper::certificate_keeper(list all, observer on_checked)
    : all_(std::move(all)), on_checked_(std::move(on_checked)) {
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
    on_checked_(std::ranges::min(of_all, {}, &expiry::at_s), std::ranges::min(of_all, {}, &expiry::warning_from_s));
  } while (!over_.wait_for(lock, look_again, [this] { return is_over_; }));
}

}  // namespace troupe::tls
