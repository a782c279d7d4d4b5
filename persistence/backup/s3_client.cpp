#include "persistence/backup/s3_client.hpp"

#include <curl/curl.h>
#include <fcntl.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <exception>
#include <new>
#include <thread>

#include "base/hex.hpp"
#include "persistence/backup/s3_reply.hpp"
#include "persistence/backup/sha256.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::backup {

using persistence::storage_error;

namespace {

constexpr int s3_attempts = 4;
constexpr int s3_poll_ms = 20;
constexpr int s3_first_pause_ms = 200;  ///< doubles with each attempt
constexpr long s3_connect_timeout_s = 10, s3_stall_timeout_s = 30;
/// Of a response that is held in memory. A page of a listing has about 300 KB.
constexpr std::size_t s3_longest_reply = std::size_t{16} << 20;

/// As SigV4 prescribes: upper-case digits, and only the unreserved characters stay.
std::string s3_url_encoded(std::string_view text, bool keep_slashes) {
  constexpr std::string_view unreserved = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    if (unreserved.find(c) != std::string_view::npos || (c == '/' && keep_slashes)) {
      out += c;
      continue;
    }
    const auto byte = static_cast<unsigned char>(c);
    out += {'%', digits[byte / 16U], digits[byte % 16U]};
  }
  return out;
}

/// A server's text, made fit for one line of the server log.
std::string s3_printable(std::string text) {
  text.resize(std::min<std::size_t>(text.size(), 300));
  std::replace_if(
      text.begin(), text.end(), [](char c) { return c < ' ' || c > '~'; }, ' ');
  return text;
}

struct s3_failure {
  std::string why;  ///< empty: the request succeeded
  bool may_pass = false;
};

s3_failure failure_of_transport(CURLcode code, const std::string& details) {
  const auto why = details.empty() ? std::string(curl_easy_strerror(code)) : s3_printable(details);
  if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE) return {why + "; check s3-ca", false};
  return {why + "; check s3-endpoint and the network", code != CURLE_URL_MALFORMAT};
}

s3_failure failure_of_response(const s3_request& request, const s3_response& response) {
  if (response.status == 404 && request.missing_ok) return {};
  const s3_reply reply(response.body);
  const bool success = response.status / 100 == 2;
  // The completion of a multipart upload can fail after the status was sent.
  if (success && reply.root() != "Error") return {};
  const auto code = reply.first("Code");
  auto why = "HTTP " + std::to_string(response.status);
  if (!code.empty()) why += " " + s3_printable(code + ": " + reply.first("Message"));
  if (response.status / 100 == 3 || code == "AuthorizationHeaderMalformed") why += "; check s3-region and s3-endpoint";
  if (response.status == 403) why += "; check the credentials, their permissions, and this machine's clock";
  if (code == "NoSuchBucket") why += "; create the bucket";
  return {why, success || response.status >= 500 || response.status == 429 || code == "RequestTimeout"};
}

}  // namespace

/// Keeps a TCP connection open between requests.
class s3_client::connection {
 public:
  connection() {
    static const auto initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
    if (initialized == CURLE_OK) multi_.reset(curl_multi_init());
    if (!multi_) throw storage_error("libcurl cannot be initialized");
  }
  CURLM* get() const { return multi_.get(); }

 private:
  std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi_{nullptr, &curl_multi_cleanup};
};

/// One attempt at a request.
class s3_client::transfer {
 public:
  transfer(const s3_client& client, const connection& over, const s3_request& request)
      : request_(request), multi_(over.get()) {
    if (!easy_) throw std::bad_alloc();
    if (!request.download_to.empty()) file_ = persistence::open_file(request.download_to, O_WRONLY | O_CREAT | O_TRUNC);
    set_destination(client);
    set_signature(client);
    if (request.method == "PUT" || request.method == "POST") {
      add_header("Content-Type: application/octet-stream");
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
      set(CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
    }
    set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
    set(CURLOPT_HTTPHEADER, headers_.get());
    set(CURLOPT_WRITEFUNCTION, &transfer::on_body);
    set(CURLOPT_WRITEDATA, this);
    set(CURLOPT_ERRORBUFFER, details_.data());
    check(curl_multi_add_handle(multi_, easy_.get()));
  }
  ~transfer() { curl_multi_remove_handle(multi_, easy_.get()); }
  transfer(const transfer&) = delete;
  transfer& operator=(const transfer&) = delete;

  /// Returns false once the attempt has ended.
  bool advance() {
    int running = 0;
    check(curl_multi_poll(multi_, nullptr, 0, s3_poll_ms, nullptr));
    check(curl_multi_perform(multi_, &running));
    return running != 0;
  }

  s3_failure finish(s3_response& response) {
    if (thrown_) std::rethrow_exception(thrown_);
    int left = 0;
    const auto* message = curl_multi_info_read(multi_, &left);
    const auto code = message != nullptr ? message->data.result : CURLE_FAILED_INIT;
    if (code != CURLE_OK) return failure_of_transport(code, details_.data());
    curl_header* etag = nullptr;
    const bool has_etag = curl_easy_header(easy_.get(), "ETag", 0, CURLH_HEADER, -1, &etag) == CURLHE_OK;
    response = {status(), std::move(body_), has_etag ? etag->value : ""};
    return failure_of_response(request_, response);
  }

 private:
  void set_destination(const s3_client& client) {
    set(CURLOPT_URL, client.url_of(request_).c_str());
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_CONNECTTIMEOUT, s3_connect_timeout_s);
    set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(CURLOPT_LOW_SPEED_TIME, s3_stall_timeout_s);
    set(CURLOPT_TIMEOUT, static_cast<long>(std::clamp<std::int64_t>(client.options_.patience_ms / 1000, 1, 1'000'000)));
    if (client.location_.ca_file.empty()) return;
    set(CURLOPT_CAINFO, client.location_.ca_file.c_str());
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }

  void set_signature(const s3_client& client) {
    // Temporary keys are replaced while a node runs.
    const auto credentials = load_s3_credentials(client.options_.s3.credentials_file);
    set(CURLOPT_AWS_SIGV4, ("aws:amz:" + client.location_.region + ":s3").c_str());
    set(CURLOPT_USERNAME, credentials.access_key.c_str());
    set(CURLOPT_PASSWORD, credentials.secret_key.c_str());
    if (!credentials.session_token.empty()) add_header("x-amz-security-token: " + credentials.session_token);
    sha256 payload;
    payload.add(request_.body);
    add_header("x-amz-content-sha256: " + payload.text());
  }

  template <class Value>
  void set(CURLoption option, Value value) {
    const auto code = curl_easy_setopt(easy_.get(), option, value);
    if (code != CURLE_OK)
      throw storage_error("libcurl refuses option " + std::to_string(option) + ": " + curl_easy_strerror(code));
  }

  static void check(CURLMcode code) {
    if (code != CURLM_OK) throw storage_error(std::string("libcurl: ") + curl_multi_strerror(code));
  }

  void add_header(const std::string& line) {
    auto* list = curl_slist_append(headers_.get(), line.c_str());
    if (list == nullptr) throw std::bad_alloc();
    if (!headers_) headers_.reset(list);
  }

  long status() const {
    long code = 0;
    curl_easy_getinfo(easy_.get(), CURLINFO_RESPONSE_CODE, &code);
    return code;
  }

  /// No exception may pass through libcurl.
  static std::size_t on_body(char* bytes, std::size_t size, std::size_t count, void* self) {
    auto& to = *static_cast<transfer*>(self);
    try {
      to.append({bytes, size * count});
      return size * count;
    } catch (...) {
      to.thrown_ = std::current_exception();
      return 0;
    }
  }

  void append(std::string_view bytes) {
    if (file_ && status() == 200) {
      persistence::write_at(file_, request_.download_to, bytes, downloaded_);
      downloaded_ += bytes.size();
      return;
    }
    if (body_.size() + bytes.size() > s3_longest_reply)
      throw storage_error("a reply of the S3 service is longer than 16 MiB; check s3-endpoint");
    body_ += bytes;
  }

  const s3_request& request_;
  CURLM* multi_;
  std::array<char, CURL_ERROR_SIZE> details_{};
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers_{nullptr, &curl_slist_free_all};
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> easy_{curl_easy_init(), &curl_easy_cleanup};
  persistence::unique_fd file_;
  std::size_t downloaded_ = 0;
  std::string body_;
  std::exception_ptr thrown_;
};

s3_client::s3_client(const target_options& options) : options_(options), location_(locate_s3(options.s3)) {}

s3_client::~s3_client() = default;

std::string s3_client::url_of(const s3_request& request) const {
  auto url = location_.bucket_url + "/" + s3_url_encoded(request.key, true);
  char separator = '?';
  for (const auto& [name, value] : request.query) {
    url += separator + name + "=" + s3_url_encoded(value, false);
    separator = '&';
  }
  return url;
}

void s3_client::check_cancelled(const std::string& what) const {
  if (options_.cancelled()) throw storage_error(what + ": cancelled");
}

s3_response s3_client::send(const s3_request& request, const std::function<void()>& meanwhile) {
  const auto what = request.method + " " + location_.bucket_url + "/" + request.key;
  if (idle_.empty()) idle_.push_back(std::make_unique<connection>());
  auto over = std::move(idle_.back());
  idle_.pop_back();
  for (int attempt = 1;; ++attempt) {
    s3_response response;
    s3_failure failure;
    {
      transfer running(*this, *over, request);
      while (running.advance()) {
        check_cancelled(what);
        meanwhile();
      }
      failure = running.finish(response);
    }
    if (failure.why.empty()) {
      idle_.push_back(std::move(over));
      return response;
    }
    if (!failure.may_pass) throw storage_error(what + ": " + failure.why);
    if (attempt == s3_attempts)
      throw storage_error(what + " failed " + std::to_string(attempt) + " times: " + failure.why);
    for (int waited_ms = 0; waited_ms < s3_first_pause_ms << (attempt - 1); waited_ms += s3_poll_ms) {
      check_cancelled(what);
      meanwhile();
      std::this_thread::sleep_for(std::chrono::milliseconds(s3_poll_ms));
    }
  }
}

std::string s3_url_decoded(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = text[i] == '%' && i + 2 < text.size() ? hex_to_bytes(text.substr(i + 1, 2)) : std::nullopt;
    if (byte) {
      out += *byte;
      i += 2;
    } else {
      out += text[i] == '+' ? ' ' : text[i];
    }
  }
  return out;
}

}  // namespace troupe::backup
