#include "simulator/clients/users.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "simulator/history/client_codec.hpp"

namespace troupe::sim {

namespace {

std::filesystem::path file_in_memory(const std::string& text) {
  const int file = ::memfd_create("sasl-users", MFD_CLOEXEC);
  if (file < 0 || ::write(file, text.data(), text.size()) != std::ssize(text))
    throw std::system_error(errno, std::generic_category(), "the users of SASL cannot be written");
  return "/proc/self/fd/" + std::to_string(file);
}

std::string jaas_text() {
  std::string text = "Server {\n  org.apache.zookeeper.server.auth.DigestLoginModule required\n";
  for (const auto& user : sasl_users) text += std::string("  user_") + user.name + "=\"" + user.password + "\"\n";
  return text + "  ;\n};\n";
}

}  // namespace

std::filesystem::path sasl_users_file() {
  static const auto file = file_in_memory(jaas_text());
  return file;
}

std::string super_digest(const options& o) { return o.super_user ? history::users().begin()->first : ""; }

}  // namespace troupe::sim
