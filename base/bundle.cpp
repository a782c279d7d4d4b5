#include "base/bundle.hpp"

#include <sys/auxv.h>
#include <unistd.h>

#include <cstdlib>

namespace troupe {

std::filesystem::path bundle_directory() {
  // The kernel maps no interpreter if the loader itself is the program.
  if (::getauxval(AT_BASE) != 0) return {};
  std::error_code failed;
  return std::filesystem::read_symlink("/proc/self/exe", failed).parent_path().parent_path();
}

std::filesystem::path own_program() {
  const auto bundle = bundle_directory();
  return bundle.empty() ? std::filesystem::read_symlink("/proc/self/exe") : bundle / "bin" / "troupe";
}

std::string ca_file_or_default(const std::string& configured) {
  if (!configured.empty() || bundle_directory().empty()) return configured;
  if (const char* file = std::getenv("SSL_CERT_FILE")) return file;
  for (const char* file :
       {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"})
    if (::access(file, R_OK) == 0) return file;
  return {};
}

}  // namespace troupe
