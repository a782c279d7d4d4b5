#pragma once
/// Sessions of those who look at the tree in the console: one for each address and identity, kept for some time, since each costs
/// the ensemble a transaction to open. Each use logs in again, so a revoked password stops working at once.

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <utility>

#include "actors/inboxes.hpp"
#include "server/http/own_client.hpp"
#include "server/http/session_users.hpp"

namespace troupe::http {

struct identity {
  std::string address;
  std::string digest;       ///< "user:password"; empty: none
  std::string certificate;  ///< its subject; empty: none
  auto operator<=>(const identity&) const = default;
};

class wrong_credentials : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

class signed_in {
 public:
  static constexpr std::size_t max_sessions = 16;

  /// While `demands_certificates` is true, a caller without a certificate gets no session. The flag outlives this object.
  signed_in(gateway_inbox, std::int64_t max_session_timeout_ms, const std::atomic<bool>& demands_certificates);

  /// `what` has the session for itself. Throws no_answer, wrong_credentials, and what `what` throws.
  void with(const identity&, const std::function<void(own_client&)>& what);
  /// Throws no_answer and wrong_credentials.
  bool is_superuser(const identity&);
  /// Closes those that nobody has used for some time.
  void tidy();
  const session_users& users() const { return users_; }

 private:
  using clock = std::chrono::steady_clock;
  struct entry {
    std::mutex busy;
    std::unique_ptr<own_client> client;
    clock::time_point used = clock::now();  ///< guarded by mutex_
  };
  std::shared_ptr<entry> find(const identity&);

  const gateway_inbox gateway_;
  const std::atomic<bool>& demands_certificates_;
  const std::chrono::milliseconds kept_;  ///< An unused session is closed after this time, before it would expire.
  std::mutex mutex_;
  std::map<identity, std::shared_ptr<entry>> entries_;
  session_users users_;
};

}  // namespace troupe::http
