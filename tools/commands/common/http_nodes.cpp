#include "tools/commands/common/http_nodes.hpp"

#include <curl/curl.h>

#include <memory>
#include <nlohmann/json.hpp>

#include "tools/commands/commands.hpp"
#include "tools/commands/node/ensemble_directory.hpp"

namespace troupe::tools {
namespace {

constexpr long http_timeout_s = 10;
constexpr std::size_t max_answer_bytes = 64 << 20;

/// HOST:PORT, also of an address as a browser shows it.
std::string authority_of(std::string address) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (address.starts_with(scheme)) address.erase(0, scheme.size());
  }
  return address.substr(0, address.find('/'));
}

std::string cause_of(CURLcode error) {
  switch (error) {
    case CURLE_COULDNT_CONNECT:
      return "the node is down, or this is not its http-port";
    case CURLE_SSL_CONNECT_ERROR:
      return "the port does not use TLS; omit https://";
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

CURLcode http_get(const std::string& url, const std::string& authorities, const std::string& login,
                  std::string& answer) {
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl(curl_easy_init(), curl_easy_cleanup);
  if (!curl) return CURLE_FAILED_INIT;
  curl_easy_setopt(curl.get(), CURLOPT_URL, url.c_str());
  curl_easy_setopt(curl.get(), CURLOPT_NOPROXY, "*");
  curl_easy_setopt(curl.get(), CURLOPT_TIMEOUT, http_timeout_s);
  curl_easy_setopt(curl.get(), CURLOPT_WRITEFUNCTION, append_to_answer);
  curl_easy_setopt(curl.get(), CURLOPT_WRITEDATA, &answer);
  if (!login.empty()) curl_easy_setopt(curl.get(), CURLOPT_USERPWD, login.c_str());
  if (!authorities.empty()) {
    curl_easy_setopt(curl.get(), CURLOPT_CAINFO, authorities.c_str());
    curl_easy_setopt(curl.get(), CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  return curl_easy_perform(curl.get());
}

}  // namespace

void add_http_nodes_options(CLI::App& command, http_nodes& to) {
  command.add_option("--dir", to.directory, "asks the nodes of this directory of `troupe up`")->type_name("DIR");
  command
      .add_option("--node", to.addresses,
                  "asks the node with this HTTP port; use the prefix https:// for TLS; repeatable")
      ->type_name("HOST:PORT")
      ->allow_extra_args(false);
  command
      .add_option("--tls-ca,--tls-authorities", to.authorities,
                  "CA certificates that sign the certificates of these nodes")
      ->type_name("FILE")
      ->envname("TROUPE_TLS_CA");
}

std::vector<asked_node> nodes_of(const http_nodes& options) {
  std::vector<asked_node> found;
  if (!options.directory.empty()) {
    for (const auto& n : read_ensemble(options.directory)) {
      if (n.config.http_port == 0)
        throw usage_error(n.name() + " has no HTTP port: give it an http-port in " + n.config_file().string());
      found.push_back({{n.config.http_address, n.config.http_port}, n.config.http_tls, options.authorities});
    }
  }
  for (const auto& text : options.addresses) {
    const bool tls = text.starts_with("https://");
    const auto where = parse_endpoint(authority_of(text));
    if (!where) throw usage_error("--node=" + text + " is not HOST:PORT, the HTTP port of a node");
    found.push_back({*where, tls, options.authorities});
  }
  if (found.empty()) throw usage_error("no node was specified: use --dir=DIR of `troupe up`, or --node=HOST:PORT");
  return found;
}

std::string get_json(const asked_node& node, const std::string& target, const std::string& login, const char* expected,
                     nlohmann::json& answer) {
  const auto where = node.where.text();
  std::string text;
  const auto error = http_get((node.tls ? "https://" : "http://") + where + target, node.authorities, login, text);
  if (error != CURLE_OK) return where + " does not answer: " + cause_of(error);
  answer = nlohmann::json::parse(text, nullptr, false);
  if (answer.contains(expected)) return {};
  return where + ": " + (answer.contains("error") ? answer["error"].get<std::string>() : "is not a Troupe node");
}

}  // namespace troupe::tools
