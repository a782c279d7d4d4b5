#include "base/socket_address.hpp"

#include <netdb.h>

#include <cstring>
#include <memory>

namespace troupe {

host_addresses resolve_host(const std::string& host, std::uint16_t port, bool numeric_only) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV | (numeric_only ? AI_NUMERICHOST : 0);
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found); error != 0)
    return {{}, ::gai_strerror(error)};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, &::freeaddrinfo);
  host_addresses result;
  for (const auto* entry = found; entry != nullptr; entry = entry->ai_next) {
    auto& address = result.addresses.emplace_back();
    std::memcpy(&address.where, entry->ai_addr, entry->ai_addrlen);
    address.size = entry->ai_addrlen;
  }
  return result;
}

}  // namespace troupe
