#pragma once
/// HTTP over libcurl, with several requests in flight on one thread. It neither signs nor retries.

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::backup {

using http_headers = std::map<std::string, std::string>;  ///< with names in lower case

struct http_request {
  std::string method, url;
  http_headers headers{};
  std::string_view body{};              ///< must outlive the transfer
  std::filesystem::path download_to{};  ///< empty: the body of the response is returned
  std::string ca_file{};                ///< empty: the CA certificates of the system
  std::int64_t timeout_ms = 5'000;
  bool bypass_proxy = false;
};

struct http_response {
  long status = 0;  ///< 0: no complete response has arrived
  std::string body{}, etag{}, version_id{};
  std::string error{};  ///< why not
  bool bad_certificate = false, bad_url = false;
  std::string encryption{};  ///< that the service confirms

  /// True if the same request may succeed later.
  bool is_outage() const {
    if (status == 0) return !bad_certificate && !bad_url;
    return status == 429 || (status >= 500 && status != 501);
  }
};

/// A request in flight. The destructor aborts it.
class http_transfer {
 public:
  virtual ~http_transfer() = default;
  /// Advances all transfers of the session until this one has ended. `meanwhile` may throw, and may use the session.
  virtual http_response wait(const std::function<void()>& meanwhile) = 0;
};

/// Keeps connections open between requests, and must outlive its transfers. Local failures throw persistence::storage_error.
class http_session {
 public:
  http_session();
  ~http_session();
  http_session(const http_session&) = delete;
  http_session& operator=(const http_session&) = delete;

  std::unique_ptr<http_transfer> start(const http_request&);

 private:
  void* multi_ = nullptr;
};

/// The host that libcurl would connect to, without the port; empty if the URL is malformed.
std::string host_of_url(const std::string& url);

}  // namespace troupe::backup
