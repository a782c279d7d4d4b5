#include "tools/commands/common/network_access.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/bundle.hpp"
#include "base/clock.hpp"
#include "base/nesting.hpp"
#include "cluster/status/ensemble_status.hpp"

namespace troupe::tools {

namespace {

constexpr long http_timeout_s = 10;
constexpr std::size_t max_answer_bytes = 64 << 20;

std::string cause_of(CURLcode error) {
  switch (error) {
    case CURLE_COULDNT_CONNECT:
      return "the node is down, or this is not its http-port";
    case CURLE_SSL_CONNECT_ERROR:
      return "the port does not use TLS; name it as --node=http://HOST:PORT to allow clear text";
    case CURLE_PEER_FAILED_VERIFICATION:
      return "its certificate is not for this name, or is not signed by a CA in --tls-ca=FILE";
    case CURLE_OPERATION_TIMEDOUT:
    case CURLE_GOT_NOTHING:
    case CURLE_RECV_ERROR:
    case CURLE_UNSUPPORTED_PROTOCOL:
      return "the node hangs, this is not its http-port, or the port requires https://";
    default:
      return curl_easy_strerror(error);
  }
}

/// Returning less than was given makes libcurl fail.
std::size_t append_to_answer(char* data, std::size_t, std::size_t size, void* answer) {
  auto& text = *static_cast<std::string*>(answer);
  if (text.size() + size > max_answer_bytes) return 0;
  text.append(data, size);
  return size;
}

CURLcode http_get(const std::string& url, const http_port& port, const std::string& login, std::string& answer) {
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl(curl_easy_init(), curl_easy_cleanup);
  if (!curl) return CURLE_FAILED_INIT;
  curl_easy_setopt(curl.get(), CURLOPT_URL, url.c_str());
  curl_easy_setopt(curl.get(), CURLOPT_NOPROXY, "*");
  curl_easy_setopt(curl.get(), CURLOPT_TIMEOUT, http_timeout_s);
  curl_easy_setopt(curl.get(), CURLOPT_WRITEFUNCTION, append_to_answer);
  curl_easy_setopt(curl.get(), CURLOPT_WRITEDATA, &answer);
  if (!port.certificate.empty()) curl_easy_setopt(curl.get(), CURLOPT_SSLCERT, port.certificate.c_str());
  if (!login.empty()) curl_easy_setopt(curl.get(), CURLOPT_USERPWD, login.c_str());
  if (const auto ca_file = ca_file_or_default(port.authorities); !ca_file.empty()) {
    curl_easy_setopt(curl.get(), CURLOPT_CAINFO, ca_file.c_str());
    curl_easy_setopt(curl.get(), CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  return curl_easy_perform(curl.get());
}

}  // namespace

endpoint on_this_machine(endpoint address) {
  if (status::is_wildcard(address)) address.host = address.host == "::" ? "::1" : "127.0.0.1";
  return address;
}

word_port port_of(const node_config& c, const zkclient::client_options::tls_files& given) {
  const bool has_files = !given.authorities.empty();
  const bool uses_secure_port = c.secure_client_port != 0 && (c.client_port == 0 || has_files);
  word_port port{
      on_this_machine(uses_secure_port ? endpoint{c.secure_client_address, c.secure_client_port} : c.clients())};
  port.tls = given;  // Also at a port without TLS, which then fails: no command steps down by itself.
  if (uses_secure_port && !has_files)
    port.node_tls = [files = c.tls] { return tls::load(files, tls::other_end::node).context; };
  const auto listed = c.membership();
  if (const auto* own = listed.find(c.id); own != nullptr && own->address.port != 0)
    port.other_name = own->address.host;
  return port;
}

std::string get_json(const http_port& node, const std::string& target, const std::string& login, const char* expected,
                     nlohmann::json& answer) {
  if (!node.problem.empty()) return node.problem;
  const auto where = node.where.text();
  std::string text;
  const auto error = http_get((node.tls ? "https://" : "http://") + where + target, node, login, text);
  if (error != CURLE_OK) return where + " does not answer: " + cause_of(error);
  if (is_nested_too_deeply(text)) return where + ": its answer " + nesting_refusal;
  answer = nlohmann::json::parse(text, nullptr, false);
  if (answer.contains(expected)) return {};
  return where + ": " + (answer.contains("error") ? answer["error"].get<std::string>() : "is not a Troupe node");
}

zkclient::word_result network_access::exchange(const endpoint& address, const std::string& word) const {
  constexpr std::size_t max_word_answer_bytes = 1 << 20;
  // After failed handshakes a node delays the next ones by a second. Giving up sooner would count as another failure.
  constexpr int handshake_ms = 2000;
  auto port = ports_.empty() ? word_port{address} : ports_.front().at(address);
  if (const auto known = std::ranges::find(ports_, address, &word_port::where); known != ports_.end()) port = *known;
  return zkclient::exchange_word(port, word, timeout_ms_ + (port.uses_tls() ? handshake_ms : 0), max_word_answer_bytes);
}

std::optional<std::string> network_access::ask(const endpoint& address, const std::string& word) {
  return exchange(address, word).answer;
}

std::string network_access::problem_of(const endpoint& address) {
  const auto result = exchange(address, "srvr");
  return result.answer && result.answer->empty() ? "it closed the connection without an answer" : result.problem;
}

bool network_access::accepts_connections(const endpoint& address) {
  return zkclient::accepts_connections(address, timeout_ms_);
}

std::optional<std::string> network_access::get_status(const http_port& port) {
  nlohmann::json answer;
  if (!get_json(port, "/status?encoded", {}, "encoded", answer).empty() || !answer["encoded"].is_string())
    return std::nullopt;
  return answer["encoded"].get<std::string>();
}

bool network_access::is_same_directory(const std::string& one, const std::string& other) {
  std::error_code failed;
  return std::filesystem::equivalent(one, other, failed);
}

std::int64_t network_access::now_ms() { return system_clock_ms(); }

}  // namespace troupe::tools
