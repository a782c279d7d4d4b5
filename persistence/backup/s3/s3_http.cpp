#include "persistence/backup/s3/s3_http.hpp"

#include <curl/curl.h>
#include <fcntl.h>

#include <algorithm>
#include <array>
#include <exception>
#include <new>
#include <optional>

#include "base/bundle.hpp"
#include "base/pem_text.hpp"
#include "base/printable.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::backup {

using persistence::storage_error;

namespace {

class curl_transfer : public http_transfer {
 public:
  curl_transfer(CURLM* multi, const http_request& request) : multi_(multi), download_to_(request.download_to) {
    if (!easy_) throw std::bad_alloc();
    if (!download_to_.empty()) file_ = persistence::open_file(download_to_, O_WRONLY | O_CREAT | O_TRUNC);
    set_destination(request);
    for (const auto& [name, value] : request.headers) add_header(name, value);
    if (request.method == "PUT" || request.method == "POST") {
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
      set(CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
    }
    set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
    set(CURLOPT_HTTPHEADER, headers_.get());
    set(CURLOPT_WRITEFUNCTION, &curl_transfer::on_body);
    set(CURLOPT_WRITEDATA, this);
    set(CURLOPT_PRIVATE, this);
    set(CURLOPT_ERRORBUFFER, details_.data());
    check(curl_multi_add_handle(multi_, easy_.get()));
  }
  ~curl_transfer() override { curl_multi_remove_handle(multi_, easy_.get()); }
  curl_transfer(const curl_transfer&) = delete;
  curl_transfer& operator=(const curl_transfer&) = delete;

  http_response wait(const std::function<void()>& meanwhile) override {
    for (advance_all(); !result_; advance_all()) {
      meanwhile();
      check(curl_multi_poll(multi_, nullptr, 0, poll_ms, nullptr));
    }
    if (thrown_) std::rethrow_exception(thrown_);
    if (result_ == CURLE_OK)
      return {.status = status(),
              .body = std::move(body_),
              .etag = header("etag"),
              .version_id = header("x-amz-version-id"),
              .encryption = header("x-amz-server-side-encryption")};
    return {.error = printable(details_[0] == '\0' ? curl_easy_strerror(*result_) : details_.data()),
            .bad_certificate = result_ == CURLE_PEER_FAILED_VERIFICATION || result_ == CURLE_SSL_CACERT_BADFILE,
            .bad_url = result_ == CURLE_URL_MALFORMAT || result_ == CURLE_UNSUPPORTED_PROTOCOL};
  }

 private:
  static constexpr int poll_ms = 20;
  static constexpr long connect_timeout_s = 10, stall_timeout_s = 30;
  /// Of a response that is held in memory. A page of a listing has about 300 KB.
  static constexpr std::size_t longest_reply = std::size_t{16} << 20;

  void advance_all() {
    int count = 0;
    check(curl_multi_perform(multi_, &count));
    while (const auto* message = curl_multi_info_read(multi_, &count)) {
      void* owner = nullptr;
      curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &owner);
      static_cast<curl_transfer*>(owner)->result_ = message->data.result;
    }
  }

  void set_destination(const http_request& request) {
    set(CURLOPT_URL, request.url.c_str());
    set(CURLOPT_PROTOCOLS_STR, "http,https");
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_CONNECTTIMEOUT, connect_timeout_s);
    set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(CURLOPT_LOW_SPEED_TIME, stall_timeout_s);
    set(CURLOPT_TIMEOUT, static_cast<long>(std::clamp<std::int64_t>(request.timeout_ms / 1000, 1, 1'000'000)));
    if (request.bypass_proxy) set(CURLOPT_PROXY, "");
    const auto ca_file = ca_file_or_default(request.ca_file);
    if (ca_file.empty()) return;
    set(CURLOPT_CAINFO, ca_file.c_str());
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    if (request.ca_file.empty() || !request.url.starts_with("https://")) return;
    // libcurl would skip the indented blocks of a file that it reads itself.
    auto text = read_ca_file(ca_file);
    curl_blob blob{text.data(), text.size(), CURL_BLOB_COPY};
    set(CURLOPT_CAINFO_BLOB, &blob);
  }

  static std::string read_ca_file(const std::string& file) try {
    return read_pem_file(file);
  } catch (const std::runtime_error& e) {
    throw storage_error(std::string(e.what()) + "; check `s3-ca` and AWS_CA_BUNDLE");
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

  void add_header(const std::string& name, const std::string& value) {
    if (value.find_first_of("\r\n") != std::string::npos)
      throw storage_error("the HTTP header " + name +
                          " would contain a line break; check the credentials and the S3 settings");
    auto* list = curl_slist_append(headers_.get(), (name + ": " + value).c_str());
    if (list == nullptr) throw std::bad_alloc();
    if (!headers_) headers_.reset(list);
  }

  std::string header(const char* name) const {
    curl_header* found = nullptr;
    return curl_easy_header(easy_.get(), name, 0, CURLH_HEADER, -1, &found) == CURLHE_OK ? found->value : "";
  }

  long status() const {
    long code = 0;
    curl_easy_getinfo(easy_.get(), CURLINFO_RESPONSE_CODE, &code);
    return code;
  }

  /// No exception may pass through libcurl.
  static std::size_t on_body(char* bytes, std::size_t size, std::size_t count, void* self) {
    auto& to = *static_cast<curl_transfer*>(self);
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
      persistence::write_at(file_, download_to_, bytes, downloaded_);
      downloaded_ += bytes.size();
      return;
    }
    if (body_.size() + bytes.size() > longest_reply)
      throw storage_error("a reply of the S3 service is longer than 16 MiB; check s3-endpoint");
    body_ += bytes;
  }

  CURLM* multi_;
  std::filesystem::path download_to_;
  std::array<char, CURL_ERROR_SIZE> details_{};
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers_{nullptr, &curl_slist_free_all};
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> easy_{curl_easy_init(), &curl_easy_cleanup};
  unique_fd file_;
  std::size_t downloaded_ = 0;
  std::string body_;
  std::exception_ptr thrown_;
  std::optional<CURLcode> result_;
};

}  // namespace

http_session::http_session() {
  static const auto initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (initialized == CURLE_OK) multi_ = curl_multi_init();
  if (multi_ == nullptr) throw storage_error("libcurl cannot be initialized");
}

http_session::~http_session() { curl_multi_cleanup(multi_); }

std::unique_ptr<http_transfer> http_session::start(const http_request& request) {
  return std::make_unique<curl_transfer>(multi_, request);
}

std::string host_of_url(const std::string& url) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), &curl_url_cleanup);
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK) return {};
  char* host = nullptr;
  if (curl_url_get(parsed.get(), CURLUPART_HOST, &host, 0) != CURLUE_OK) return {};
  const std::unique_ptr<char, decltype(&curl_free)> owned(host, &curl_free);
  return owned.get();
}

}  // namespace troupe::backup
