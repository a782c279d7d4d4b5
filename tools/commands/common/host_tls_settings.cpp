#include "tools/commands/common/host_tls_settings.hpp"

#include <openssl/conf.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <cctype>
#include <cstdlib>
#include <memory>
#include <stdexcept>

#include "base/bundle.hpp"

namespace troupe::tools {

namespace {

using openssl_conf = std::unique_ptr<CONF, decltype(&NCONF_free)>;

std::string last_openssl_reason() {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  return reason != nullptr ? reason : "unknown error";
}

/// Returns the TLS settings of `file` that this OpenSSL accepts, as lines of its configuration. Adds the others to `problems`.
std::string usable_tls_settings(const CONF& file, std::vector<std::string>& problems) {
  const char* section = "default";
  for (const char* key : {"openssl_conf", "ssl_conf", "system_default"})
    if (section = NCONF_get_string(&file, section, key); section == nullptr) return {};
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> scratch(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  const std::unique_ptr<SSL_CONF_CTX, decltype(&SSL_CONF_CTX_free)> check(SSL_CONF_CTX_new(), SSL_CONF_CTX_free);
  if (!scratch || !check) throw std::runtime_error("cannot set up OpenSSL: " + last_openssl_reason());
  SSL_CONF_CTX_set_flags(check.get(), SSL_CONF_FLAG_FILE | SSL_CONF_FLAG_SERVER | SSL_CONF_FLAG_CLIENT);
  SSL_CONF_CTX_set_ssl_ctx(check.get(), scratch.get());
  std::string lines;
  const auto* settings = NCONF_get_section(&file, section);
  for (int i = 0; i < sk_CONF_VALUE_num(settings); ++i) {
    const auto* setting = sk_CONF_VALUE_value(settings, i);
    const std::string name = setting->name;
    // A prefix, as in TLS.MinProtocol, only lets a key occur twice.
    if (SSL_CONF_cmd(check.get(), name.substr(name.find('.') + 1).c_str(), setting->value) <= 0) {
      problems.push_back(name + " is ignored, because the bundled " + OpenSSL_version(OPENSSL_VERSION) +
                         " does not accept its name or value");
      continue;
    }
    lines += name + " = ";
    for (const char c : std::string_view(setting->value)) {
      if (std::isalnum(static_cast<unsigned char>(c)) == 0) lines += '\\';
      lines += c;
    }
    lines += '\n';
  }
  return lines;
}

}  // namespace

std::vector<std::string> apply_host_tls_settings() {
  if (troupe::bundle_directory().empty() || std::getenv("OPENSSL_CONF") != nullptr) return {};
  const auto debian_file = std::string(X509_get_default_cert_area()) + "/openssl.cnf";
  if (::access(debian_file.c_str(), F_OK) == 0 || ::access(host_openssl_file, F_OK) != 0) return {};
  std::vector<std::string> problems;
  const openssl_conf host(NCONF_new(nullptr), NCONF_free);
  long line = 0;
  if (NCONF_load(host.get(), host_openssl_file, &line) <= 0) {
    const auto place = line > 0 ? " in line " + std::to_string(line) : "";
    problems.push_back("the file is ignored: " + last_openssl_reason() + place);
  } else if (const auto settings = usable_tls_settings(*host, problems); !settings.empty()) {
    const auto text = "openssl_conf = init\n[init]\nssl_conf = ssl\n[ssl]\nsystem_default = tls\n[tls]\n" + settings;
    const std::unique_ptr<BIO, decltype(&BIO_free)> input(BIO_new_mem_buf(text.c_str(), -1), BIO_free);
    const openssl_conf usable(NCONF_new(nullptr), NCONF_free);
    if (NCONF_load_bio(usable.get(), input.get(), &line) <= 0 || CONF_modules_load(usable.get(), nullptr, 0) <= 0)
      problems.push_back("the file is ignored: " + last_openssl_reason());
  }
  ERR_clear_error();
  return problems;
}

}  // namespace troupe::tools
